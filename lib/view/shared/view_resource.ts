/** Wraps xDS messages as versioned resources. */
import type { Resource } from "../../model/resource.ts";
import type { Allocate } from "../../wire/codec.ts";
import { contentHash } from "../../wire/hash.ts";
import type { MessageCodec, Partially } from "../../wire/messages.ts";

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

/**
 * A buffer of its own would cost a small resource more than its encoding does. Slabs are small,
 * because one resource that is still in use keeps its whole slab.
 */
const SLAB_SIZE = 2048;

/** Allocates the bytes of resources, and of parts that are kept as long. */
export const fromSlab: Allocate = slabs();

/** Allocates bytes that are only copied into a resource. They would leave gaps between resources. */
export const temporary: Allocate = slabs();

function slabs(): Allocate {
  let slab = new ArrayBuffer(0);
  let used = 0;
  return (length) => {
    if (length > SLAB_SIZE / 2) return new Uint8Array(length);
    if (used + length > slab.byteLength) [slab, used] = [new ArrayBuffer(SLAB_SIZE), 0];
    return new Uint8Array(slab, (used += length) - length, length);
  };
}
