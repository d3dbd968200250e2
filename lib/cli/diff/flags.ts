/** Command-line flags of `pinnace diff`. */
import type { Command } from "commander";
import { addAdminTlsOptions, type AdminTlsFlags } from "../admin/tls_flags.ts";
import { formatOption } from "../flags.ts";

export interface DiffFlags extends AdminTlsFlags {
  readonly admin?: string;
  readonly store?: string;
  readonly tokenFile?: string;
  readonly format?: "text" | "json";
}

/** Adds the arguments and flags of `pinnace diff` to a command. */
export function addDiffOptions(command: Command): Command {
  return addAdminTlsOptions(command)
    .argument(
      "<old>",
      "Configuration, snapshot file, store, or running instance (http://host:port)",
    )
    .argument("[new]", "Configuration, snapshot file, store or instance to compare with")
    .option(
      "--admin <host:port>",
      "Use this running instance as the old side; pass only the new side",
    )
    .option("--store <dir>", "Store directory to read the admin token from")
    .option("--token-file <file>", "File with the admin token, if the admin API requires one")
    .addOption(formatOption("json"))
    .description("Compare two configurations, snapshots or running instances");
}

/** Runs the comparison and returns the exit code, or a usage error message. */
export async function runDiff(
  { admin, format = "text", ...adminOptions }: DiffFlags,
  [first, second]: readonly (string | undefined)[],
): Promise<number | string> {
  if (admin !== undefined && second !== undefined) {
    return "--admin replaces <old>; pass only one argument";
  }
  if (admin === undefined && second === undefined) {
    return "expected two arguments, or --admin host:port and one argument";
  }
  const scheme = (adminOptions.ca ?? adminOptions.cert ?? adminOptions.serverName) === undefined
    ? "http"
    : "https";
  const sides = admin === undefined
    ? { old: first!, new: second! }
    : { old: admin.includes("://") ? admin : `${scheme}://${admin}`, new: first! };
  const [{ diff }, { standardScreens }] = await Promise.all([
    import("./diff.ts"),
    import("../output/terminal.ts"),
  ]);
  return await diff({ ...adminOptions, ...sides, format }, standardScreens());
}
