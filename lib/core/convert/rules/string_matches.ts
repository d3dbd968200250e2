/** Validation of `StringMatch` values and regular expressions. */
import { utf8Length } from "../../../base/wire/utf8.ts";
import type { StringMatch } from "../../../base/wire/istio.ts";
import { goRegexError } from "./syntax/go_regex.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Report } from "./rule.ts";

/** Istio's limit on the regular expressions it passes to Envoy, in bytes. */
const MAX_REGEX_BYTES = 1024;

/** Reports a regular expression that is too long or is not valid RE2. */
export function checkRegex(path: Path, text: string, report: Report): void {
  if (utf8Length(text) > MAX_REGEX_BYTES) {
    return report({ path, message: `regular expression exceeds ${MAX_REGEX_BYTES} bytes` });
  }
  const error = goRegexError(text);
  if (error === undefined) return;
  const hint = "use RE2 syntax, which has no lookahead or backreferences";
  report({ path, message: `invalid regular expression: ${error}`, hint });
}

/** Reports an empty or invalid `regex`. Other match types are not checked. */
export function checkRegexMatch(path: Path, match: StringMatch | undefined, report: Report): void {
  if (match?.regex === undefined) return;
  const at = [...path, "regex"];
  if (match.regex === "") report({ path: at, message: "regular expression must not be empty" });
  else checkRegex(at, match.regex, report);
}

/** Reports an empty `prefix`, or an empty or invalid `regex`. */
export function checkStringMatch(path: Path, match: StringMatch | undefined, report: Report): void {
  if (match?.prefix === "") {
    report({
      path: [...path, "prefix"],
      message: "prefix must not be empty",
      hint: "use an empty match ({}) to match any value",
    });
  }
  checkRegexMatch(path, match, report);
}
