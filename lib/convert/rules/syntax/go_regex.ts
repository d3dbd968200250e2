/**
 * Regular expressions as Go takes them.
 *
 * @module
 */
import { RE2JS } from "re2js";
import { errorMessage } from "../../../base/error_message.ts";
import { readRe2 } from "../../../model/re2_syntax.ts";

/** What is wrong with an expression, in the words of RE2; undefined where Go compiles it. */
export function goRegexError(text: string): string | undefined {
  try {
    // Where the expression can be read, compiling it costs what its length does, whatever it repeats.
    RE2JS.compile(readRe2(text)?.bare ?? text);
    return undefined;
  } catch (error) {
    const said = errorMessage(error);
    return said.replace(/^error parsing regexp: /, "");
  }
}
