/** Removes possible secrets from the messages that leave an edge. */
import type { Finding } from "../../base/model/finding.ts";
import { UNKNOWN_KEY } from "../../base/model/wire_phrases.ts";

const MASK = "…";

/** Shorter values of variables, such as `true` or a port, also occur in messages by chance. */
const MIN_VALUE_LENGTH = 6;
/** Messages shorten long values, so a value is also recognised by this many first characters. */
const PREFIX_LENGTH = 16;
/** Bounds the time that the patterns take. */
const MAX_INPUT = 2000;

const PATTERNS: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // Findings put the values from a file in double quotes.
  [/"(?:[^"\\]|\\.)*"?/gs, `"${MASK}"`],
  // User information, with or without a scheme.
  [/(:\/\/)\S*@/g, `$1${MASK}@`],
  [/[^\s`/:]+:[^\s`/]+@/g, `${MASK}@`],
  // The path and query of a URL.
  [/(:\/\/[^\s/?#`]*)[/?#][^\s`]+/g, `$1/${MASK}`],
  [/((?:token|secret|passw\w*|key)[:=]|\b(?:Bearer|Basic) )[^\s`]+/gi, `$1${MASK}`],
  // YAML reads an unquoted password that starts with `!` as a tag.
  [/(?<=\s)!\S+/g, `!${MASK}`],
  // A long run of letters and digits.
  [/(?<![\w+=-])(?=[\w+=-]*\d)(?=[\w+=-]*[a-z])[\w+=-]{20,}/gi, MASK],
];

/** Masks quoted values, credentials, and the values of the `variables`. */
export function redact(message: string, variables: Readonly<Record<string, string>>): string {
  let text = message.slice(0, MAX_INPUT);
  const longestFirst = Object.entries(variables)
    .filter(([, value]) => value.length >= MIN_VALUE_LENGTH)
    .sort(([, a], [, b]) => b.length - a.length);
  for (const [name, value] of longestFirst) {
    const prefix = value.slice(0, PREFIX_LENGTH);
    if (!text.toLowerCase().includes(prefix.toLowerCase())) continue;
    const pattern = new RegExp(
      `${RegExp.escape(value.slice(0, MAX_INPUT))}|${RegExp.escape(prefix)}[^\\s"\`]*`,
      "gi",
    );
    text = text.replace(pattern, () => `\${${name}}`);
  }
  for (const [pattern, replacement] of PATTERNS) text = text.replace(pattern, replacement);
  return text;
}

/** Masks the excerpts of a file that a syntax error has in backticks or single quotes. */
export function withoutExcerpts(message: string): string {
  return message.replace(
    /`[^`]*`|(?<!\w)'[^']*'/g,
    (quoted) => /\w{3}/.test(quoted) ? MASK : quoted,
  );
}

/** Has the form of a setting's name. */
const PLAIN_KEY = /^(?=.{1,32}$)[a-z]+(?:[A-Z_-][a-z]+)*$/;

/** Masks an unknown key that may hold a value, as `{pass:VALUE}` without a space does. */
export function withoutOddKey(message: string): string {
  return message.replace(UNKNOWN_KEY, (key) => PLAIN_KEY.test(key) ? key : MASK);
}

/** Masks the names in a finding's message, if a key on its path may be part of a value. */
export function withoutStrayKeys({ message, path = [], hint = "" }: Finding): string {
  const keys = path.filter((part) => typeof part === "string");
  // In braces, the text after a comma in an unquoted value becomes a key without a value.
  const hasNoValue = /is empty|has no value|not nothing|\bnull\b/.test(message);
  // The message about a manifest's unknown field does not tell whether it has a value.
  const isStray = hasNoValue ||
    (message.includes("has no field") && !hint.includes("did you mean"));
  const suspects = keys.filter((key) => !PLAIN_KEY.test(key) || (isStray && key === path.at(-1)));
  if (suspects.length === 0) return withoutOddKey(message);
  // Messages shorten and escape names, and a key may itself have a backtick.
  let text = message.replace(/`.*`/s, `\`${MASK}\``);
  for (const key of suspects.filter(Boolean)) {
    const start = RegExp.escape(key.slice(0, MAX_INPUT));
    text = text.replace(new RegExp(`(?<!\\w)${start}(?!\\w)`, "g"), MASK);
  }
  return text;
}

const CAUSES: readonly (readonly [pattern: RegExp, cause: string])[] = [
  [/ECONNREFUSED|connection (?:was )?refused|refused the connection/i, "connection refused"],
  [/ENOTFOUND|resolve|lookup/i, "the name does not resolve"],
  [/timed? ?out|no (?:answer|response)/i, "no answer"],
  [/certificate|\bTLS\b/i, "TLS failure"],
  [/denied|unauthori[sz]ed|unauthenticated|forbidden/i, "access denied"],
  [/reset|closed/i, "connection closed"],
];

/**
 * Names the cause of a network error in fixed words, because a server's message may quote a token,
 * or differ with each attempt. Returns undefined for an unknown cause.
 */
export function classifyFailure(error: string): string | undefined {
  const status = /\b(?:HTTP|status|answered|returned) ([1-5]\d\d)\b/i.exec(error)?.[1];
  return status ? `HTTP status ${status}` : CAUSES.find(([pattern]) => pattern.test(error))?.[1];
}
