/**
 * Runs the Go programs in this directory.
 *
 * @module
 */
import { binary } from "../lib/binaries.ts";

/** The peers that have the current types and the types of MCP. */
export const CURRENT_PROTOS = "protos-current";
export const LEGACY_PROTOS = "protos-legacy";

export class GoProgram {
  constructor(readonly peer: string) {}

  /**
   * Runs the program and returns its standard output. Throws with its standard error on failure.
   */
  async run(args: readonly string[], input = ""): Promise<string> {
    const child = new Deno.Command(binary(this.peer), {
      args: [...args],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const writing = new Response(input).body?.pipeTo(child.stdin) ?? child.stdin.close();
    const [{ success, stdout, stderr }] = await Promise.all([child.output(), writing]);
    const decoder = new TextDecoder();
    if (!success) throw new Error(`${args[0]} failed: ${decoder.decode(stderr)}`);
    return decoder.decode(stdout);
  }
}
