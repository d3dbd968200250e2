/** Carries out one owner's configuration in a draft of its cluster, for `pinnace diff`. */
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { SiteReport } from "../../../base/model/fleet.ts";
import { kindByName } from "../../../base/model/kind.ts";
import { ruleFor, sinkFacts } from "../../../base/model/peer_rules.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { Collection, type Collections } from "../../../core/snapshot/collection.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { SnapshotViews } from "../../../core/view/select.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { listLeases } from "../../../kubernetes/replica/directory.ts";
import type { DraftCluster } from "../../../kubernetes/sink/draft/cluster.ts";
import { OwnerDraft, type OwnerOutcome } from "../../../kubernetes/sink/draft/owner.ts";
import { declaredObjects, type Targets } from "../../../kubernetes/sink/draft/shown_objects.ts";
import { receiverNamespaces } from "../../../kubernetes/replica/site_store.ts";
import { SetupError } from "../certs/setup_error.ts";
import { withEdgeChoices } from "../preview/edge_choices.ts";
import { pushesOf, receiverSinks } from "../preview/pushes.ts";
import { readReplicaSettings, replicaPreviewer } from "../preview/replicas.ts";
import { type UnhealthyAddresses, unhealthyIn, withoutUnhealthy } from "../preview/unhealthy.ts";
import { ClusterError, type Connection } from "./connection.ts";

export interface DraftInput {
  readonly files: Snapshot;
  readonly owner: string;
  readonly sink: string | undefined;
  /** Has the scopes that the account may list. */
  readonly cluster: DraftCluster;
  /** Whether an object that the files lack may come from a remote source. */
  readonly isRemote: (object: ObjectName) => boolean;
  /** Asks the edge that runs on this machine. */
  readonly unhealthy: () => Promise<UnhealthyAddresses>;
}

export interface Drafted extends Omit<OwnerOutcome, "untested"> {
  readonly cluster: DraftCluster;
  readonly targets: (side: "before" | "after") => Targets;
}

const NO_TUNNELS: Targets = new Map();

/** Runs the replicas' dry run if they write for this owner, and otherwise that of a direct sink. */
export async function draftChanges(connection: Connection, input: DraftInput): Promise<Drafted> {
  const { files, owner, sink, cluster, isRemote } = input;
  const relayed = await draftAtReplicas(connection, input);
  if (relayed !== undefined) return relayed;
  const served = declaredObjects(cluster.servedFor(owner, "before"), NO_TUNNELS);
  const draft = new OwnerDraft({
    ...{ cluster, owner, asksServer: false },
    settings: () => withoutGuard(files.settings),
    removes: (object) => !isRemote(object),
  });
  const sent = withoutUnhealthy(withEdgeChoices(files, served), served, await input.unhealthy());
  const outcome = await draft.settle({ collections: desiredOf(sent, sink) });
  return { ...outcome, cluster, targets: () => NO_TUNNELS };
}

/** Returns what a sink gets. Without a sink, nothing is filtered. */
export function desiredOf(snapshot: Snapshot, sink: string | undefined): Collections {
  if (sink === undefined) return snapshot.collections;
  const { peers, sinks } = snapshot.settings;
  const rule = ruleFor(peers, sinkFacts(sink));
  const view = rule === undefined ? snapshot : new SnapshotViews().of(rule, snapshot);
  const { collections: allowed = [] } = sinks.find(({ name }) => name === sink)!;
  return new Map(Array.from(view.collections, ([kind, all]) => {
    const isSent = allowed.length === 0 || allowed.includes(kindByName(kind)!.collection);
    return [kind, isSent ? all : Collection.empty(all.anyType)];
  }));
}

async function draftAtReplicas(
  connection: Connection,
  { files, owner, sink: name }: DraftInput,
): Promise<Drafted | undefined> {
  const [sink, ...others] = receiverSinks(files.settings, name === undefined ? [] : [name]);
  if (sink === undefined || others.length > 0) return undefined;
  const { namespace, source, report } = await findLease(connection, owner) ?? {};
  const settings = namespace === undefined
    ? undefined
    : await readReplicaSettings(connection, namespace);
  if (settings === undefined || settings instanceof SetupError) {
    if (sink.tunnel === undefined) return undefined;
    throw new ClusterError(
      "cannot tell which backends the tunnel ports lead to: " +
        (settings
          ? `${settings.message}; ${settings.hint}`
          : `found no Lease of ${owner} at replicas that take invited sites; check --owner, ` +
            "and the permission to list Leases in all namespaces or in the context's"),
    );
  }
  const options = { settings: withoutGuard(settings), namespace: namespace!, asksServer: false };
  const { preview, draft } = await replicaPreviewer(connection, options);
  const pushes = await pushesOf(files, sink, draft.objectsOf(owner, "before"), unhealthyIn(report));
  const { blocked } = (await preview([{ source: source!, pushes }])).sources[0]!;
  const targets: Drafted["targets"] = (side) => draft.targets(side);
  return { ...draft.outcomes.get(owner)!, blocked, cluster: draft.cluster, targets };
}

/** Finds the replicas that have served an owner, among those that publish their settings. */
async function findLease(
  { resources, signal }: Connection,
  owner: string,
): Promise<
  | { readonly namespace: string; readonly source: string; readonly report: SiteReport | undefined }
  | undefined
> {
  const { client } = resources;
  const ifForbidden = <T>(fallback: T) => (error: unknown): T => {
    if (!hasStatus(error, 403)) throw error;
    return fallback;
  };
  const all = await receiverNamespaces(resources, signal).catch(
    ifForbidden([client.access.namespace]),
  );
  for (const namespace of all) {
    const leases = await listLeases(client, namespace, signal).catch(ifForbidden(undefined));
    const lease = leases?.values().find((one) => one.role === "owner" && one.owner === owner);
    if (lease !== undefined) return { namespace, source: lease.source, report: lease.report };
  }
}

/** A comparison shows a deletion even if the guard would hold it. */
function withoutGuard(settings: Settings): Settings {
  return { ...settings, push: { ...settings.push, guard: 1 } };
}
