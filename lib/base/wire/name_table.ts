/**
 * Remembers recently decoded names. Finding a name again is cheaper than decoding it, and the
 * streams that subscribe to it share one string.
 */
import type protobuf from "protobufjs/light.js";

const SLOT_BITS = 17;

/** Longer names are not remembered. Up to this length, the length prefix is one byte. */
const MAX_LENGTH = 127;

/** The space for the encoded names, in bytes. The table starts over when it is full. */
const CAPACITY = 4 * 1024 * 1024;

/** Each name has two possible slots and displaces another, so collisions cannot slow a lookup. */
export class NameTable {
  readonly #names = new Array<string>(2 ** SLOT_BITS).fill("");
  /** The offset in `#encoded` of each slot's name. An unused slot has 0, where the name "" is. */
  readonly #offsets = new Uint32Array(2 ** SLOT_BITS);
  /** Names with their length prefix. Comparing these is faster than comparing strings. */
  readonly #encoded = new Uint8Array(CAPACITY);
  readonly #words = new DataView(this.#encoded.buffer);
  #used = 1;

  /** Returns a function that reads a string field's length and value at the reader's position. */
  readerOf(reader: protobuf.Reader): () => string {
    const bytes = reader.buf;
    const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    return () => {
      const from = reader.pos;
      const length = bytes[from] ?? MAX_LENGTH + 1;
      const to = from + 1 + length;
      if (length > MAX_LENGTH || to > bytes.length) return reader.stringVerify();
      const slot = hashOf(words, from, to) >>> (32 - SLOT_BITS);
      const known = this.#find(slot, words, from, to) ?? this.#find(slot ^ 1, words, from, to);
      if (known !== undefined) {
        reader.pos = to;
        return known;
      }
      const name = reader.stringVerify();
      this.#add(this.#offsets[slot] === 0 ? slot : slot ^ 1, name, bytes.subarray(from, to));
      return name;
    };
  }

  /** Returns the slot's name if these bytes encode it. */
  #find(slot: number, words: DataView, from: number, to: number): string | undefined {
    const shift = this.#offsets[slot]! - from;
    let at = from;
    for (; at + 4 <= to; at += 4) {
      if (words.getInt32(at, true) !== this.#words.getInt32(at + shift, true)) return undefined;
    }
    for (; at < to; at++) {
      if (words.getUint8(at) !== this.#encoded[at + shift]) return undefined;
    }
    return this.#names[slot];
  }

  #add(slot: number, name: string, encoded: Uint8Array): void {
    if (this.#used + 1 + MAX_LENGTH > CAPACITY) {
      this.#names.fill("");
      this.#offsets.fill(0);
      this.#used = 1;
    }
    this.#names[slot] = name;
    this.#offsets[slot] = this.#used;
    this.#encoded.set(encoded, this.#used);
    this.#used += encoded.length;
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
