/**
 * Copies V8's flags from `packaging/runtime_flags.js` to the commands that run the source.
 *
 * Usage: deno task flags
 *
 * @module
 */
import { V8_FLAGS } from "../packaging/runtime_flags.js";
import { type Copies, updatesOf, writeUpdates } from "./copies.ts";
import { runScript } from "./script.ts";

const COPIES: Copies = {
  "deno.json": /(?<="deno run )--v8-flags=\S+/g,
  "docs/reference/installation.md": /(?<=^ +)--v8-flags=\S+/gm,
};

/** Returns the new text of each file that has other flags. */
export function flagUpdates(flags: string): Map<string, string> {
  return updatesOf(COPIES, flags);
}

if (import.meta.main) await runScript(() => writeUpdates(flagUpdates(V8_FLAGS)));
