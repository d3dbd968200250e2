/**
 * The README's eight commands. `tests/docs_test.ts` checks that the guide has the same.
 *
 * @module
 */
import { assert } from "@std/assert";
import { ROOT } from "../../source_files.ts";

export const REGISTRY = "images.test";

const README = Deno.readTextFileSync(`${ROOT}/README.md`)
  .split("\n## Connect sites to a cluster\n")[1]!;

/** Returns the first line of a text that starts with these words, without its comment. */
export function commandIn(text: string, start: string): string {
  const line = text.split("\n").map((one) => one.trim()).find((one) => one.startsWith(start));
  assert(line !== undefined, `found no command "${start}" in:\n${text}`);
  return line.replace(/ +#.*/, "");
}

export function documented(start: string): string {
  return commandIn(README, start).replace("REGISTRY", REGISTRY);
}
