/** Command-line flags of `pinnace diff`. */
import type { Command } from "commander";
import { addAdminTlsOptions, type AdminTlsFlags } from "../admin/tls_flags.ts";
import { addClusterOptions, type ClusterFlags, clusterFlagsError } from "../cluster/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { formatOption, optionName } from "../flags.ts";
import { takeDefaultConfig } from "../input/default_config.ts";
import { flaggedFiles, withFiles } from "../input/flags.ts";
import { isStdin } from "../input/paths.ts";

export interface DiffFlags extends AdminTlsFlags, ClusterFlags {
  /** Already among the sides. The admin client would take it for the instance's own. */
  readonly config?: unknown;
  readonly owner?: string;
  readonly admin?: string;
  readonly store?: string;
  readonly tokenFile?: string;
  readonly format?: "text" | "json";
  readonly verbose?: boolean;
}

const ADMIN_FLAGS = ["admin", "tokenFile", "ca", "cert", "key", "serverName"] as const;

/** The flags that apply only if the old side is a cluster. */
const CLUSTER_FLAGS = ["namespace", "owner"] as const;

const CLUSTER_SELECTORS = ["sink", "kubeconfig", "context"] as const;

const OLD_SIDE_FLAGS = ["admin", "owner", ...CLUSTER_SELECTORS] as const;

export function addDiffCommand(program: Command, exit: Exit): void {
  const command = withExamples(
    addDiffOptions(program.command("diff")),
    ["Compare two configurations", "diff old.yaml new.yaml"],
    ["Show the changes since the last commit", {
      line: "git show HEAD:./pinnace.yaml | pinnace diff - pinnace.yaml",
    }],
    ["Preview a change to a running instance", "diff --admin 127.0.0.1:15014 new.yaml"],
    ["Show what a Kubernetes sink would write", "diff --sink prod pinnace.yaml"],
  );
  command.action(async (_old: unknown, _new: unknown, flags: DiffFlags) => {
    const given = sidesOf(command);
    const hasOldSide = OLD_SIDE_FLAGS.some((name) => flags[name] !== undefined);
    const sides = given.length === 0 && hasOldSide ? [takeDefaultConfig(command)] : given;
    const done = await runDiff(flags, sides);
    if (typeof done === "string") return command.error(`error: ${done}`);
    exit(done);
  });
}

/** Returns the positional and flagged sides in the order of the command line. */
function sidesOf(command: Command): readonly string[] {
  const [flagged, positional] = [flaggedFiles(command), command.args];
  if (flagged.length === 0 || positional.length === 0) return [...flagged, ...positional];
  const words = command.parent!.args;
  const flagAt = words.findIndex((word) => /^(-[fc]|--(filename|config)(=|$))/.test(word));
  return flagAt < words.lastIndexOf(positional[0]!)
    ? [...flagged, ...positional]
    : [...positional, ...flagged];
}

function addDiffOptions(command: Command): Command {
  addAdminTlsOptions(withFiles(command))
    .usage("[options] <old> [new]")
    .argument(
      "[old]",
      "Configuration (- for standard input), snapshot file, store, or instance (http://host:port)",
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
    .option("-V, --verbose", "Also show the Istio objects that services generate")
    .addOption(formatOption("json"))
    .summary("Compare configurations, snapshots, instances or a cluster")
    .description(
      "Compare two configurations, snapshots or running instances, or a configuration with a cluster",
    );
}

/** Runs the comparison and returns the exit code, or a usage error message. */
export async function runDiff(
  flags: DiffFlags,
  [first, second, ...more]: readonly (string | undefined)[],
): Promise<number | string> {
  if (first === undefined) return "missing required argument 'old'";
  if (more.length > 0) return `expected at most two sides, but was given ${more.length + 2}`;
  if (isStdin(first) && isStdin(second ?? "")) return "only one side can be standard input";
  const hasOneSide = second === undefined && flags.admin === undefined;
  const isOwnerInCluster = flags.owner !== undefined && hasOneSide;
  if (isOwnerInCluster || CLUSTER_SELECTORS.some((name) => flags[name] !== undefined)) {
    return await runClusterDiff(flags, first, second);
  }
  const stray = CLUSTER_FLAGS.find((name) => flags[name] !== undefined);
  if (stray !== undefined) return `--${stray} needs --sink or --kubeconfig`;
  const { admin, format = "text", config: _, ...adminOptions } = flags;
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
    ? { old: first, new: second! }
    : { old: admin.includes("://") ? admin : `${scheme}://${admin}`, new: first };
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
  const flag = `--${CLUSTER_SELECTORS.find((name) => flags[name] !== undefined) ?? "owner"}`;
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
