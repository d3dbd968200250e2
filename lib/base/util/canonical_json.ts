/** Deterministic JSON serialization. */

/** Serializes a value with sorted keys, so that equal values produce equal strings. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(
    value,
    (_key, v) =>
      v !== null && typeof v === "object" && !Array.isArray(v)
        ? Object.fromEntries(Object.entries(v).sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)))
        : typeof v === "bigint"
        ? String(v)
        : v,
  );
}
