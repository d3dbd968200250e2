/** Output and error handling shared by the commands that call the admin API. */
import { shellWord } from "../../../base/util/shell.ts";
import { AdminError, type AdminOptions, requestAdmin } from "./client.ts";
import { findMismatch } from "./identity.ts";
import { locate, type Located } from "./locate.ts";
import { SideError } from "../diff/side.ts";
import { EXIT } from "../exit.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { errorText, print } from "../output/terminal.ts";

/** Posts an action and prints `done`, or else the response's message. Returns the exit code. */
export function postAction(flags: AdminOptions, path: string, done?: string): Promise<number> {
  return reportingErrors(async () => {
    const located = locate(flags);
    const mismatch = located.origin === "--config" ? await findMismatch(located) : undefined;
    if (mismatch !== undefined) {
      throw new AdminError(
        `${escapeControls(mismatch)}; nothing was done. To act on that instance, ` +
          `add --admin ${shellWord(located.admin)}`,
      );
    }
    const response = await requestAdmin(located, `/api/v1/${path}`, { method: "POST" });
    await print(
      `${escapeControls(done ?? (response as { message: string }).message)}\n`,
      Deno.stdout,
    );
  });
}

/**
 * Runs a command that only reads, with a warning if another instance answers. Returns the exit code.
 * A command that `waits` for the instance also runs if that does not answer yet.
 */
export function runAdminCommand(
  flags: AdminOptions,
  command: (located: Located) => Promise<void>,
  { waits = false }: { readonly waits?: boolean } = {},
): Promise<number> {
  return reportingErrors(async () => {
    const located = locate(flags);
    const mismatch = await findMismatch(located).catch((error) => {
      if (waits && error instanceof AdminError && error.status === "none") return undefined;
      throw error;
    });
    if (mismatch !== undefined) await print(`warning: ${escapeControls(mismatch)}\n`, Deno.stderr);
    await command(located);
  });
}

async function reportingErrors(command: () => Promise<void>): Promise<number> {
  try {
    await command();
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminError || error instanceof SideError)) throw error;
    await print(errorText(error), Deno.stderr);
    return EXIT.failure;
  }
}
