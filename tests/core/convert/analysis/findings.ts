/** Helpers that build analysis inputs and format the findings. */
import { assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { Analysis, type AnalysisInput } from "../../../../lib/core/convert/analysis/analyse.ts";
import { type KindName, specCodec } from "../../../../lib/base/wire/istio.ts";
import { readIstioJson } from "../../../../lib/base/wire/istio_json.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";

/** An object with its spec in Istio's JSON form. */
export interface TestObject {
  readonly kind: KindName;
  readonly name: string;
  readonly namespace?: string;
  readonly spec: unknown;
}

/** Encodes an object for analysis. */
export function objectOf({ kind, name, namespace = "shop", spec }: TestObject): AnalysisInput {
  const codec = specCodec(kind);
  const { message, problems } = readIstioJson(codec.typeName, spec);
  assertEquals(problems, []);
  const metadata = { name, namespace, labels: {}, annotations: {} };
  return { kind, resource: encodeResource(metadata, codec.pack(message!)), file: "m.yaml" };
}

/** Supplies the domain that qualifies short host names. */
export const CONTEXT = { domain: "svc.cluster.local" };

/** Analyses the YAML documents. Returns one line per finding: `kind name path: message [rule]`. */
export function findingsFor(yaml: string): string[] {
  const texts = yaml.split("---").filter((text) => text.trim() !== "");
  const written = texts.map((text) => load(text) as TestObject);
  return new Analysis().run(written.map(objectOf), CONTEXT).map(({ object, finding }) => {
    const { kind, name } = written[object]!;
    return `${kind} ${name} ${finding.path!.join(".")}: ${finding.message} [${finding.rule}]`;
  });
}
