/**
 * The Envoy types that are linked into Istio, a much larger set than Pinnace serves.
 *
 * They are used only to validate EnvoyFilters and are decompressed when the first one is seen. This
 * descriptor is never used to encode or decode messages.
 */
import { Buffer } from "node:buffer";
import { brotliDecompressSync } from "node:zlib";
import protobuf from "protobufjs/light.js";
import { envoyTypes } from "../../../proto/envoy_types.ts";
import { nearest } from "../util/nearest.ts";

/** Created on first use and never changed. */
let root: protobuf.Root | undefined;
/** Full message names by their last segment. Created on first use. */
let byShortName: Map<string, string[]> | undefined;

function envoyRoot(): protobuf.Root {
  if (root !== undefined) return root;
  const json = brotliDecompressSync(Buffer.from(envoyTypes, "base64")).toString();
  return root = protobuf.Root.fromJSON(JSON.parse(json));
}

/** Returns the message type with this full name (no leading dot), if it exists. */
export function envoyMessageType(typeName: string): protobuf.Type | undefined {
  const found = envoyRoot().lookup(typeName, protobuf.Type);
  return found instanceof protobuf.Type && found.fullName === `.${typeName}` ? found : undefined;
}

/** Suggests a message for a name that is misspelled or in the wrong package or API version. */
export function nearestEnvoyMessage(typeName: string): string | undefined {
  byShortName ??= namesOf(envoyRoot());
  const parts = typeName.split(".");
  const short = nearest(parts.at(-1)!, byShortName.keys());
  const shared = (name: string) => name.split(".").filter((part) => parts.includes(part)).length;
  return byShortName.get(short ?? "")?.toSorted((a, b) => shared(b) - shared(a))[0];
}

function namesOf(scope: protobuf.Root): Map<string, string[]> {
  const names = new Map<string, string[]>();
  const spaces: protobuf.NamespaceBase[] = [scope];
  for (let space = spaces.pop(); space !== undefined; space = spaces.pop()) {
    for (const item of space.nestedArray) {
      if (!(item instanceof protobuf.Namespace)) continue;
      spaces.push(item);
      if (!(item instanceof protobuf.Type)) continue;
      const known = names.get(item.name);
      if (known === undefined) names.set(item.name, [item.fullName.slice(1)]);
      else known.push(item.fullName.slice(1));
    }
  }
  return names;
}
