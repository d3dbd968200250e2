/** Validates regular expressions for Envoy and gRPC clients, which use RE2. */
import { RE2JS } from "re2js";
import { parseRe2 } from "../../../base/model/re2_syntax.ts";
import { CLASS, unquoted } from "../../../base/model/re2_quoting.ts";
import { MAX_ENVOY_PROGRAM_SIZE } from "../../convert/envoy_limits/values.ts";

/**
 * The largest RE2 program served to gRPC clients, in instructions. All expressions in a grpc-js
 * process share 16 MiB, and one of this size takes about half a megabyte.
 */
const MAX_GRPC_PROGRAM_SIZE = 2000;

/** The largest program evaluated here. Only HTTP methods are matched, so it can be low. */
const MAX_EVALUATED_PROGRAM_SIZE = 1000;

/**
 * Returns the expression in RE2 syntax that every gRPC library accepts, or undefined if it is
 * invalid or too large. An expression that fails to compile breaks more than its route: grpc-go and
 * grpc-java reject the whole RouteConfiguration, and grpc-js throws in the application.
 */
export function re2Pattern(text: string): string | undefined {
  const plain = validPattern(text, MAX_GRPC_PROGRAM_SIZE);
  // grpc-js-xds wraps the expression in `^` and `$` without grouping it.
  return plain?.includes("|") ? `(?:${plain})` : plain;
}

/**
 * Returns the expression for Envoy, or undefined if Envoy would reject it. Envoy's RE2 matches bytes
 * rather than non-ASCII characters.
 */
export function envoyPattern(text: string): string | undefined {
  return validPattern(text, MAX_ENVOY_PROGRAM_SIZE, "bytes");
}

/**
 * Returns an expression that every client accepts and that matches at least what `text` matches.
 * Each top-level term that some client rejects is replaced by `.*`.
 */
export function widerPattern(text: string): string {
  let room = MAX_GRPC_PROGRAM_SIZE / 2;
  let wider = "";
  let open = false;
  for (const term of termsOf(unquoted(text))) {
    const read = parseRe2(term);
    const size = read === undefined || read.needsUtf8 ? Infinity : read.size - EMPTY_SIZE;
    // Flags, and a repetition that follows them, affect other terms too.
    if (read === undefined && /^\(\?[\w-]*\)/.test(term)) return ANYTHING;
    // A bar is never replaced, because each alternative may start differently.
    const kept = term === "|" || size <= room;
    if (kept) room -= size;
    if (kept || !open) wider += kept ? term : ANYTHING;
    open = !kept;
  }
  return validPattern(wider, MAX_GRPC_PROGRAM_SIZE, "bytes") ?? ANYTHING;
}

const ANYTHING = ".*";
const EMPTY_SIZE = parseRe2("")!.size;

const ESCAPE = String.raw`\\(?:[pPx]\{[^}]*\}|[pP].|x..|\d+|.)`;
/** An escape, a bracketed class, a repetition count or a single character. */
const TOKEN = new RegExp(String.raw`${ESCAPE}|${CLASS}|\{\d+,?\d*\}|.`, "gsu");

/** Splits an expression into its top-level bars and atoms, each atom with its repetitions. */
function termsOf(text: string): string[] {
  const terms: string[] = [];
  let depth = 0;
  for (const [token] of text.matchAll(TOKEN)) {
    const repeats = /^(?:[*+?]|\{.+)$/.test(token) && (terms.at(-1) ?? "|") !== "|";
    terms.push(depth > 0 || repeats ? terms.pop() + token : token);
    if (token === "(") depth++;
    else if (token === ")" && depth > 0) depth--;
  }
  return terms;
}

/**
 * Whether the whole string matches a pattern from {@link re2Pattern}. A pattern that is too large
 * to evaluate matches nothing.
 */
export function matchesRe2(text: string, pattern: string): boolean {
  const plain = validPattern(pattern, MAX_EVALUATED_PROGRAM_SIZE);
  return plain !== undefined && RE2JS.compile(plain).matches(text);
}

/**
 * Returns the expression without group names, or undefined if it is invalid or exceeds the limits.
 * Time and memory use do not depend on its repetition counts.
 */
function validPattern(text: string, maxSize: number, encoding?: "bytes"): string | undefined {
  const read = parseRe2(unquoted(text));
  if (read === undefined || read.size > maxSize || (encoding === "bytes" && read.needsUtf8)) {
    return undefined;
  }
  try {
    RE2JS.compile(read.bare);
  } catch {
    return undefined;
  }
  return read.text;
}
