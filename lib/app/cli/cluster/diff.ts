/** `pinnace diff` with a cluster as the old side. It only reads. */
import { listFirst, plural } from "../../../base/util/text.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { serviceOf } from "../../../base/model/cluster_move.ts";
import { lastingBlocks } from "../../../base/model/dry_run.ts";
import { replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import { PreviewError } from "../../../base/model/preview.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { resourceNameOf, type Scope } from "../../../kubernetes/api/resources.ts";
import { DraftCluster } from "../../../kubernetes/sink/draft/cluster.ts";
import { declaredObjects, shownObject } from "../../../kubernetes/sink/draft/shown_objects.ts";
import { ownerLabel, ownerNameOf, parentOf } from "../../../kubernetes/sink/live/objects.ts";
import { scopesOf } from "../../../kubernetes/sink/live/scopes.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { Secrets } from "../../../core/config/secrets.ts";
import type { ServiceState } from "../../admin/description/compare.ts";
import type { ServiceChange } from "../../admin/description/schema.ts";
import { manifestsIn } from "../../admin/description/snapshot_state.ts";
import { SetupError } from "../certs/setup_error.ts";
import { RunningEdge } from "../check/running_edge.ts";
import type { UnhealthyAddresses } from "../preview/unhealthy.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { type DiffOutput, printReport } from "../diff/diff.ts";
import {
  changedIn,
  comparedOf,
  diffObjects,
  type DiffReport,
  diffServices,
  readerOf,
} from "../diff/report.ts";
import { readValidConfig, SideError } from "../diff/side.ts";
import { inputName } from "../input/paths.ts";
import type { Screens } from "../output/terminal.ts";
import { describeOffline, describeRemoteSources, hasHealthChecks } from "../read_config.ts";
import {
  ClusterError,
  MAX_NAMES,
  type TargetCluster,
  targetOf,
  warn,
  withCluster,
} from "./connection.ts";
import type { ClusterFlags } from "./flags.ts";
import { desiredOf, draftChanges, type Drafted } from "./drafted_changes.ts";
import { describeGaps, missingNamespaces, requireListed, type Search, search } from "./search.ts";
import { readSinkState } from "./sink_state.ts";
import { mergeModeOf } from "../../../base/model/settings.ts";

export interface ClusterDiffOptions extends ClusterFlags, DiffOutput {
  readonly config: string;
  readonly owner?: string;
  readonly store?: string;
}

/** Prints what the sink would write and delete. Returns the exit code of `pinnace diff`. */
export function diffCluster(options: ClusterDiffOptions, screens: Screens): Promise<number> {
  const make = () =>
    compare(options, screens).catch((error) => {
      if (error instanceof SetupError) {
        throw new SideError([error.message, error.hint].flat().join("; "));
      }
      const isExplained = error instanceof ClusterError || error instanceof PreviewError;
      throw isExplained ? new SideError(error.message, { cause: error }) : error;
    });
  return printReport(make, options, screens);
}

async function compare(options: ClusterDiffOptions, screens: Screens): Promise<DiffReport> {
  const { config, sink } = options;
  const read = readValidConfig(config);
  const snapshot = snapshotOf(read)!;
  const { settings } = snapshot;
  refuseReplica(snapshot, sink);
  const target = targetOf(options, { folder: read.folder, settings });
  const state = await readSinkState(config, options.store);
  const hasInstance = read.written.some((one) => one.settings.instance !== undefined);
  const known = options.owner ?? target.owner ?? (hasInstance ? settings.instance : state.instance);
  const owner = known ?? settings.instance;
  const desired = desiredOf(snapshot, sink);
  const scopes = [...scopesOf(desired).values()];
  refuseExcluded(scopes, target, options);
  const hasRemote = describeRemoteSources(read) !== "";
  const stored = hasRemote ? state.snapshot() : undefined;
  const isRemote = ({ kind, name }: ObjectName): boolean =>
    hasRemote && (stored === undefined || stored.origins?.get(kind)?.get(name) !== undefined);
  const unhealthy = async (): Promise<UnhealthyAddresses> =>
    hasHealthChecks(read) ? await new RunningEdge(config).unhealthy() : new Map();
  const { server, found, missing, drafted } = await withCluster(target, async (connection) => {
    const { resources: { client }, signal } = connection;
    const cluster = new DraftCluster(client, target.namespaces, signal);
    const needed = new Set(scopes.map(({ namespace }) => namespace));
    const listing = { ...connection, resources: cluster.resources };
    const found = await search(listing, [...needed, ...state.namespaces]);
    requireScopes(scopes, found);
    for (const scope of found.listed) await cluster.watch(scope);
    const empty = needed.difference(new Set(found.objects.map(({ name }) => namespaceOf(name))));
    const missing = await missingNamespaces(connection, [...empty]);
    const input = { files: snapshot, owner, sink, cluster, isRemote, unhealthy };
    const drafted = await draftChanges(connection, input);
    return { server: client.access.server, found, missing, drafted };
  });
  const changes = changesOf(owner, drafted, desired, snapshot);
  const warnings = drafted.problems
    .filter(({ severity, subject }) => severity === "warning" && subject !== undefined)
    .map(({ subject, message }) => `${subject}: ${message}`);
  const doubts = describeDoubts(changes, snapshot, stored);
  await warn(screens, [
    ...describeGaps(found),
    ...describeMissing(missing),
    ...warnings,
    ...doubts,
  ]);
  await screens.err.write(describeOffline(read));
  return { old: { label: server, owner }, new: { label: inputName(config) }, ...changes };
}

function changesOf(
  owner: string,
  drafted: Drafted,
  desired: Collections,
  files: Snapshot,
): Omit<DiffReport, "old" | "new"> {
  const { cluster, targets, blocked, kept } = drafted;
  const isDesired = ({ kind, name }: ObjectName) => desired.get(kind)?.get(name) !== undefined;
  // An object that should be gone and is not is a difference.
  const leftOver = blocked.filter((one) => one.code === "terminating" && !isDesired(one));
  const skipped = [...lastingBlocks(blocked), ...leftOver].map((one) => {
    const { kind, name, waitsFor } = one;
    const live = cluster.objects.get(kind, name);
    if (one.code === "conflict" && live !== undefined && live.owner !== ownerLabel(owner)) {
      const holder = ownerNameOf(live) ?? "an object that Pinnace does not manage";
      return { kind, name, reason: `not written: the name belongs to ${holder}` };
    }
    const verb = isDesired(one) ? "written" : "deleted";
    return { kind, name, reason: waitsFor ? `not ${verb}: it waits for ${waitsFor}` : one.reason };
  });
  const leftOut = new Set([...skipped, ...kept].map(keyOf));
  const objectsAt = (side: "before" | "after") =>
    cluster.servedFor(owner, side).own
      .filter((one) => !leftOut.has(keyOf(one)) && (one.isWritten || isDesired(one)))
      .map((one) => comparedOf(shownObject(one, targets(side))));
  const secrets = new Secrets();
  const { equal, ...differences } = diffObjects(objectsAt("before"), objectsAt("after"), secrets);
  const services = servicesAmong(
    changedIn(differences.collections),
    owner,
    drafted,
    files,
    secrets,
  );
  return {
    equal: equal && skipped.length === 0,
    services,
    ...differences,
    leftOut: kept.length,
    skipped,
  };
}

/** A WorkloadEntry that the sink has generated is an endpoint of its service. */
function servicesAmong(
  changed: readonly ObjectName[],
  owner: string,
  { cluster, targets }: Drafted,
  files: Snapshot,
  secrets: Secrets,
): ServiceChange[] {
  const stateAt = (side: "before" | "after"): ServiceState => ({
    object: readerOf(declaredObjects(cluster.servedFor(owner, side), targets(side)), (one) => one),
  });
  const live = [
    ...cluster.servedFor(owner, "before").own,
    ...cluster.servedFor(owner, "after").own,
  ];
  const parents = new Map(live.map((one) => [keyOf(one), parentOf(one)]));
  const workloads = Map.groupBy(changed.map(keyOf), (key) => serviceOf(parents.get(key) ?? ""));
  workloads.delete("");
  return diffServices({
    before: stateAt("before"),
    after: { ...stateAt("after"), isManifest: manifestsIn(files) },
    objects: [...changed, ...workloads.keys().map((name) => ({ kind: SERVICE_ENTRY, name }))],
    edited: [],
    secrets,
  }).map((one) => ({ ...one, objects: [...one.objects, ...workloads.get(one.name) ?? []] }));
}

/** Names the ways in which remote sources may make the result differ from what the sink does. */
function describeDoubts(
  { leftOut, equal }: Pick<DiffReport, "leftOut" | "equal">,
  { settings }: Snapshot,
  stored: Snapshot | undefined,
): string[] {
  const doubts: string[] = [];
  if (stored === undefined && leftOut > 0) {
    doubts.push(
      `assuming remote sources for ${plural(leftOut, "object")} that the files lack, so no ` +
        "deletion is shown; pass --store to tell them from removed services",
    );
  }
  if (mergeModeOf(settings) === "endpoints" && !equal) {
    doubts.push("endpoints that `merge: endpoints` added show as removed, but the sink keeps them");
  }
  return doubts;
}

function refuseReplica({ settings }: Snapshot, sink: string | undefined): void {
  const replica = replicaSink(settings);
  if (replica === undefined || replica.name !== (sink ?? replica.name)) return;
  throw new ClusterError(
    `${replica.name} is the sink of a receiver replica, so its objects belong to the sources; ` +
      "compare a source's configuration instead: " +
      "pinnace diff --kubeconfig FILE --owner SOURCE CONFIG",
  );
}

function describeMissing(namespaces: readonly string[]): string[] {
  if (namespaces.length === 0) return [];
  return [
    `the cluster has no namespace ${listFirst(namespaces, MAX_NAMES)}; ` +
    "the sink cannot write there until you create it",
  ];
}

function refuseExcluded(
  scopes: readonly Scope[],
  target: TargetCluster,
  flags: ClusterFlags,
): void {
  const excluded = [...new Set(scopes.map(({ namespace }) => namespace))]
    .filter((namespace) => target.namespaces?.includes(namespace) === false);
  if (excluded.length === 0) return;
  const list = flags.namespace === undefined ? "kubernetes.namespaces" : "--namespace";
  throw new ClusterError(
    `the configuration has objects in ${listFirst(excluded, MAX_NAMES)}, outside ${list}; ` +
      "add the namespaces there, or filter the objects with a `peers` rule for the sink",
  );
}

/** Throws unless every scope that the configuration has objects in was listed. */
function requireScopes(scopes: readonly Scope[], found: Search): void {
  const listed = new Set(found.listed.map(({ kind, namespace }) => `${kind}/${namespace}`));
  const missed = scopes.filter(({ kind, namespace }) =>
    !listed.has(`${kind}/`) && !listed.has(`${kind}/${namespace}`)
  );
  const lines = Array.from(Map.groupBy(missed, ({ kind }) => kind), ([kind, all]) => {
    const resource = resourceNameOf(kind);
    if (found.failed.some((one) => one.kind === kind && one.error.status === 404)) {
      return `cannot list ${kind} objects: the cluster has no CRD ${resource}; ` +
        "install or upgrade Istio's CRDs (the Helm chart istio/base)";
    }
    const namespaces = listFirst(all.map(({ namespace }) => namespace), MAX_NAMES);
    return `cannot list ${kind} objects in ${namespaces}: no permission; ` +
      `grant list on ${resource} there`;
  });
  if (lines.length > 0) throw new ClusterError(lines.join("\n"));
  requireListed(found);
}
