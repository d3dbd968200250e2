/**
 * What was read, as one text: two sources have the same only where they are the same in every value.
 *
 * @module
 */

/** Marks what JSON has no form for. A text that begins with it gets one more, so that none looks like a mark. */
const MARK = "\0";

/**
 * The key of a source. JSON alone would not do: it writes NaN and infinities as `null` and -0 as 0, so that
 * an edited object would be taken for the one that was read before.
 */
export function sourceKey(source: unknown): string {
  return JSON.stringify(source, (_, value: unknown) => {
    if (typeof value === "number") return isPlain(value) ? value : `${MARK}${textOf(value)}`;
    if (typeof value === "string") return value.startsWith(MARK) ? MARK + value : value;
    return value;
  });
}

function isPlain(value: number): boolean {
  return Number.isFinite(value) && !Object.is(value, -0);
}

function textOf(value: number): string {
  return Object.is(value, -0) ? "-0" : String(value);
}
