/**
 * Content hashes. A version is never a counter: a counter that starts again at 1 strands every
 * client that holds "1" (design.md section 5), so two instances with equal content have equal versions.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { writeUtf8 } from "./utf8.ts";

/** Characters of a version: 64 bits of SHA-256, in hex. */
export const VERSION_LENGTH = 16;

/** 16 hex characters of SHA-256 over the parts; each is preceded by its length, so that no two lists of parts collide. */
export function contentHash(parts: readonly (string | Uint8Array)[]): string {
  // Laid end to end first: each call into the runtime costs more than hashing a name does.
  let most = 0;
  for (const part of parts) most += 4 + (typeof part === "string" ? 3 : 1) * part.length;
  const bytes = most <= scratch.length ? scratch : Buffer.allocUnsafe(most);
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
