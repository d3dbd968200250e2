/**
 * Validates a value against a zod schema and converts the issues to readable problems. Most issue
 * messages are prefixed with the name of the key, so they must read like "must be…".
 */
import type { z } from "zod";
import { describe, didYouMean, nameOf, quotesOf } from "../../base/model/describe.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import { listAll } from "../../base/util/text.ts";
import type { Path } from "../../base/util/value_path.ts";
import { type Problem, problem } from "./problem.ts";
import type { IssueDetail } from "./settings/fields.ts";
import { adviceFor, isRequired } from "./advice.ts";
import { respell } from "./settings/spellings.ts";
import { type Schema, schemasAt } from "./settings/traits.ts";
import { shortenInvalidLists } from "./long_lists.ts";
import { TRUNCATION_REMEDIES } from "../../base/model/wire_phrases.ts";

export type Checked<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** The schemas whose input has failed as written. For the others, {@link respell} is skipped. */
const RESPELLED = new WeakSet<Schema>();

/** Validates `value` and returns it with the schema's defaults and transforms applied. */
export function check<T>(schema: z.ZodType<T>, value: unknown): Checked<T> {
  const shortened = shortenInvalidLists(schema, value);
  if (shortened.problems.length > 0) {
    const start = parse(schema, respell(schema, shortened.value));
    if (!start.ok) return { ok: false, problems: [...start.problems, ...shortened.problems] };
  }
  if (!RESPELLED.has(schema)) {
    const result = schema.safeParse(value);
    if (result.success) return { ok: true, value: result.data };
    RESPELLED.add(schema);
  }
  return parse(schema, respell(schema, value));
}

/** Validates like {@link check}, but returns the schema's input, without defaults or conversions. */
export function checkInput<T>(schema: z.ZodType<unknown, T>, value: unknown): Checked<T> {
  const input = respell(schema, value);
  const checked = check(schema, input);
  return checked.ok ? { ok: true, value: input as T } : checked;
}

function parse<T>(schema: z.ZodType<T>, input: unknown): Checked<T> {
  const result = schema.safeParse(input);
  if (result.success) return { ok: true, value: result.data };
  const issues = result.error.issues.flatMap((issue) => explain(issue, input, []));
  return { ok: false, problems: issues.map((issue) => withBestHint(issue, schema, input)) };
}

/** A problem whose hint is not final. `plainHint` applies if its schema has no better advice. */
interface Draft extends Problem {
  readonly plainHint?: ((isRequired: boolean) => string) | undefined;
}

/** Replaces the hint about a rejected value if its schema tells what to write instead. */
function withBestHint({ plainHint, ...found }: Draft, root: Schema, input: unknown): Problem {
  if (found.rule !== "config/type" && found.rule !== "config/value") return found;
  const value = valueAt(input, found.path);
  const hasOwnHint = found.rule === "config/type" && found.hint !== undefined;
  if (hasOwnHint && value !== null) return found;
  const hint = adviceFor(value, schemasAt(root, found.path), found.path) ?? found.hint ??
    plainHint?.(isRequired(root, found.path));
  return hint === undefined ? found : { ...found, hint };
}

type Issue = z.core.$ZodIssue;

function explain(issue: Issue, root: unknown, prefix: Path): Draft[] {
  const path = [...prefix, ...issue.path.map((part) => typeof part === "symbol" ? "" : part)];
  const value = valueAt(root, path);
  const name = subjectOf(path);
  switch (issue.code) {
    case "invalid_type": {
      const { hint } = (issue as { readonly params?: IssueDetail }).params ?? {};
      const found = wrongType(path, value, [issue.expected]);
      return [hint === undefined ? found : { ...found, hint }];
    }
    case "invalid_value":
      return [wrongEnumValue(path, value, issue.values.map(String))];
    case "invalid_union":
      return explainUnion(issue, root, path);
    case "invalid_key":
      return issue.issues.map((inner) =>
        problem("config/value", path, `key ${name} ${inner.message}`)
      );
    case "custom": {
      const { rule, hint, quotes } = (issue.params ?? {}) as IssueDetail;
      const message = rule === undefined ? `${name} ${issue.message}` : issue.message;
      return [{
        ...problem(rule ?? "config/value", path, message, hint),
        ...(quotes && { quotes }),
      }];
    }
    default:
      return [problem("config/value", path, `${name} ${issue.message}`)];
  }
}

/** Explains only the likeliest branch: one of the right type, with the fewest unknown or missing keys. */
function explainUnion(
  issue: z.core.$ZodIssueInvalidUnion,
  root: unknown,
  path: Path,
): Draft[] {
  const isType = (inner: Issue) =>
    inner.path.length === 0 && (inner.code === "invalid_type" || inner.code === "invalid_value");
  const isWrongKey = (inner: Issue) =>
    inner.code === "custom"
      ? inner.params?.rule === "config/unknown-key"
      : valueAt(root, [...path, ...inner.path as Path]) === undefined;
  const isTypo = (inner: Issue) => inner.code === "custom" && inner.params?.isTypo === true;
  const wrongKeys = (branch: readonly Issue[]) =>
    branch.filter(isWrongKey).reduce((sum, inner) => sum + (isTypo(inner) ? 0.5 : 1), 0);
  const [closest] = issue.errors.filter((branch) => !branch.some(isType))
    .sort((a, b) => wrongKeys(a) - wrongKeys(b));
  if (closest !== undefined) return closest.flatMap((inner) => explain(inner, root, path));
  const expected = issue.errors.flat().filter(isType).map((inner) =>
    inner.code === "invalid_type"
      ? inner.expected
      : inner.code === "invalid_value"
      ? inner.values.join()
      : ""
  );
  return [wrongType(path, valueAt(root, path), [...new Set(expected)])];
}

const QUOTE_HINT = "quote the value; otherwise YAML converts it (1.10 becomes 1.1)";

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: "a string",
  number: "a number",
  int: "an integer",
  boolean: "true or false",
  object: "a mapping",
  record: "a mapping",
  array: "a list",
};

function wrongType(path: Path, value: unknown, expected: readonly string[]): Draft {
  const name = subjectOf(path);
  const expectedNames = listAll(expected.map((type) => TYPE_NAMES[type] ?? type), "or");
  if (value === undefined) {
    return problem("config/missing", path.slice(0, -1), `${name} is required`);
  }
  const quotes = quotesOf(path, value);
  if (value === null) {
    const plainHint = (isRequired: boolean) => emptyHint(path, expectedNames, isRequired);
    return { ...problem("config/type", path, `${name} is empty`), quotes, plainHint };
  }
  // A header value may be a secret, even if it is a number.
  const isHeader = path.includes("headers");
  const shown = isHeader ? `a ${typeof value}` : describe(value);
  // If other types are accepted too, a boolean was probably not meant as a string.
  const quotable = typeof value === "number" ||
    (typeof value === "boolean" && expected.length === 1);
  const plainHint = expected.includes("string") && quotable ? () => QUOTE_HINT : undefined;
  const message = `${name} must be ${expectedNames}, not ${shown}`;
  return { ...problem("config/type", path, message), ...(!isHeader && { quotes }), plainHint };
}

function emptyHint(path: Path, expected: string, isRequired: boolean): string {
  if (path.length === 1 && path[0] === "services") return TRUNCATION_REMEDIES.services;
  if (typeof path.at(-1) !== "string") return `set it to ${expected}, or remove it`;
  return isRequired ? `set it to ${expected}` : `set it to ${expected}, or remove the key`;
}

function wrongEnumValue(path: Path, value: unknown, choices: readonly string[]): Draft {
  const name = subjectOf(path);
  if (value === undefined || value === null) return wrongType(path, value, [choices.join(", ")]);
  const allowed = `${choices.length > 1 ? "one of " : ""}${choices.join(", ")}`;
  const message = `${name} must be ${allowed}, not ${describe(value)}`;
  const hint = typeof value === "string" ? didYouMean(value, choices) : undefined;
  return { ...problem("config/value", path, message, hint), quotes: quotesOf(path, value) };
}

/** Names the value at `path`. An invalid root is a list item, because files are checked earlier. */
function subjectOf(path: Path): string {
  return path.length === 0 ? "the item" : nameOf(path);
}

function valueAt(root: unknown, path: Path): unknown {
  let value = root;
  for (const part of path) {
    if (Array.isArray(value) && typeof part === "number") value = value[part];
    else if (isMapping(value) && Object.hasOwn(value, part)) value = value[part];
    else return undefined;
  }
  return value;
}
