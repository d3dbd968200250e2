/**
 * Output and error handling shared by the commands that call the admin API.
 *
 * @module
 */
import { AdminError, type AdminOptions, askAdmin } from "./client.ts";
import { SideError } from "../diff/side.ts";
import { EXIT } from "../exit.ts";
import { print } from "../read_config.ts";
import { visible } from "../output/terminal.ts";

/** Posts an action and prints `done`, or else the response's message. Returns the exit code. */
export function act(flags: AdminOptions, path: string, done?: string): Promise<number> {
  return asking(async () => {
    const answer = await askAdmin(flags, `/api/v1/${path}`, { method: "POST" });
    await print(`${visible(done ?? (answer as { message: string }).message)}\n`, Deno.stdout);
  });
}

/** Runs a command, prints an admin API error if it throws one, and returns the exit code. */
export async function asking(ask: () => Promise<void>): Promise<number> {
  try {
    await ask();
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminError || error instanceof SideError)) throw error;
    const lines = error.message.split("\n").map(visible);
    await print(`error: ${lines.join("\n")}\n`, Deno.stderr);
    return EXIT.failure;
  }
}
