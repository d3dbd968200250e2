/** Finds the site records of the receiver that the flags select. */
import { resolve } from "node:path";
import { plainCommand } from "../../../base/util/shell.ts";
import { defaultStore, isFolder } from "../../daemon/config/store_path.ts";
import { withRemedy } from "../../../sites/enrol/error.ts";
import { FileSiteStore } from "../../../sites/enrol/file_store.ts";
import { type Profile, readProfile } from "../../../sites/enrol/profile.ts";
import { type SiteStore, sourceOf, sourceSchema } from "../../../sites/enrol/record.ts";
import { kubernetesSinks, replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { ClusterSiteStore, receiverNamespaces } from "../../../kubernetes/replica/site_store.ts";
import { ArgumentError, linesToText, reportErrors, SetupError } from "../certs/setup_error.ts";
import {
  ClusterError,
  type Connection,
  type Defaults,
  NoClusterError,
  type TargetCluster,
  targetOf,
  withCluster,
} from "../cluster/connection.ts";
import { optionArguments } from "../flags.ts";
import { folderOf } from "../init/plan.ts";
import type { Screens } from "../output/terminal.ts";
import { readConfig } from "../read_config.ts";

export interface ReceiverFlags {
  readonly config?: string;
  readonly store?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly receiverNamespace?: string;
}

export interface Receiver {
  readonly store: SiteStore;
  readonly trustDomain: string;
  /** It is read on use, so that broken TLS files cannot prevent a revocation. */
  readonly profile: () => Promise<Profile>;
  /** `receive.address` of a single receiver. */
  readonly listensOn?: string;
  /** The `instance` of a single receiver. */
  readonly instance?: string;
  /** The clusters to which a single receiver writes. */
  readonly sinks?: readonly TargetCluster[];
  /** Set for replicas. */
  readonly cluster?: Connection;
}

type Action = (receiver: Receiver, screens: Screens) => Promise<void>;

/** Runs a command on the receiver's records, and returns its exit code. */
export function withReceiver(
  flags: ReceiverFlags,
  action: Action,
  defaults: Defaults = {},
): Promise<number> {
  return reportErrors(async (screens) => {
    try {
      await open(flags, defaults, async (receiver) => {
        await action(receiver, screens);
        await warnOfMissingCopy(receiver.store, screens);
      });
    } catch (error) {
      if (error instanceof NoClusterError) {
        throw new ArgumentError(error.message, "for a single receiver, pass its --config");
      }
      if (error instanceof ClusterError) {
        throw new SetupError(error.message, "correct that, and run the command again");
      }
      const isSystemError = error instanceof Error && "code" in error;
      if (!isSystemError) throw error;
      const hint = "check --store and its free space, and run this as the receiver's user or root";
      throw new SetupError(`cannot use the site records: ${error.message}`, hint);
    }
  });
}

async function warnOfMissingCopy(store: SiteStore, { err }: Screens): Promise<void> {
  if (!(store instanceof ClusterSiteStore) || store.copyFailure === undefined) return;
  const reason = withRemedy(store.copyFailure);
  await err.write(
    linesToText([`warning: the change is stored, but its copy is left to the replicas: ${reason}`]),
  );
}

/** Returns the arguments with which another command finds the same receiver. */
export function receiverArguments(flags: ReceiverFlags): string[] {
  const { config, store, kubeconfig, context, receiverNamespace } = flags;
  return optionArguments({ config, store, kubeconfig, context, receiverNamespace });
}

/** Returns the source name for a site's name or SPIFFE ID. */
export function sourceNamed(name: string, { trustDomain }: Receiver): string {
  return sourceSchema.safeParse(name).success ? name : sourceOf(folderOf(name, {}), trustDomain);
}

async function open(
  flags: ReceiverFlags,
  defaults: Defaults,
  use: (receiver: Receiver) => Promise<void>,
): Promise<void> {
  const { config: path, kubeconfig, context, receiverNamespace } = flags;
  if (flags.store !== undefined && (path ?? kubeconfig) === undefined) {
    throw new ArgumentError("--store needs --config", "name the receiver's configuration");
  }
  const config = path === undefined ? undefined : readReceiverConfig(path);
  const sink = config && replicaSink(config.settings);
  if (config === undefined || sink !== undefined) {
    const selection = {
      ...(sink && { sink: sink.name }),
      ...(kubeconfig && { kubeconfig }),
      ...(context && { context }),
    };
    return await withCluster(
      targetOf(selection, config, defaults),
      async (connection) =>
        await use(
          await findReplicas(connection, receiverNamespace ?? sink?.kubernetes.leaseNamespace),
        ),
    );
  }
  if ((kubeconfig ?? context ?? receiverNamespace) !== undefined) {
    const hint = "omit --kubeconfig, --context and --receiver-namespace";
    throw new ArgumentError(`${path} is a single receiver, with its sites in its store`, hint);
  }
  const { settings, folder } = config;
  await use({
    store: new FileSiteStore(storeOf(flags), new AbortController().signal),
    trustDomain: settings.receive!.enrol!.trustDomain,
    profile: () => readProfile(settings, folder),
    instance: settings.instance,
    listensOn: settings.receive!.address,
    sinks: kubernetesSinks(settings).map(({ kubernetes }) => ({ ...kubernetes, folder })),
  });
}

function storeOf({ store, config }: ReceiverFlags): string {
  return resolve(store ?? defaultStore(resolve(config!)));
}

/** Throws if the store does not exist. A revocation in the wrong store would have no effect. */
export function requireStore(flags: ReceiverFlags): void {
  if (isFolder(storeOf(flags))) return;
  const hint = "pass the --store that the receiver runs with";
  throw new SetupError(`the store ${storeOf(flags)} does not exist`, hint);
}

function readReceiverConfig(
  path: string,
): { readonly folder: string; readonly settings: Settings } {
  const { result: { settings }, folder } = readConfig(path);
  if (settings === undefined) {
    const hint = `see the errors with: ${plainCommand("validate", path)}`;
    throw new SetupError(`cannot read the configuration ${path}`, hint);
  }
  if (settings.receive?.enrol !== undefined) return { folder, settings };
  throw new SetupError(
    `${path} is not a receiver with enrolment`,
    "add `enrol: {}` under `receive`, and restart the receiver once",
  );
}

/** Returns the only namespace that `search` finds, or else that of the kubeconfig's context. */
export async function chooseNamespace(
  { resources }: Connection,
  search: Promise<readonly string[]>,
): Promise<string> {
  const own = resources.client.access.namespace;
  const found = await search.catch((error) =>
    hasStatus(error, 403) ? [own] : Promise.reject(error)
  );
  if (found.length > 1 && !found.includes(own)) {
    const hint = "choose one with --receiver-namespace";
    throw new SetupError(`there are receivers in ${found.join(", ")}`, hint);
  }
  return found.length === 1 ? found[0]! : own;
}

async function findReplicas(connection: Connection, given: string | undefined): Promise<Receiver> {
  const { resources, signal } = connection;
  const leaseNamespace = given ??
    await chooseNamespace(connection, receiverNamespaces(resources, signal));
  const store = new ClusterSiteStore(resources.client, leaseNamespace, signal);
  const profile = await store.readProfile();
  if (profile === undefined) {
    throw new SetupError("found no receiver with enrolment in the cluster", [
      "set enrol.enabled=true in the chart's values file, repeat `helm upgrade`, and wait " +
      "until a replica is ready",
      "if it is ready, name its namespace with --receiver-namespace",
    ]);
  }
  const { namespaces, trustDomain } = profile;
  const target = { ...connection.target, leaseNamespace, ...(namespaces && { namespaces }) };
  const cluster = { ...connection, target };
  return { store, trustDomain, profile: () => Promise.resolve(profile), cluster };
}
