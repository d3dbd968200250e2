/** Builds regex matchers that an Envoy with default settings accepts. */
import { parseRe2 } from "../../../base/model/re2_syntax.ts";
import type {
  Partially,
  RegexMatcher,
  RouteMatch,
  StringMatcher,
} from "../../../base/wire/messages.ts";

/** Envoy's default limit on RE2 program size (`re2.max_program_size.error_level`). */
const DEFAULT_PROGRAM_SIZE = 100;

/**
 * Replaces Envoy's limit for one matcher. `envoyPattern` has already bounded the size, so this is
 * high enough that an estimate that is too low cannot make Envoy reject a port's routes.
 */
const RAISED_LIMIT = { maxProgramSize: { value: 1_000_000 } };

/**
 * Returns the matcher for an expression from `envoyPattern`. The limit is raised only where needed,
 * because Envoy logs a deprecation warning for the field.
 */
export function regexMatcher(regex: string): RegexMatcher {
  const fits = parseRe2(regex)!.size <= DEFAULT_PROGRAM_SIZE;
  return fits ? { regex } : { regex, googleRe2: RAISED_LIMIT };
}

/** Applies {@link regexMatcher} to every expression of a route match. */
export function withRegexLimits(match: Partially<RouteMatch>): Partially<RouteMatch> {
  return {
    ...withLimit(match),
    headers: match.headers?.map(conditionWithLimit),
    queryParameters: match.queryParameters?.map(conditionWithLimit),
  };
}

function conditionWithLimit<T extends { stringMatch?: Partially<StringMatcher> | undefined }>(
  condition: T,
): T {
  return { ...condition, stringMatch: condition.stringMatch && withLimit(condition.stringMatch) };
}

function withLimit<T extends { safeRegex?: Partially<RegexMatcher> | undefined }>(matcher: T): T {
  const regex = matcher.safeRegex?.regex;
  return regex === undefined ? matcher : { ...matcher, safeRegex: regexMatcher(regex) };
}
