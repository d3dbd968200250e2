/**
 * Encodes strings as UTF-8 in place. Names, versions and nonces are short and ASCII, and for those
 * a loop is much faster than a native call.
 */
import { Buffer } from "node:buffer";

const encoder = new TextEncoder();

/** TextEncoder is faster for strings of at least this length. */
const NATIVE_THRESHOLD = 128;

/** Returns the UTF-8 length of a string in bytes. */
export function utf8Length(text: string): number {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 127) return Buffer.byteLength(text);
  }
  return text.length;
}

/** Writes a string at offset `at` and returns its length in bytes. `to` must be large enough. */
export function writeUtf8(text: string, to: Uint8Array, at: number): number {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 127 || text.length >= NATIVE_THRESHOLD) {
      return encoder.encodeInto(text, to.subarray(at)).written;
    }
    to[at + i] = code;
  }
  return text.length;
}
