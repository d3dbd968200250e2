/** Subcommands of `pinnace cluster`. */
import type { Command } from "commander";
import { type Example, withExamples } from "../examples.ts";
import { formatOption } from "../flags.ts";
import { takeDefaultConfig } from "../input/default_config.ts";
import {
  addClusterOptions,
  type ClusterCommandFlags,
  clusterFlagsError,
  parseNamespace,
  type ReleaseTunnelsFlags,
} from "./flags.ts";

const LIST: Example = ["List the owners in a cluster", "cluster list --kubeconfig prod.yaml"];
const REMOVE: Example = [
  "Delete the objects of a decommissioned edge",
  "cluster remove edge-ams --kubeconfig prod.yaml --yes",
];

/** Adds `cluster` and its subcommands. `exit` sets the exit code. */
export function addClusterCommands(program: Command, exit: (code: number) => void): void {
  const cluster = program.command("cluster").helpCommand(false)
    .description("List or remove what Pinnace has written to a Kubernetes cluster");
  withExamples(cluster, LIST, REMOVE);
  const add = (name: string, description: string, ...examples: readonly Example[]) =>
    addClusterOptions(withExamples(cluster.command(name).description(description), ...examples))
      .option("-c, --config <file|dir>", "Configuration that has the sink")
      .option("--sink <name>", "Use the cluster of this Kubernetes sink")
      .hook("preAction", checkFlags);
  add("list", "List the owners of objects, with their Leases", LIST, [
    "Use the cluster of a sink",
    "cluster list --config pinnace.yaml --sink prod",
  ])
    .addOption(formatOption("json"))
    .action(async (flags: ClusterCommandFlags) =>
      exit(await (await import("./list.ts")).list(flags))
    );
  add("remove", "Delete the objects and the Lease of an owner", [
    "Show what would be deleted",
    "cluster remove edge-ams --kubeconfig prod.yaml",
  ], REMOVE)
    .argument("[owner]", "Owner name from `pinnace cluster list`, or its last part")
    .option("--all", "Remove every owner that is not connected to a replica")
    .hook("preAction", checkOwner)
    .option("--yes", "Delete them (default: only show what would be deleted)")
    .action(async (owner: string | undefined, flags: ClusterCommandFlags) =>
      exit(await (await import("./remove.ts")).remove(flags, owner))
    );
  add("release-tunnels", "Remove the tunnel endpoints of stopped replicas", [
    "Clean up after the last replica has stopped",
    "cluster release-tunnels --kubeconfig prod.yaml --receiver-namespace hub",
  ])
    .requiredOption("--receiver-namespace <name>", "Namespace of the replicas", parseNamespace)
    .action(async (flags: ReleaseTunnelsFlags) =>
      exit(await (await import("./release_tunnels.ts")).releaseTunnels(flags))
    );
}

function checkFlags(command: Command): void {
  const { sink, config, yes = false } = command.opts<ClusterCommandFlags>();
  if (sink !== undefined && config === undefined) {
    const isDestructive = yes || command.name() === "release-tunnels";
    command.setOptionValue("config", takeDefaultConfig(command, { isDestructive }));
  }
  const problem = commandError(command.opts<ClusterCommandFlags>(), command.args);
  if (problem !== undefined) command.error(`error: ${problem}`);
}

function checkOwner(command: Command): void {
  const { all } = command.opts<ClusterCommandFlags>();
  const hasOwner = command.args.length > 0;
  if (all && hasOwner) command.error("error: give an owner or --all, not both");
  if (!all && !hasOwner) command.error("error: missing required argument 'owner', or --all");
}

function commandError(flags: ClusterCommandFlags, args: readonly string[]): string | undefined {
  const { config, sink } = flags;
  if (args.includes("")) return "the owner must not be empty";
  if (sink !== undefined && config === undefined) return "--sink needs --config";
  if (config !== undefined && sink === undefined) return "--config needs --sink NAME";
  return clusterFlagsError(flags);
}
