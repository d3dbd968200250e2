/** Validates regular expressions for Envoy and gRPC clients, which use RE2. */
import { RE2JS } from "re2js";
import { parseRe2 } from "../../model/re2_syntax.ts";

/**
 * The largest RE2 program served to gRPC clients, in instructions. All expressions in a grpc-js
 * process share 16 MiB, and one of this size takes about half a megabyte.
 */
const MAX_GRPC_PROGRAM_SIZE = 2000;

/** Envoy's default limit on RE2 program size (`re2.max_program_size.error_level`). */
const MAX_ENVOY_PROGRAM_SIZE = 100;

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
 * Returns the expression for an Envoy with default settings, or undefined if Envoy would reject or
 * misread it. Envoy's RE2 matches bytes rather than non-ASCII characters, and limits program size.
 */
export function envoyPattern(text: string): string | undefined {
  return validPattern(text, MAX_ENVOY_PROGRAM_SIZE, "bytes");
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
  const read = parseRe2(text);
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
