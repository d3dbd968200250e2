/** Formats YAML values, paths, counts and suggestions for use in messages. */
import { nearest } from "../util/nearest.ts";
import { keyRemedy } from "./wire_phrases.ts";
import type { Quotes } from "./finding.ts";

/** Describes a value: `the number 5`, `"text"`, `a list`. */
export function describe(value: unknown): string {
  if (value === null || value === undefined) return "nothing";
  if (Array.isArray(value)) return "a list";
  if (typeof value === "object") return "a mapping";
  if (typeof value === "string") return JSON.stringify(shorten(value));
  return typeof value === "number" ? `the number ${value}` : String(value);
}

/** Returns the quotes of a message that has the {@link nameOf} a path, and describes its value. */
export function quotesOf(path: readonly (string | number)[], value: unknown): Quotes | undefined {
  if (typeof value === "string") return { value };
  const key = path.at(-1);
  return value === null && typeof key === "string" ? { strayKey: key } : undefined;
}

/** Truncates a string that is longer than `maxLength` and appends an ellipsis. */
export function shorten(text: string, maxLength = 60): string {
  return text.length > maxLength ? `${text.slice(0, maxLength - 3)}…` : text;
}

/** Describes the last segment of a path: `` `ports` ``, `` item 2 of `ports` ``. */
export function nameOf(path: readonly (string | number)[]): string {
  const last = path.at(-1);
  if (last === undefined) return "the value";
  if (typeof last === "string") return `\`${shorten(last)}\``;
  const list = path.at(-2);
  return typeof list === "string" ? `item ${last + 1} of \`${list}\`` : `item ${last + 1}`;
}

/** Returns a hint that names the closest candidate, or undefined if none is close. */
export function didYouMean(word: string, candidates: Iterable<string>): string | undefined {
  const closest = nearest(word, candidates);
  return closest === undefined ? undefined : keyRemedy(closest);
}
