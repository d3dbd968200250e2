/**
 * Extracts suggested commands from messages and runs them as a shell would.
 *
 * @module
 */
import { assert } from "@std/assert";
import { type CommandResult, pinnace } from "../command.ts";

/** Returns the command in backquotes, or the one that ends or fills a line. */
export function commandIn(text: string): string {
  const [, quoted, last] = /`(pinnace [^`]*)`|(?:run: |^ +)(pinnace .*)$/m.exec(text) ?? [];
  assert(quoted ?? last, `no command in: ${text}`);
  return (quoted ?? last)!;
}

/** Undoes the wrapping of messages, so that a pattern need not know where their lines end. */
export function unwrapped(text: string): string {
  return text.replace(/(?<!^ +pinnace .*)\n +/gm, " ");
}

/** Returns the arguments that `sh` passes to `pinnace` for this command line. */
export async function argumentsOf(command: string): Promise<string[]> {
  const args = ["-c", `pinnace() { printf '%s\\0' "$@"; }; ${command}`];
  const { stdout, stderr } = await new Deno.Command("sh", { args }).output();
  assert(stderr.length === 0, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout).split("\0").slice(0, -1);
}

/** Runs the command that `text` suggests. */
export async function paste(text: string): Promise<CommandResult> {
  return await pinnace(...await argumentsOf(commandIn(text)));
}
