/**
 * Texts as UTF-8, written in place. Names, versions and nonces are short and ASCII, and for those a loop
 * takes a fraction of the time of a call into the runtime.
 *
 * @module
 */
import { Buffer } from "node:buffer";

const encoder = new TextEncoder();

/** From this length on the runtime is quicker. */
const LONG = 128;

/** Bytes of a text. */
export function utf8Length(text: string): number {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 127) return Buffer.byteLength(text);
  }
  return text.length;
}

/** Writes a text at `at`, where there has to be room for it; gives its length in bytes. */
export function writeUtf8(text: string, to: Uint8Array, at: number): number {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 127 || text.length >= LONG) return encoder.encodeInto(text, to.subarray(at)).written;
    to[at + i] = code;
  }
  return text.length;
}
