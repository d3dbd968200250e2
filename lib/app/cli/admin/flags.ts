/** Flags shared by the commands that call the admin API. */
import { type Command, Option } from "commander";
import { refuseArgument, withConfig } from "../config_flags.ts";
import type { Exit } from "../exit.ts";
import { emptyFlagError } from "../flags.ts";
import { looksLikePath } from "../input/paths.ts";
import { fallbackAddress } from "./address.ts";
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

/** The names of the options of {@link addConnectionOptions}. */
export const CONNECTION_FLAGS = [
  "admin",
  "store",
  "tokenFile",
  "ca",
  "cert",
  "key",
  "serverName",
] as const;

/** The options that name an instance or its credentials. */
export const ADMIN_FLAGS: readonly string[] = ["config", ...CONNECTION_FLAGS];

/**
 * Adds the connection flags and the action, which returns the exit code. `findsInstance` is set if
 * the action has its own search for an instance that nothing names.
 */
export function adminCommand<Flags extends AdminOptions>(
  command: Command,
  action: (flags: Flags, names: string[]) => Promise<number>,
  exit: Exit,
  { findsInstance = false }: { readonly findsInstance?: boolean } = {},
): Command {
  return addConnectionOptions(withConfig(command)).allowExcessArguments()
    .action(async (...args: unknown[]) => {
      const excess = command.args.slice(command.registeredArguments.length);
      if (excess.length > 0) {
        refuseArgument(command, command.args.find(looksLikePath) ?? excess[0]!);
      }
      const empty = emptyFlagError(command.opts());
      if (empty !== undefined) return command.error(`error: ${empty}`);
      const isNamed = fallbackAddress().origin !== "default" ||
        ADMIN_FLAGS.some((flag) => command.getOptionValue(flag) !== undefined);
      if (!isNamed && !findsInstance) {
        await (await import("./folder_instance.ts")).selectFolderInstance(command);
      }
      exit(
        await action(command.opts() as Flags, (args.slice(0, -2) as (string | string[])[]).flat()),
      );
    });
}
