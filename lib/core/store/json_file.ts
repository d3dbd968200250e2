/**
 * The layout of small state files:
 *
 *     <name> <format> <SHA-256 of the JSON>\n
 *     <JSON>
 */
import { checksumOf, damaged, parseIndex, readFirstLine } from "./sections.ts";

/** Encodes a file as a list of chunks. */
export function encodeJsonFile(name: string, format: number, json: string): Uint8Array[] {
  const encoder = new TextEncoder();
  const body = encoder.encode(json);
  return [encoder.encode(`${name} ${format} ${checksumOf(body).toHex()}\n`), body];
}

/** Verifies and parses a file whose format is at most `format`. Throws `StoredFileError`. */
export function decodeJsonFile<T extends object>(
  name: string,
  format: number,
  bytes: Uint8Array,
): T {
  const { text, end } = readFirstLine(bytes, name, format);
  const body = bytes.subarray(end);
  if (checksumOf(body).toHex() !== text) {
    throw damaged("checksum mismatch: the file is truncated or modified");
  }
  return parseIndex(new TextDecoder().decode(body));
}
