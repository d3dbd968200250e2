/** Serializes JSON that is safe to print on a terminal. */

/** Like `JSON.stringify`, but escapes all control, format and line separator characters. */
export function safeJson(value: unknown, indent?: number): string {
  return JSON.stringify(value, null, indent).replace(
    /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu,
    (c) =>
      Array.from(
        { length: c.length },
        (_, at) => `\\u${c.charCodeAt(at).toString(16).padStart(4, "0")}`,
      ).join(""),
  );
}
