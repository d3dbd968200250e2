/** Finds the cluster that the flags select, and connects to it. */
import { delimiter } from "node:path";
import { shellWord, shellWords, withVariable } from "../../../base/util/shell.ts";
import { listFirst } from "../../../base/util/text.ts";
import { TokenFileError } from "../../../base/util/token_file.ts";
import { kubernetesSinks } from "../../../base/model/kubernetes_sinks.ts";
import type { KubernetesSettings, Settings } from "../../../base/model/settings.ts";
import { ApiClient } from "../../../kubernetes/api/client.ts";
import { ApiError, OutageError } from "../../../kubernetes/api/errors.ts";
import {
  type ClusterAccess,
  expandKubeconfig,
  KubeconfigError,
  listedFiles,
  readAccess,
  readKubeconfig,
} from "../../../kubernetes/api/kubeconfig.ts";
import { ApiResources } from "../../../kubernetes/api/resources.ts";
import { EXIT } from "../exit.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { errorText, type Screens, standardScreens } from "../output/terminal.ts";
import { describeFindings, readConfig } from "../read_config.ts";
import { defaultKubeconfig, describeNoKubeconfig } from "./default_kubeconfig.ts";
import { PluginCredentials } from "./exec/plugin_credentials.ts";
import { invocationOf } from "./exec/protocol.ts";
import { readSinkState } from "./sink_state.ts";
import type { ClusterCommandFlags, ClusterFlags } from "./flags.ts";

/** A command cannot continue. The message is shown to the user and may span several lines. */
export class ClusterError extends Error {
  override readonly name = "ClusterError";
}

/** The flags do not select a cluster, which is a usage error. */
export class NoClusterError extends ClusterError {}

/** A sink's settings as the flags override them. */
export interface TargetCluster extends KubernetesSettings {
  /** The base of a relative `kubeconfig`. */
  readonly folder: string;
  /** Set if the user chose `kubeconfig`, and not a configuration. Only then may it run a plugin. */
  readonly chosenBy?: "flag" | "default";
  /** The namespaces that the configuration's store has recorded. */
  readonly recorded?: readonly string[];
}

export interface Connection {
  readonly target: TargetCluster;
  readonly resources: ApiResources;
  /** Aborted when the command ends. */
  readonly signal: AbortSignal;
}

/** The names that an error lists. The rest are counted. */
export const MAX_NAMES = 20;

/** How a command chooses its cluster if neither flags nor a sink name one. */
export interface Defaults {
  /** The command deletes or revokes, so it does not rely on the current context. */
  readonly isDestructive?: boolean;
  /** In a pod, the service account precedes the default kubeconfig. */
  readonly prefersPod?: boolean;
}

/**
 * Returns the cluster of `--kubeconfig`, of `--sink`, or that kubectl would use, in that order. With
 * `--kubeconfig` or `--context`, the sink may be of any kind.
 */
export function targetOf(
  { sink, kubeconfig, context, namespace }: ClusterFlags,
  config?: { readonly folder: string; readonly settings: Settings },
  { isDestructive = false, prefersPod = sink !== undefined }: Defaults = {},
): TargetCluster {
  const own = sink === undefined ? {} : sinkSettings(sink, config!.settings);
  const flagged = {
    ...(namespace && { namespaces: [...new Set(namespace)] }),
    ...(context && { context }),
  };
  const { context: _, ...settings } = own ?? {};
  const base = { ...settings, ...flagged, folder: Deno.cwd() };
  if (kubeconfig !== undefined) return { ...base, kubeconfig, chosenBy: "flag" };
  if (own?.kubeconfig !== undefined) return { ...own, ...flagged, folder: config!.folder };
  if (own === undefined && !context) {
    throw new ClusterError(
      `${sink} is not a Kubernetes sink; if it is a receiver that writes to a cluster, ` +
        "add --kubeconfig FILE or --context NAME",
    );
  }
  const mayUsePod = !context && Boolean(Deno.env.get("KUBERNETES_SERVICE_HOST"));
  if (mayUsePod && prefersPod) return base;
  const isTooVague = isDestructive && !context;
  const found = isTooVague ? undefined : defaultKubeconfig();
  if (found !== undefined) return { ...base, kubeconfig: found, chosenBy: "default" };
  if (sink !== undefined && !context) {
    throw new ClusterError(
      `the sink ${sink} uses its pod's service account; outside a pod, ` +
        "add --kubeconfig FILE or --context NAME",
    );
  }
  if (isTooVague) {
    throw new NoClusterError(
      "a command that deletes or revokes does not assume the current context; " +
        "pass --context NAME or --kubeconfig FILE",
    );
  }
  if (mayUsePod) return base;
  throw new NoClusterError(`${escapeControls(describeNoKubeconfig())}; pass --kubeconfig FILE`);
}

async function accessOf(target: TargetCluster, signal: AbortSignal): Promise<ClusterAccess> {
  const { chosenBy, kubeconfig, folder } = target;
  if (chosenBy === undefined) return await readAccess(target, folder);
  const paths = chosenBy === "flag" ? expandKubeconfig(kubeconfig!) : kubeconfig!;
  const { name: context, access, exec } = await readKubeconfig(
    paths,
    folder,
    target.context,
    "user",
  );
  if (chosenBy === "default") {
    const note = `Using the context ${escapeControls(context)} (${access.server}).\n`;
    await standardScreens().err.write(note);
  }
  if (exec === undefined) return { ...access, context };
  const plugin = new PluginCredentials(invocationOf(exec, Deno.stdin.isTerminal()), signal);
  await plugin.current(); // a login must not use up the deadline of a request
  return { ...access, context, plugin };
}

/** Connects and calls `use`. Converts the errors of the credentials and the API to ClusterError. */
export async function withCluster<T>(
  target: TargetCluster,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const abort = new AbortController();
  try {
    using client = new ApiClient(await accessOf(target, abort.signal));
    return await use({ target, resources: new ApiResources(client), signal: abort.signal });
  } catch (error) {
    const types = [KubeconfigError, TokenFileError, OutageError, ApiError];
    if (!types.some((type) => error instanceof type)) throw error;
    const message = `cannot use the cluster: ${escapeControls((error as Error).message)}`;
    throw new ClusterError(message, { cause: error });
  } finally {
    abort.abort();
  }
}

/** Runs a subcommand of `pinnace cluster`, and returns its exit code. */
export async function runClusterCommand(
  flags: ClusterCommandFlags,
  command: (connection: Connection, screens: Screens) => Promise<void>,
  defaults: Defaults = {},
): Promise<number> {
  const screens = standardScreens();
  try {
    const { config: path } = flags;
    const config = path === undefined ? undefined : settingsOf(path);
    const recorded = path === undefined ? [] : (await readSinkState(path, undefined)).namespaces;
    const target = { ...targetOf(flags, config, { ...defaults, prefersPod: true }), recorded };
    await withCluster(target, (connection) => command(connection, screens));
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    await screens.err.write(errorText(error));
    return error instanceof NoClusterError ? EXIT.usage : EXIT.failure;
  }
}

/** Returns a kubectl command for this cluster, whichever context is the current one. */
export function kubectlCommand({ target, resources }: Connection, ...args: string[]): string {
  const { kubeconfig, chosenBy, folder } = target;
  const context = resources.client.access.context ?? target.context;
  const words = shellWords(context ? ["--context", context, ...args] : args);
  if (kubeconfig === undefined || chosenBy === "default") return `kubectl ${words}`;
  const { found } = listedFiles(expandKubeconfig(kubeconfig), folder);
  const paths = found.join(delimiter);
  // kubectl's flag takes no list of files.
  return found.length > 1
    ? withVariable("KUBECONFIG", paths, `kubectl ${words}`)
    : `kubectl --kubeconfig ${shellWord(paths)} ${words}`;
}

/** Prints each warning on a line of standard error. */
export function warn({ err }: Screens, warnings: readonly string[]): Promise<void> {
  return err.write(warnings.map((text) => `warning: ${escapeControls(text)}\n`).join(""));
}

/** Returns undefined for a sink of another kind. */
function sinkSettings(name: string, settings: Settings): KubernetesSettings | undefined {
  const names = settings.sinks.map((one) => one.name);
  if (!names.includes(name)) {
    const known = listFirst(names, MAX_NAMES) || "none";
    throw new ClusterError(`the configuration has no sink ${name}; its sinks: ${known}`);
  }
  return kubernetesSinks(settings).find((one) => one.name === name)?.kubernetes;
}

/** Errors in services do not matter here. */
function settingsOf(config: string): { readonly folder: string; readonly settings: Settings } {
  const { result: { settings }, folder, findings } = readConfig(config);
  if (settings !== undefined) return { folder, settings };
  const why = describeFindings(findings).trimEnd();
  throw new ClusterError(`cannot read the configuration; use --kubeconfig FILE:\n${why}`);
}
