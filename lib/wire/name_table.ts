/**
 * Remembers recently decoded names. Finding a name again is cheaper than decoding it, and the
 * streams that subscribe to it share one string.
 */
import type protobuf from "protobufjs/light.js";

const SLOT_BITS = 17;

/** Longer names are not remembered. Up to this length, the length prefix is one byte. */
const MAX_LENGTH = 127;

/** Each name has two possible slots and displaces another, so collisions cannot slow a lookup. */
export class NameTable {
  readonly #slots = new Array<string>(2 ** SLOT_BITS).fill("");

  /** Returns a function that reads a string field's length and value at the reader's position. */
  readerOf(reader: protobuf.Reader): () => string {
    const bytes = reader.buf;
    const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const slots = this.#slots;
    return () => {
      const from = reader.pos + 1;
      const length = bytes[reader.pos] ?? Infinity;
      if (length > MAX_LENGTH || from + length > bytes.length) return reader.stringVerify();
      const slot = hashOf(words, from, from + length) >>> (32 - SLOT_BITS);
      const known = spelledAt(slots[slot]!, bytes, from, length) ??
        spelledAt(slots[slot ^ 1]!, bytes, from, length);
      if (known !== undefined) {
        reader.pos = from + length;
        return known;
      }
      const name = reader.stringVerify();
      // Only in ASCII do the characters equal the bytes.
      if (name.length === length) slots[slots[slot] === "" ? slot : slot ^ 1] = name;
      return name;
    };
  }
}

function hashOf(words: DataView, from: number, to: number): number {
  let hash = 0;
  let at = from;
  for (; at + 4 <= to; at += 4) hash = mix(hash, words.getInt32(at, true));
  for (; at < to; at++) hash = mix(hash, words.getUint8(at));
  return mix(hash, 0);
}

function mix(hash: number, word: number): number {
  return Math.imul(hash ^ (hash >>> 15) ^ word, 0x9e3779b1);
}

/** Returns the name if these bytes spell it. */
function spelledAt(name: string, bytes: Uint8Array, from: number, length: number) {
  if (name.length !== length) return undefined;
  for (let at = 0; at < length; at++) {
    if (name.charCodeAt(at) !== bytes[from + at]) return undefined;
  }
  return name;
}
