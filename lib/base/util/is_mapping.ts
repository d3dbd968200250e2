/** A type guard for parsed YAML and JSON. */

/** Returns whether a value is a mapping: an object that is not an array or null. */
export function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
