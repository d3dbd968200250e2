/** The text and JSON log formats. */
import type { LogLevel } from "../model/settings.ts";
import { type Fields, type FieldValue, flatten } from "./fields.ts";

export interface Line {
  readonly time: Date;
  readonly level: LogLevel;
  /** A dotted path from general to specific, such as `parent.child`. */
  readonly category: string;
  readonly message: string;
  readonly fields: Fields;
}

const COLOURS: Readonly<Record<LogLevel, number>> = { debug: 90, info: 32, warn: 33, error: 31 };
const DIM = 2;

/**
 * Formats a record as UTC time, level, category, message and fields:
 *
 *   2026-01-31T09:26:53.589Z WARN  sink  push rejected  peer=10.0.0.7:9901 nonce=3
 *
 * Control characters are escaped, so peer input cannot add lines or send terminal escape sequences.
 */
export function formatText(line: Line, colours: boolean): string {
  const paint = (code: number, text: string) => colours ? `\x1b[${code}m${text}\x1b[0m` : text;
  const fields = flatten(line.fields)
    .map(([name, value]) => ` ${paint(DIM, `${escape(name)}=`)}${textValue(value)}`);
  return [
    paint(DIM, line.time.toISOString()),
    paint(COLOURS[line.level], line.level.toUpperCase().padEnd(5)),
    `${line.category} `,
    escape(line.message) + (fields.length > 0 ? ` ${fields.join("")}` : ""),
  ].join(" ");
}

/**
 * Formats a record as one JSON object with `time` (RFC 3339, UTC), `level`, `category`, `msg` and
 * the fields. A field whose name is already taken is prefixed with an underscore.
 */
export function formatJson(line: Line): string {
  const out: Record<string, FieldValue> = {
    time: line.time.toISOString(),
    level: line.level,
    category: line.category,
    msg: line.message,
  };
  for (const [name, value] of flatten(line.fields)) {
    out[Object.hasOwn(out, name) ? `_${name}` : name] = value;
  }
  return JSON.stringify(out);
}

function textValue(value: FieldValue): string {
  if (typeof value === "object" && value !== null) return `[${value.map(textValue).join(",")}]`;
  if (typeof value !== "string") return String(value);
  return value === "" || /[\s"=,[\]]|[^\x20-\x7e\xa1-\uffff]/.test(value)
    ? escape(JSON.stringify(value))
    : value;
}

/** Escapes control characters, including bidirectional text controls. */
function escape(text: string): string {
  return text.replace(
    /[\p{Cc}\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu,
    (c) => SHORT_ESCAPES[c] ?? `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

const SHORT_ESCAPES: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };
