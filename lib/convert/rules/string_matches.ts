/**
 * How texts of requests are matched.
 *
 * @module
 */
import type { StringMatch } from "../../wire/istio.ts";
import { goRegexError } from "./syntax/go_regex.ts";
import type { Path, Report } from "./rule.ts";

/** Longest expression that Istio gives to Envoy. Bytes. */
const LONGEST = 1024;

/** Reports an expression that is too long, or that RE2 cannot read. */
export function checkExpression(path: Path, text: string, report: Report): void {
  if (new TextEncoder().encode(text).length > LONGEST) {
    return report({ path, message: `an expression has ${LONGEST} bytes at most` });
  }
  const wrong = goRegexError(text);
  if (wrong === undefined) return;
  const hint = "expressions are RE2's: no look-ahead, no back references";
  report({ path, message: `the expression cannot be read: ${wrong}`, hint });
}

/** Reports an expression that is empty or cannot be read; other forms of a match are right. */
export function checkRegexMatch(path: Path, match: StringMatch | undefined, report: Report): void {
  if (match?.regex === undefined) return;
  const at = [...path, "regex"];
  if (match.regex === "") report({ path: at, message: "an expression must not be empty" });
  else checkExpression(at, match.regex, report);
}

/** Reports a match by an empty prefix, or by an expression that is not right. */
export function checkTextMatch(path: Path, match: StringMatch | undefined, report: Report): void {
  if (match?.prefix === "") {
    report({
      path: [...path, "prefix"],
      message: "a prefix must not be empty",
      hint: "an empty match ({}) takes any text",
    });
  }
  checkRegexMatch(path, match, report);
}
