/** `pinnace sources`: lists and forgets the sources of a running Pinnace. */
import type { Status } from "../../admin/status.ts";
import { postAction, runAdminCommand } from "../admin/command.ts";
import { type AdminOptions, requestAdmin } from "../admin/client.ts";
import { sourceLines } from "../status/table.ts";
import { print, safeJson } from "../output/terminal.ts";

/** Prints every source and returns the exit code. Names are not shortened to fit the terminal. */
export function list(flags: AdminOptions & { readonly format?: string }): Promise<number> {
  return runAdminCommand(flags, async (located) => {
    const listing = await requestAdmin(located, "/api/v1/sources") as Pick<Status, "sources">;
    const lines = flags.format === "json"
      ? [safeJson(listing, 2)]
      : sourceLines(listing, { now: Date.now(), colours: false, verbose: false });
    await print(`${lines.join("\n")}\n`, Deno.stdout);
  });
}

/** Removes a disconnected source with its resources and returns the exit code. */
export function forget(flags: AdminOptions, name: string): Promise<number> {
  return postAction(flags, `sources/${encodeURIComponent(name)}/forget`);
}
