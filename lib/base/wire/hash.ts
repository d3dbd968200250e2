/**
 * Content hashes for versions. Instances with equal content report equal versions. A counter would
 * not work: if it restarted at 1, clients that already hold "1" would miss the update.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { writeUtf8 } from "./utf8.ts";

/** Length of a version: the first 64 bits of SHA-256, in hex. */
export const VERSION_LENGTH = 16;

/**
 * Returns 16 hex characters of SHA-256 over the parts. Each part is prefixed with its length, so
 * different lists never produce the same input.
 */
export function contentHash(parts: readonly (string | Uint8Array)[]): string {
  // Concatenate first, because each native call costs more than hashing a name.
  const input = (parts.length >= MANY_PARTS ? joinAscii(parts) : undefined) ?? concatenate(parts);
  return hashOf(input);
}

/**
 * Numbered lists of parts, for hashing many different sequences of the same lists. Each list is
 * encoded once, and then only copied.
 */
export class HashInputs {
  /** The start and the end of each list in `#bytes`. */
  readonly #bounds: Uint32Array;
  #bytes = new Uint8Array(0);
  #used = 0;

  /** Lists are numbered from 0 to `count - 1`. */
  constructor(count: number) {
    this.#bounds = new Uint32Array(2 * count);
  }

  set(list: number, parts: readonly string[]): void {
    const input = concatenate(parts);
    this.#reserve(input.length);
    this.#bytes.set(input, this.#used);
    this.#bounds[2 * list] = this.#used;
    this.#bounds[2 * list + 1] = this.#used += input.length;
  }

  /** Returns the {@link contentHash} of the parts of these lists, which must have been set. */
  hash(lists: Uint32Array): string {
    const bounds = this.#bounds;
    let length = 0;
    for (const list of lists) length += bounds[2 * list + 1]! - bounds[2 * list]!;
    this.#reserve(length);
    // The input is gathered after the lists. For so few bytes, a loop is faster than a native copy.
    const words = new DataView(this.#bytes.buffer);
    let to = this.#used;
    for (const list of lists) {
      const from = bounds[2 * list]!;
      const size = bounds[2 * list + 1]! - from;
      for (let at = 0; at < size; at += WORD) {
        words.setInt32(to + at, words.getInt32(from + at, true), true);
      }
      to += size;
    }
    return hashOf(this.#bytes.subarray(this.#used, to));
  }

  /** Makes room after the lists for this many bytes, and for the rest of the last word. */
  #reserve(length: number): void {
    const needed = this.#used + length + WORD;
    if (needed <= this.#bytes.length) return;
    this.#bytes = new Uint8Array(this.#bytes.buffer.transferToFixedLength(Math.ceil(1.5 * needed)));
  }
}

/** The bytes that {@link HashInputs} copies at a time. */
const WORD = 4;

function hashOf(input: string | Uint8Array): string {
  const digest = createHash("sha256").update(input).digest("hex");
  // Joining copies the characters. A slice would retain the whole digest, at three times the memory.
  return [digest[0], digest.slice(1, VERSION_LENGTH)].join("");
}

/** From this many strings on, it is faster to let the runtime copy them. */
const MANY_PARTS = 16;

/** The length prefixes that are themselves ASCII. */
const PREFIXES = Array.from({ length: 128 }, (_, length) => String.fromCharCode(0, 0, 0, length));

/** Like {@link concatenate}, but returns undefined unless all parts are short ASCII strings. */
function joinAscii(parts: readonly (string | Uint8Array)[]): string | undefined {
  let text = "";
  for (const part of parts) {
    if (typeof part !== "string" || part.length >= PREFIXES.length) return undefined;
    text += PREFIXES[part.length]! + part;
  }
  return Buffer.byteLength(text) === text.length ? text : undefined;
}

/** Returns the parts with their length prefixes. The next call may overwrite the result. */
function concatenate(parts: readonly (string | Uint8Array)[]): Uint8Array {
  let maxLength = 0;
  for (const part of parts) maxLength += 4 + (typeof part === "string" ? 3 : 1) * part.length;
  const bytes = maxLength <= scratch.length ? scratch : Buffer.allocUnsafe(maxLength);
  let at = 0;
  for (const part of parts) {
    let { length } = part;
    if (typeof part === "string") length = writeUtf8(part, bytes, at + 4);
    else bytes.set(part, at + 4);
    at = bytes.writeUInt32BE(length, at) + length;
  }
  return new Uint8Array(bytes.buffer, bytes.byteOffset, at);
}

const scratch = Buffer.alloc(65_536);
