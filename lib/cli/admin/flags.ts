/** Flags shared by the commands that call the admin API. */
import { type Command, Option } from "commander";
import { refuseArgument, withConfig } from "../config_flags.ts";
import type { Exit } from "../exit.ts";
import { emptyFlagError } from "../flags.ts";
import { looksLikePath } from "../input/paths.ts";
import type { AdminOptions } from "./client.ts";
import { addAdminTlsOptions } from "./tls_flags.ts";

export const STORE: Option = new Option(
  "--store <dir>",
  "Store with the snapshots, and a receiver's site records and enrolment CA " +
    "(default: data/ next to the configuration)",
);

const ADMIN = new Option(
  "--admin <host:port>",
  "Admin API address; prefix with https:// for TLS (default: from --config, " +
    "else PINNACE_ADMIN, else 127.0.0.1:15014)",
);

const TOKEN_FILE = new Option(
  "--token-file <file>",
  "File with the admin token (default: the token in the store)",
);

/** Adds the flags that locate an instance and its credentials. */
export function addConnectionOptions(command: Command): Command {
  return addAdminTlsOptions(command.addOption(ADMIN).addOption(STORE).addOption(TOKEN_FILE));
}

/** Adds the connection flags and the action, which returns the exit code. */
export function adminCommand<Flags extends AdminOptions>(
  command: Command,
  action: (flags: Flags, names: string[]) => Promise<number>,
  exit: Exit,
): Command {
  return addConnectionOptions(withConfig(command)).allowExcessArguments()
    .action(async (...args: unknown[]) => {
      const excess = command.args.slice(command.registeredArguments.length);
      if (excess.length > 0) {
        refuseArgument(command, command.args.find(looksLikePath) ?? excess[0]!);
      }
      const flags = command.opts() as Flags;
      const empty = emptyFlagError(flags);
      if (empty !== undefined) return command.error(`error: ${empty}`);
      exit(await action(flags, (args.slice(0, -2) as (string | string[])[]).flat()));
    });
}
