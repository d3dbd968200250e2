/** Finds the cluster that the flags select, and connects to it. */
import { listFirst } from "../../base/text.ts";
import { TokenFileError } from "../../base/token_file.ts";
import { kubernetesSinks } from "../../model/kubernetes_sinks.ts";
import type { KubernetesSettings, Settings } from "../../model/settings.ts";
import { ApiClient } from "../../sinks/kubernetes/api/client.ts";
import { ApiError, OutageError } from "../../sinks/kubernetes/api/errors.ts";
import { KubeconfigError, readAccess } from "../../sinks/kubernetes/api/kubeconfig.ts";
import { Resources } from "../../sinks/kubernetes/api/resources.ts";
import { EXIT } from "../exit.ts";
import { escapeControls } from "../../base/display.ts";
import { errorText, type Screens, standardScreens } from "../output/terminal.ts";
import { describeFindings, readConfig } from "../read_config.ts";
import { readSinkState } from "./sink_state.ts";
import type { ClusterCommandFlags, ClusterFlags } from "./flags.ts";

/** A command cannot continue. The message is shown to the user and may span several lines. */
export class ClusterError extends Error {
  override readonly name = "ClusterError";
}

/** A sink's settings as the flags override them. */
export interface Target extends KubernetesSettings {
  /** The base of a relative `kubeconfig`. */
  readonly folder: string;
  /** The namespaces that the configuration's store has recorded. */
  readonly recorded?: readonly string[];
}

export interface Connection {
  readonly target: Target;
  readonly resources: Resources;
  /** Aborted when the command ends. */
  readonly signal: AbortSignal;
}

/** The names that an error lists. The rest are counted. */
export const MAX_NAMES = 20;

/** Returns the cluster of `--sink`, or of `--kubeconfig`, with which the sink may be of any kind. */
export function targetOf(
  { sink, kubeconfig, context, namespace }: ClusterFlags,
  config?: { readonly folder: string; readonly settings: Settings },
): Target {
  const own = sink === undefined ? {} : sinkSettings(sink, config!.settings);
  const namespaces = namespace && { namespaces: [...new Set(namespace)] };
  if (kubeconfig !== undefined) {
    const { context: _, ...rest } = own ?? {};
    return { ...rest, ...namespaces, kubeconfig, ...(context && { context }), folder: Deno.cwd() };
  }
  if (own === undefined) {
    throw new ClusterError(
      `${sink} is not a Kubernetes sink; if it is a receiver that writes to a cluster, ` +
        "add --kubeconfig FILE",
    );
  }
  if (own.kubeconfig === undefined && !Deno.env.get("KUBERNETES_SERVICE_HOST")) {
    throw new ClusterError(
      `the sink ${sink} uses its pod's service account; outside a pod, add --kubeconfig FILE`,
    );
  }
  return { ...own, ...namespaces, folder: config?.folder ?? Deno.cwd() };
}

/** Connects and calls `use`. Converts the errors of the credentials and the API to ClusterError. */
export async function withCluster<T>(
  target: Target,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const abort = new AbortController();
  try {
    using client = new ApiClient(await readAccess(target, target.folder));
    return await use({ target, resources: new Resources(client), signal: abort.signal });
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
): Promise<number> {
  const screens = standardScreens();
  try {
    const { config: path } = flags;
    const config = path === undefined ? undefined : settingsOf(path);
    const recorded = path === undefined ? [] : (await readSinkState(path, undefined)).namespaces;
    const target = { ...targetOf(flags, config), recorded };
    await withCluster(target, (connection) => command(connection, screens));
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    await screens.err.write(errorText(error));
    return EXIT.failure;
  }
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
