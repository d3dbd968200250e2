/** Wraps xDS messages as versioned resources. */
import type { Resource } from "../../model/resource.ts";
import { contentHash } from "../../wire/hash.ts";
import type { MessageCodec, Partially } from "../../wire/messages.ts";
import { fromSlab } from "../../wire/slabs.ts";

/** Encodes a message as a resource whose version is the hash of its bytes. */
export function viewResource<T>(
  codec: MessageCodec<T>,
  name: string,
  message: Partially<T>,
): Resource {
  return bytesResource(name, codec.encode(message, fromSlab));
}

/** Wraps an already encoded message as a resource. */
export function bytesResource(name: string, bytes: Uint8Array): Resource {
  return { name, version: contentHash([bytes]), bytes };
}
