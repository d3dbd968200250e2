/** The flags that select a cluster. */
import { type Command, InvalidArgumentError } from "commander";
import { collect, emptyFlagError } from "../flags.ts";

export interface ClusterFlags {
  readonly sink?: string;
  /** Replaces the credentials of the sink. */
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: readonly string[];
}

export interface ClusterCommandFlags extends ClusterFlags {
  readonly config?: string;
  readonly format?: "text" | "json";
  readonly all?: boolean;
  readonly yes?: boolean;
}

export interface ReleaseTunnelsFlags extends ClusterCommandFlags {
  readonly receiverNamespace: string;
}

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

export function parseNamespace(text: string): string {
  if (NAMESPACE.test(text)) return text;
  throw new InvalidArgumentError("Expected the name of one namespace.");
}

/** Adds all of {@link ClusterFlags} except `--sink`, whose meaning depends on the command. */
export function addClusterOptions(command: Command): Command {
  return command
    .option("--kubeconfig <file>", "Kubeconfig (default: KUBECONFIG, else ~/.kube/config)")
    .option("--context <name>", "Context in the kubeconfig (default: its current-context)")
    .option("--namespace <name>", "Search only this namespace; repeatable", collect);
}

/** Returns a usage error, if there is one. */
export function clusterFlagsError(flags: ClusterFlags): string | undefined {
  const { namespace = [] } = flags;
  const invalid = namespace.find((name) => !NAMESPACE.test(name));
  if (invalid === undefined) return emptyFlagError(flags);
  return `invalid --namespace ${JSON.stringify(invalid)}: give one namespace name per flag`;
}
