/**
 * Envoy's types that Istio knows: those that its program links, which is far more than we speak.
 *
 * They are there to read EnvoyFilters with, and nothing else: they are unpacked when the first is met, and
 * of the two descriptors, this one never codes a message.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { brotliDecompressSync } from "node:zlib";
import protobuf from "protobufjs/light.js";
import { envoyTypes } from "../../proto/envoy_types.ts";
import { nearest } from "../base/nearest.ts";

/** Made when first used; never changed. */
let root: protobuf.Root | undefined;
/** Full names of messages by the last part of the name; made when first used. */
let byShortName: Map<string, string[]> | undefined;

function envoyRoot(): protobuf.Root {
  if (root !== undefined) return root;
  const json = brotliDecompressSync(Buffer.from(envoyTypes, "base64")).toString();
  return root = protobuf.Root.fromJSON(JSON.parse(json));
}

/** The message of this full name, which has no leading dot. */
export function envoyMessageType(typeName: string): protobuf.Type | undefined {
  const found = envoyRoot().lookup(typeName, protobuf.Type);
  return found instanceof protobuf.Type && found.fullName === `.${typeName}` ? found : undefined;
}

/**
 * The message that was most likely meant by a name that none has: one of another package, such as of an older
 * version, or one that is mistyped.
 */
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
