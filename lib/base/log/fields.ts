/** Flattens, truncates and redacts the fields of a log line. */

/** Structured fields that accompany a log message. */
export type Fields = Readonly<Record<string, unknown>>;

/** A field value after flattening. */
export type FieldValue = string | number | boolean | null | readonly (string | number | boolean)[];

const REDACTED = "[redacted]";

/** Maximum characters per value. */
const MAX_VALUE_LENGTH = 2_000;
/** Maximum elements per list. */
const MAX_ELEMENTS = 20;
/** Maximum fields per line. */
const MAX_FIELDS = 64;
/** Maximum depth of nested objects and of error causes. */
const MAX_DEPTH = 4;

/** Matches the names of headers, settings and fields that must be redacted. */
const SECRET_NAME =
  /authorization|authentication|^auth$|token(?!file)|secret|passw|cookie|credential|private|api[-_]?key|^key$/i;
const AUTH_SCHEME = /^(bearer|basic|digest|negotiate|token)\s/i;

/**
 * Flattens fields into name-value pairs. Nested objects become `outer.inner`, errors become their
 * chain of messages, and secrets become {@link REDACTED}. Long strings, long lists and deep objects
 * are truncated with a marker. Undefined values are omitted.
 */
export function flatten(fields: Fields): [string, FieldValue][] {
  const pairs: [string, FieldValue][] = [];
  collect(pairs, "", fields, 0);
  return pairs;
}

function collect(pairs: [string, FieldValue][], prefix: string, value: Fields, depth: number) {
  for (const [key, one] of Object.entries(value)) {
    if (one === undefined || typeof one === "function") continue;
    const name = prefix + key;
    if (pairs.length >= MAX_FIELDS) return;
    if (SECRET_NAME.test(key)) pairs.push([name, REDACTED]);
    else if (isPlainObject(one) && depth < MAX_DEPTH) collect(pairs, `${name}.`, one, depth + 1);
    else pairs.push([name, toFieldValue(one)]);
  }
}

function isPlainObject(value: unknown): value is Fields {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

function toFieldValue(value: unknown): FieldValue {
  if (value === null || typeof value === "boolean") return value;
  if (typeof value === "number") return Number.isFinite(value) ? value : String(value);
  if (typeof value === "string") return AUTH_SCHEME.test(value) ? REDACTED : truncate(value);
  if (value instanceof Error) return truncate(formatErrorChain(value));
  if (value instanceof Date) return isNaN(value.getTime()) ? "invalid date" : value.toISOString();
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (Array.isArray(value) || value instanceof Set) return list([...value]);
  return truncate(isPlainObject(value) ? "…" : String(value));
}

function list(values: readonly unknown[]): readonly (string | number | boolean)[] {
  const shown = values.slice(0, MAX_ELEMENTS).map((value) => {
    const one = toFieldValue(value);
    return typeof one === "object" ? String(one) : one;
  });
  return values.length > MAX_ELEMENTS
    ? [...shown, `… ${values.length - MAX_ELEMENTS} more`]
    : shown;
}

function truncate(text: string): string {
  return text.length > MAX_VALUE_LENGTH
    ? `${text.slice(0, MAX_VALUE_LENGTH)}… ${text.length - MAX_VALUE_LENGTH} more characters`
    : text;
}

/** Formats an error and its chain of causes as one line. */
export function formatErrorChain(error: unknown): string {
  const parts: string[] = [];
  let one: unknown = error;
  // Limit the depth, not the number of parts, because causes can form a cycle.
  for (let depth = 0; one !== undefined && one !== null && depth < MAX_DEPTH; depth++) {
    const text = one instanceof Error ? one.message || one.name : String(one);
    // A wrapping error often repeats the message of its cause.
    if (!parts.some((part) => part.includes(text))) parts.push(text);
    one = one instanceof Error ? one.cause : undefined;
  }
  return parts.join(": ");
}
