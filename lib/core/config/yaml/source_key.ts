/** Serializes a parsed value to a cache key. Two values share a key only if they are equal. */

/** Prefixes values that JSON cannot represent. A string that starts with it gets a second one. */
const MARK = "\0";

/**
 * Returns the cache key of a parsed value. Plain JSON writes NaN and infinities as `null` and -0 as
 * 0, so an edited object could be mistaken for its previous version.
 */
export function sourceKey(source: unknown): string {
  return exactJson(source) ?? JSON.stringify(source, (_, value: unknown) => {
    if (typeof value === "number") return isPlain(value) ? value : `${MARK}${textOf(value)}`;
    if (typeof value === "string") return value.startsWith(MARK) ? MARK + value : value;
    return value;
  });
}

/** JSON that may stand for NaN, an infinity or -0, or that contains the mark. */
const DOUBTFUL = /null|(?:^|[:,[])0(?:$|[,\]}])|\\u0000/;

/** Returns a parsed value as JSON, unless that may not restore it exactly. */
export function exactJson(source: unknown): string | undefined {
  const json = JSON.stringify(source);
  return DOUBTFUL.test(json) ? undefined : json;
}

function isPlain(value: number): boolean {
  return Number.isFinite(value) && !Object.is(value, -0);
}

function textOf(value: number): string {
  return Object.is(value, -0) ? "-0" : String(value);
}
