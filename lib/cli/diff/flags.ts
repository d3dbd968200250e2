/** Command-line flags of `pinnace diff`. */
import type { Command } from "commander";
import { addAdminTlsOptions, type AdminTlsFlags } from "../admin/tls_flags.ts";
import { addClusterOptions, type ClusterFlags, clusterFlagsError } from "../cluster/flags.ts";
import type { Exit } from "../exit.ts";
import { formatOption, optionName } from "../flags.ts";

export interface DiffFlags extends AdminTlsFlags, ClusterFlags {
  readonly owner?: string;
  readonly admin?: string;
  readonly store?: string;
  readonly tokenFile?: string;
  readonly format?: "text" | "json";
}

const ADMIN_FLAGS = ["admin", "tokenFile", "ca", "cert", "key", "serverName"] as const;

/** The flags that apply only if the old side is a cluster. */
const CLUSTER_FLAGS = ["context", "namespace", "owner"] as const;

export function addDiffCommand(program: Command, exit: Exit): void {
  const command = addDiffOptions(program.command("diff"));
  command.action(async (first: string, second: string | undefined, flags: DiffFlags) => {
    const done = await runDiff(flags, [first, second]);
    if (typeof done === "string") return command.error(`error: ${done}`);
    exit(done);
  });
}

function addDiffOptions(command: Command): Command {
  addAdminTlsOptions(command)
    .argument(
      "<old>",
      "Configuration, snapshot file, store, or running instance (http://host:port)",
    )
    .argument("[new]", "Configuration, snapshot file, store or instance to compare with")
    .option(
      "--admin <host:port>",
      "Use this running instance as the old side; pass only the new side",
    )
    .option("--store <dir>", "Store directory to read the admin token or the default owner from")
    .option("--token-file <file>", "File with the admin token, if the admin API requires one")
    .option(
      "--sink <name>",
      "Use this sink's cluster as the old side; pass only the configuration",
    );
  return addClusterOptions(command)
    .option("--owner <name>", "Owner of the objects in the cluster (default: that of the sink)")
    .addOption(formatOption("json"))
    .description(
      "Compare two configurations, snapshots or running instances, or a configuration with a cluster",
    );
}

/** Runs the comparison and returns the exit code, or a usage error message. */
export async function runDiff(
  flags: DiffFlags,
  [first, second]: readonly (string | undefined)[],
): Promise<number | string> {
  if ((flags.sink ?? flags.kubeconfig) !== undefined) {
    return await runClusterDiff(flags, first!, second);
  }
  const stray = CLUSTER_FLAGS.find((name) => flags[name] !== undefined);
  if (stray !== undefined) return `--${stray} needs --sink or --kubeconfig`;
  const { admin, format = "text", ...adminOptions } = flags;
  if (admin !== undefined && second !== undefined) {
    return "--admin replaces <old>; pass only one argument";
  }
  if (admin === undefined && second === undefined) {
    return "expected two arguments, or --admin host:port and one argument, or --sink NAME and a configuration";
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

async function runClusterDiff(
  flags: DiffFlags,
  config: string,
  extra: string | undefined,
): Promise<number | string> {
  const flag = flags.sink === undefined ? "--kubeconfig" : "--sink";
  if (extra !== undefined) return `${flag} replaces <old>; pass only the configuration`;
  if (config === "") return "the configuration must not be empty";
  const stray = ADMIN_FLAGS.find((name) => flags[name] !== undefined);
  if (stray !== undefined) return `--${optionName(stray)} cannot be used with ${flag}`;
  const problem = clusterFlagsError(flags);
  if (problem !== undefined) return problem;
  const [{ diffCluster }, { standardScreens }] = await Promise.all([
    import("../cluster/diff.ts"),
    import("../output/terminal.ts"),
  ]);
  return await diffCluster({ format: "text", ...flags, config }, standardScreens());
}
