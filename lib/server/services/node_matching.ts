/**
 * Compiles the `envoy.type.matcher.v3` node matchers that select clients in a status request.
 * Regular expressions use RE2, so matching time is linear in the input length.
 *
 * @module
 */
import { RE2JS } from "re2js";
import { errorMessage } from "../../base/error_message.ts";
import { readRe2 } from "../../model/re2_syntax.ts";
import type {
  NodeMatcher,
  StringMatcher,
  Struct,
  StructMatcher,
  Value,
  ValueMatcher,
} from "../../wire/messages.ts";
import type { BriefNode } from "../session/brief_node.ts";

export type NodeTest = (node: BriefNode) => boolean;

/** Thrown for an invalid or unsupported matcher. The message gives its path and the cause. */
export class NodeMatcherError extends Error {
  override readonly name = "NodeMatcherError";
}

/** Maximum node matchers per request. */
const MOST_MATCHERS = 100;

/** Maximum length of a regular expression, in characters. */
const LONGEST_REGEX = 1000;

/** Maximum program size in approximate RE2 instructions, per expression and per request. */
const LARGEST_REGEX = 1000;
const LARGEST_TOGETHER = 4000;

/** The RE2 instructions that remain for a request's expressions. */
interface Budget {
  left: number;
}

type Test<T> = (value: T) => boolean;

/**
 * Compiles matchers into a predicate that passes if any of them matches, or if the list is empty.
 * It sees only the strings and metadata that {@link BriefNode} keeps. Throws
 * {@link NodeMatcherError}.
 */
export function nodeTest(matchers: readonly NodeMatcher[]): NodeTest {
  if (matchers.length > MOST_MATCHERS) {
    throw new NodeMatcherError(
      `too many node_matchers: ${matchers.length}; the limit is ${MOST_MATCHERS}`,
    );
  }
  const budget = { left: LARGEST_TOGETHER };
  const tests = matchers.map((matcher, at) => oneNodeTest(matcher, `node_matchers[${at}]`, budget));
  return (node) => tests.length === 0 || tests.some((test) => test(node));
}

function oneNodeTest(
  { nodeId, nodeMetadatas }: NodeMatcher,
  where: string,
  budget: Budget,
): NodeTest {
  const id = nodeId === undefined ? () => true : textTest(nodeId, `${where}.node_id`, budget);
  const metadatas = nodeMetadatas.map((one, at) =>
    structTest(one, `${where}.node_metadatas[${at}]`, budget)
  );
  return (node) => id(node.id) && metadatas.every((test) => test(node.metadata));
}

function structTest(
  { path, value }: StructMatcher,
  where: string,
  budget: Budget,
): Test<Struct | undefined> {
  const keys = path.map(({ key }, at) => {
    if (key === undefined) throw new NodeMatcherError(`${where}.path[${at}] has no key`);
    return key;
  });
  if (keys.length === 0) throw new NodeMatcherError(`${where} has no path`);
  if (value === undefined) throw new NodeMatcherError(`${where} has no value`);
  const test = valueTest(value, `${where}.value`, budget);
  return (struct) => test(valueAt(struct, keys));
}

function valueAt(struct: Struct | undefined, path: readonly string[]): Value | undefined {
  let value: Value | undefined;
  let within = struct;
  for (const key of path) {
    const fields = within?.fields ?? {};
    value = Object.hasOwn(fields, key) ? fields[key] : undefined;
    within = value?.structValue;
  }
  return value;
}

/** Compiles a value matcher. As in Envoy, a missing value never matches. */
function valueTest(matcher: ValueMatcher, where: string, budget: Budget): Test<Value | undefined> {
  const { doubleMatch, stringMatch, boolMatch, presentMatch, listMatch, orMatch } = matcher;
  if (stringMatch !== undefined) {
    const test = textTest(stringMatch, `${where}.string_match`, budget);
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
    const test = valueTest(listMatch.oneOf, `${where}.list_match.one_of`, budget);
    return (value) => value?.listValue?.values.some(test) === true;
  }
  if (orMatch !== undefined) {
    const tests = orMatch.valueMatchers.map((one, at) =>
      valueTest(one, `${where}.or_match.value_matchers[${at}]`, budget)
    );
    return (value) => tests.some((test) => test(value));
  }
  throw new NodeMatcherError(`${where} has no supported match pattern`);
}

function textTest(matcher: StringMatcher, where: string, budget: Budget): Test<string> {
  const { exact, prefix, suffix, contains, safeRegex, ignoreCase } = matcher;
  if (safeRegex !== undefined) return regexTest(safeRegex.regex, `${where}.safe_regex`, budget);
  const fold = (text: string) => ignoreCase ? text.toLowerCase() : text;
  const test = (pattern: string, fits: (text: string, pattern: string) => boolean) => {
    const folded = fold(pattern);
    return (text: string) => fits(fold(text), folded);
  };
  if (exact !== undefined) return test(exact, (text, pattern) => text === pattern);
  if (prefix !== undefined) return test(prefix, (text, pattern) => text.startsWith(pattern));
  if (suffix !== undefined) return test(suffix, (text, pattern) => text.endsWith(pattern));
  if (contains !== undefined) return test(contains, (text, pattern) => text.includes(pattern));
  throw new NodeMatcherError(`${where} has no supported match pattern`);
}

function regexTest(regex: string, where: string, budget: Budget): Test<string> {
  if (regex.length > LONGEST_REGEX) {
    throw new NodeMatcherError(`${where} is longer than ${LONGEST_REGEX} characters`);
  }
  // Check the size first, because compiling repetitions costs time and memory.
  const size = readRe2(regex)?.size;
  if (size === undefined) {
    throw new NodeMatcherError(`${where} is not a valid regular expression in portable RE2 syntax`);
  }
  if (size > LARGEST_REGEX) {
    throw new NodeMatcherError(`${where} is too large: the limit is ${LARGEST_REGEX} instructions`);
  }
  budget.left -= size;
  if (budget.left < 0) {
    throw new NodeMatcherError(
      `${where}: the expressions exceed the combined limit of ${LARGEST_TOGETHER} instructions`,
    );
  }
  try {
    const compiled = RE2JS.compile(regex);
    return (text) => compiled.matches(text);
  } catch (error) {
    const why = errorMessage(error);
    throw new NodeMatcherError(`${where}: ${why}`);
  }
}
