/** Dates in messages about certificates. */

/** Formats milliseconds since the epoch as RFC 3339, to the second. */
export function formatCertDate(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.\d+Z$/, "Z");
}
