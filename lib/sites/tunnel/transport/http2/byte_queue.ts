/**
 * A queue of bytes in reused blocks. It copies what it is given, so its memory depends only on its
 * length, however small the pieces are.
 */

const BLOCK = 16_384;
const MAX_SPARE_BLOCKS = 256;
const spare: Uint8Array[] = [];

export class ByteQueue {
  readonly #blocks: Uint8Array[] = [];
  /** The offset of the first byte in the first block. */
  #start = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const offset = (this.#start + this.#length) % BLOCK;
      if (offset === 0) this.#blocks.push(spare.pop() ?? new Uint8Array(BLOCK));
      const part = bytes.subarray(at, at + BLOCK - offset);
      this.#blocks.at(-1)!.set(part, offset);
      this.#length += part.length;
      at += part.length;
    }
  }

  /** Moves the first `length` bytes, which must exist, into a buffer at offset `at`. */
  moveTo(buffer: Uint8Array, at: number, length: number): void {
    for (const end = at + length; at < end;) {
      const part = this.#blocks[0]!.subarray(this.#start, this.#start + end - at);
      buffer.set(part, at);
      at += part.length;
      this.#start += part.length;
      this.#length -= part.length;
      if (this.#start < BLOCK && this.#length > 0) continue;
      this.#start = 0;
      const block = this.#blocks.shift()!;
      if (spare.length < MAX_SPARE_BLOCKS) spare.push(block);
    }
  }
}
