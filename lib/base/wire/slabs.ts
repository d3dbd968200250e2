/** Allocates small byte arrays from shared buffers. */
import type { Allocate } from "./codec.ts";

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
    if (used + length > slab.byteLength) {
      slab = new ArrayBuffer(SLAB_SIZE);
      used = 0;
    }
    return new Uint8Array(slab, (used += length) - length, length);
  };
}
