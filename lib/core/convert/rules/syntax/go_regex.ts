/** Validates regular expressions against Go's RE2 syntax. */
import { RE2JS } from "re2js";
import { errorMessage } from "../../../../base/util/error_message.ts";
import { parseRe2 } from "../../../../base/model/re2_syntax.ts";

/** Returns RE2's error message for an expression, or undefined if Go would compile it. */
export function goRegexError(text: string): string | undefined {
  try {
    // Compile the bare form if possible, so that the cost depends on length, not on repeat counts.
    RE2JS.compile(parseRe2(text)?.bare ?? text);
    return undefined;
  } catch (error) {
    const message = errorMessage(error);
    return message.replace(/^error parsing regexp: /, "");
  }
}
