/** Output and error handling shared by the commands that call the admin API. */
import { AdminError, type AdminOptions, requestAdmin } from "./client.ts";
import { SideError } from "../diff/side.ts";
import { EXIT } from "../exit.ts";
import { errorText, escapeControls, print } from "../output/terminal.ts";

/** Posts an action and prints `done`, or else the response's message. Returns the exit code. */
export function postAction(flags: AdminOptions, path: string, done?: string): Promise<number> {
  return runAdminCommand(async () => {
    const response = await requestAdmin(flags, `/api/v1/${path}`, { method: "POST" });
    await print(
      `${escapeControls(done ?? (response as { message: string }).message)}\n`,
      Deno.stdout,
    );
  });
}

/** Runs a command, prints an admin API error if it throws one, and returns the exit code. */
export async function runAdminCommand(command: () => Promise<void>): Promise<number> {
  try {
    await command();
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminError || error instanceof SideError)) throw error;
    await print(errorText(error), Deno.stderr);
    return EXIT.failure;
  }
}
