/**
 * The options of `pinnace diff` as a person writes them.
 *
 * @module
 */
import { type Command, Option } from "commander";
import { addAdminTlsOptions, type AdminTlsFlags } from "../admin/tls_flags.ts";

/** Options as they are written. */
export interface DiffFlags extends AdminTlsFlags {
  readonly admin?: string;
  readonly store?: string;
  readonly tokenFile?: string;
  readonly format?: "text" | "json";
}

/** Gives a command the arguments and options of comparing. */
export function addDiffOptions(command: Command): Command {
  return addAdminTlsOptions(command)
    .argument(
      "<old>",
      "a configuration, a snapshot, a store, or http://host:port of a running Pinnace",
    )
    .argument("[new]", "another; with --admin the one argument is this one")
    .option("--admin <host:port>", "the running Pinnace, in place of the old one")
    .option("--store <dir>", "the store with the admin token, where reading needs one")
    .option("--token-file <file>", "the admin token, where reading needs one")
    .addOption(new Option("--format <format>", "text (default) or json").choices(["text", "json"]))
    .description("show how what sinks get of one differs from what they get of another");
}

/** Compares as the options say, or gives what is wrong with them. */
export async function diffWith(
  { admin, format = "text", ...where }: DiffFlags,
  [one, two]: readonly (string | undefined)[],
): Promise<number | string> {
  if (admin !== undefined && two !== undefined) {
    return "--admin is the old one, so only the new one is to be named";
  }
  if (admin === undefined && two === undefined) {
    return "name two to compare, or --admin host:port and one";
  }
  const scheme = (where.ca ?? where.cert ?? where.serverName) === undefined ? "http" : "https";
  const sides = admin === undefined
    ? { old: one!, new: two! }
    : { old: admin.includes("://") ? admin : `${scheme}://${admin}`, new: one! };
  const [{ diff }, { screenOf }] = await Promise.all([
    import("./diff.ts"),
    import("../output/terminal.ts"),
  ]);
  const screens = { out: screenOf(Deno.stdout), err: screenOf(Deno.stderr) };
  return await diff({ ...where, ...sides, format }, screens);
}
