/** Objects of tests for analysis, and what is said of them. */
import { assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { Analysis, type AnalysisInput } from "../../../lib/convert/analysis/analyse.ts";
import { encodeResource } from "../../../lib/convert/encode_resource.ts";
import { type KindName, specCodec } from "../../../lib/wire/istio.ts";
import { readIstioJson } from "../../../lib/wire/istio_json.ts";

/** An object as a test writes it. */
export interface Written {
  readonly kind: KindName;
  readonly name: string;
  readonly namespace?: string;
  readonly spec: unknown;
}

/** The object as analysis takes it. */
export function objectOf({ kind, name, namespace = "shop", spec }: Written): AnalysisInput {
  const codec = specCodec(kind);
  const { message, problems } = readIstioJson(codec.typeName, spec);
  assertEquals(problems, []);
  const metadata = { name, namespace, labels: {}, annotations: {} };
  return { kind, resource: encodeResource(metadata, codec.pack(message!)) };
}

/** What hosts are made whole with. */
export const CONTEXT = { domain: "svc.cluster.local" };

/** What is said of these objects: `kind name path: message [rule]`. */
export function said(yaml: string): string[] {
  const texts = yaml.split("---").filter((text) => text.trim() !== "");
  const written = texts.map((text) => load(text) as Written);
  return new Analysis().run(written.map(objectOf), CONTEXT).map(({ object, finding }) => {
    const { kind, name } = written[object]!;
    return `${kind} ${name} ${finding.path!.join(".")}: ${finding.message} [${finding.rule}]`;
  });
}
