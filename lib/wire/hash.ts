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
