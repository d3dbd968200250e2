/** Finds services with a check cheaply. This is the only file of the folder that is always loaded. */
import type { Resource } from "../../base/model/resource.ts";

/** JSON escapes the quotes in strings, so no label or annotation can contain this. */
const MARKER = new TextEncoder().encode('"healthCheck":{');

/** The capital letter is rare in a record, so the native search for it skips most bytes. */
const ANCHOR = MARKER.indexOf("C".charCodeAt(0));

/** Whether a service record may have a `healthCheck`, without parsing it. */
export function mayHaveCheck({ bytes }: Resource): boolean {
  for (let at = -1; (at = bytes.indexOf(MARKER[ANCHOR]!, at + 1)) >= 0;) {
    const start = at - ANCHOR;
    if (MARKER.every((byte, index) => bytes[start + index] === byte)) return true;
  }
  return false;
}
