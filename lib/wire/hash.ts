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
  return createHash("sha256").update(bytes.subarray(0, at)).digest("hex").slice(0, VERSION_LENGTH);
}

const scratch = Buffer.alloc(65_536);
