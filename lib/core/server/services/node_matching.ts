/**
 * Compiles the `envoy.type.matcher.v3` node matchers that select clients in a status request.
 * Regular expressions use RE2, so matching time is linear in the input length.
 */
import { RE2JS } from "re2js";
import { errorMessage } from "../../../base/util/error_message.ts";
import { parseRe2 } from "../../../base/model/re2_syntax.ts";
import type {
  NodeMatcher,
  StringMatcher,
  Struct,
  StructMatcher,
  Value,
  ValueMatcher,
} from "../../../base/wire/messages.ts";
import type { BriefNode } from "../session/brief_node.ts";

export type NodePredicate = (node: BriefNode) => boolean;

/** Thrown for an invalid or unsupported matcher. The message gives its path and the cause. */
export class NodeMatcherError extends Error {
  override readonly name = "NodeMatcherError";
}

/** Maximum node matchers per request. */
const MAX_MATCHERS = 100;

/** Maximum length of a regular expression, in characters. */
const MAX_REGEX_LENGTH = 1000;

/** Maximum program size in approximate RE2 instructions, per expression and per request. */
const MAX_REGEX_SIZE = 1000;
const MAX_TOTAL_REGEX_SIZE = 4000;

/** The RE2 instructions that remain for a request's expressions. */
interface Budget {
  left: number;
}

type Predicate<T> = (value: T) => boolean;

/**
 * Compiles matchers into a predicate that passes if any of them matches, or if the list is empty.
 * It sees only the strings and metadata that {@link BriefNode} keeps. Throws
 * {@link NodeMatcherError}.
 */
export function compileNodeMatchers(matchers: readonly NodeMatcher[]): NodePredicate {
  if (matchers.length > MAX_MATCHERS) {
    throw new NodeMatcherError(
      `too many node_matchers: ${matchers.length}; the limit is ${MAX_MATCHERS}`,
    );
  }
  const budget = { left: MAX_TOTAL_REGEX_SIZE };
  const tests = matchers.map((matcher, at) =>
    compileNodeMatcher(matcher, `node_matchers[${at}]`, budget)
  );
  return (node) => tests.length === 0 || tests.some((test) => test(node));
}

function compileNodeMatcher(
  { nodeId, nodeMetadatas }: NodeMatcher,
  fieldPath: string,
  budget: Budget,
): NodePredicate {
  const id = nodeId === undefined
    ? () => true
    : compileStringMatcher(nodeId, `${fieldPath}.node_id`, budget);
  const metadatas = nodeMetadatas.map((one, at) =>
    compileStructMatcher(one, `${fieldPath}.node_metadatas[${at}]`, budget)
  );
  return (node) => id(node.id) && metadatas.every((test) => test(node.metadata));
}

function compileStructMatcher(
  { path, value }: StructMatcher,
  fieldPath: string,
  budget: Budget,
): Predicate<Struct | undefined> {
  const keys = path.map(({ key }, at) => {
    if (key === undefined) throw new NodeMatcherError(`${fieldPath}.path[${at}] has no key`);
    return key;
  });
  if (keys.length === 0) throw new NodeMatcherError(`${fieldPath} has no path`);
  if (value === undefined) throw new NodeMatcherError(`${fieldPath} has no value`);
  const test = compileValueMatcher(value, `${fieldPath}.value`, budget);
  return (struct) => test(valueAt(struct, keys));
}

function valueAt(struct: Struct | undefined, path: readonly string[]): Value | undefined {
  let value: Value | undefined;
  let parent = struct;
  for (const key of path) {
    const fields = parent?.fields ?? {};
    value = Object.hasOwn(fields, key) ? fields[key] : undefined;
    parent = value?.structValue;
  }
  return value;
}

/** Compiles a value matcher. As in Envoy, a missing value never matches. */
function compileValueMatcher(
  matcher: ValueMatcher,
  fieldPath: string,
  budget: Budget,
): Predicate<Value | undefined> {
  const { doubleMatch, stringMatch, boolMatch, presentMatch, listMatch, orMatch } = matcher;
  if (stringMatch !== undefined) {
    const test = compileStringMatcher(stringMatch, `${fieldPath}.string_match`, budget);
    return (value) => value?.stringValue !== undefined && test(value.stringValue);
  }
  if (boolMatch !== undefined) return (value) => value?.boolValue === boolMatch;
  if (presentMatch !== undefined) return (value) => presentMatch && value !== undefined;
  if (matcher.nullMatch !== undefined) return (value) => value?.nullValue !== undefined;
  if (doubleMatch !== undefined) {
    const { range, exact } = doubleMatch;
    return ({ numberValue: n } = {}) =>
      n !== undefined && (range === undefined ? n === exact : n >= range.start && n < range.end);
  }
  if (listMatch?.oneOf !== undefined) {
    const test = compileValueMatcher(listMatch.oneOf, `${fieldPath}.list_match.one_of`, budget);
    return (value) => value?.listValue?.values.some(test) === true;
  }
  if (orMatch !== undefined) {
    const tests = orMatch.valueMatchers.map((one, at) =>
      compileValueMatcher(one, `${fieldPath}.or_match.value_matchers[${at}]`, budget)
    );
    return (value) => tests.some((test) => test(value));
  }
  throw new NodeMatcherError(`${fieldPath} has no supported match pattern`);
}

function compileStringMatcher(
  matcher: StringMatcher,
  fieldPath: string,
  budget: Budget,
): Predicate<string> {
  const { exact, prefix, suffix, contains, safeRegex, ignoreCase } = matcher;
  if (safeRegex !== undefined) {
    return compileRegex(safeRegex.regex, `${fieldPath}.safe_regex`, budget);
  }
  const fold = (text: string) => ignoreCase ? text.toLowerCase() : text;
  const test = (pattern: string, matches: (text: string, pattern: string) => boolean) => {
    const folded = fold(pattern);
    return (text: string) => matches(fold(text), folded);
  };
  if (exact !== undefined) return test(exact, (text, pattern) => text === pattern);
  if (prefix !== undefined) return test(prefix, (text, pattern) => text.startsWith(pattern));
  if (suffix !== undefined) return test(suffix, (text, pattern) => text.endsWith(pattern));
  if (contains !== undefined) return test(contains, (text, pattern) => text.includes(pattern));
  throw new NodeMatcherError(`${fieldPath} has no supported match pattern`);
}

function compileRegex(regex: string, fieldPath: string, budget: Budget): Predicate<string> {
  if (regex.length > MAX_REGEX_LENGTH) {
    throw new NodeMatcherError(`${fieldPath} is longer than ${MAX_REGEX_LENGTH} characters`);
  }
  // Check the size first, because compiling repetitions costs time and memory.
  const size = parseRe2(regex)?.size;
  if (size === undefined) {
    throw new NodeMatcherError(
      `${fieldPath} is not a valid regular expression in portable RE2 syntax`,
    );
  }
  if (size > MAX_REGEX_SIZE) {
    throw new NodeMatcherError(
      `${fieldPath} is too large: the limit is ${MAX_REGEX_SIZE} instructions`,
    );
  }
  budget.left -= size;
  if (budget.left < 0) {
    throw new NodeMatcherError(
      `${fieldPath}: the expressions exceed the combined limit of ${MAX_TOTAL_REGEX_SIZE} instructions`,
    );
  }
  try {
    const compiled = RE2JS.compile(regex);
    return (text) => compiled.matches(text);
  } catch (error) {
    const reason = errorMessage(error);
    throw new NodeMatcherError(`${fieldPath}: ${reason}`);
  }
}
