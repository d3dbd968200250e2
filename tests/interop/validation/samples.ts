/**
 * Loads sample objects of every kind. `samples/<Kind>.yaml` contains objects that Istio accepts,
 * and `corners/<Kind>.yaml` contains edge cases that it may reject. `${x*3}` expands to `xxx`.
 *
 * @module
 */
import { loadAll } from "js-yaml";
import { decode, encode } from "../../../lib/base/wire/codec.ts";
import { type KindName, specCodec } from "../../../lib/base/wire/istio.ts";
import { readIstioJson } from "../../../lib/base/wire/istio_json.ts";
import type { Metadata } from "../../../lib/base/wire/encode_resource.ts";

/** An object with its decoded spec. */
export interface KindObject {
  readonly title: string;
  readonly kind: KindName;
  readonly metadata: Metadata;
  readonly spec: object;
}

/** Returns the objects of a sample file, in order. Throws if a document cannot be parsed. */
export function objectsOf(kind: KindName, folder: "samples" | "corners"): KindObject[] {
  const text = readFile(new URL(`./${folder}/${kind}.yaml`, import.meta.url));
  return text === undefined
    ? []
    : loadAll(text).map((document, index) => toObject(document, kind, `${folder} ${index + 1}`));
}

interface Written {
  readonly metadata?: Partial<Metadata>;
  readonly spec?: unknown;
}

function toObject(document: unknown, kind: KindName, title: string): KindObject {
  const { metadata, spec = {} } = document as Written;
  const { typeName } = specCodec(kind);
  const { message, problems } = readIstioJson(typeName, spec);
  if (message === undefined || problems.length > 0) {
    throw new Error(`${kind}, ${title}: ${JSON.stringify(problems)}`);
  }
  return {
    title: `${title} of ${kind}`,
    kind,
    metadata: { name: "orders", namespace: "shop", labels: {}, annotations: {}, ...metadata },
    spec: decode<object>(typeName, encode(typeName, message)),
  };
}

function readFile(url: URL): string | undefined {
  try {
    return Deno.readTextFileSync(url)
      .replace(/\$\{(.)\*(\d+)\}/g, (_, text: string, times: string) => text.repeat(Number(times)));
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    return undefined;
  }
}
