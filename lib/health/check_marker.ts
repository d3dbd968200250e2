/** Finds services with a check cheaply. This is the only file of the folder that is always loaded. */
import { Buffer } from "node:buffer";
import type { Resource } from "../model/resource.ts";

/** JSON escapes the quotes in strings, so no label or annotation can contain this. */
const MARKER = Buffer.from('"healthCheck":{');

/** Whether a service record may have a `healthCheck`, without parsing it. */
export function mayHaveCheck({ bytes }: Resource): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(MARKER);
}
