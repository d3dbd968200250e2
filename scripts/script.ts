/**
 * The folders and helpers that the build scripts share.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { errorMessage } from "../lib/base/util/error_message.ts";

export const ROOT = fileURLToPath(new URL("../", import.meta.url));
export const DIST = join(ROOT, "dist");

/** Writes a line to standard error. */
export function print(text: string): void {
  Deno.stderr.writeSync(new TextEncoder().encode(`${text.trimEnd()}\n`));
}

/** Runs a script's `main`. If it throws, prints the message and exits with 1. */
export async function runScript(main: () => Promise<void>): Promise<void> {
  try {
    await main();
  } catch (error) {
    print(`error: ${errorMessage(error)}`);
    Deno.exit(1);
  }
}
