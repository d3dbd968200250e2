/** Finds services with a check cheaply. This is the only file of the folder that is always loaded. */
import type { Resource } from "../../base/model/resource.ts";
import type { ServiceRecord } from "../../base/model/service.ts";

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

/** Whether a service record has `healthCheck.primary`. Only a likely one is parsed. */
export function choosesPrimary(record: Resource): boolean {
  if (!mayHaveCheck(record)) return false;
  const json = new TextDecoder().decode(record.bytes);
  if (!json.includes('"primary":true')) return false;
  const { service }: ServiceRecord = JSON.parse(json);
  return service.healthCheck?.primary === true;
}
