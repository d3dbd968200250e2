/** Runs the dry run of a source against this receiver's back end. It is loaded on first use. */
import { systemSlices } from "../../base/util/slices.ts";
import { BlockedChanges } from "../../sources/ingest/blocked_changes.ts";
import { dryRunInUnion } from "../../sources/ingest/dry_run.ts";
import { HostCompletion } from "../../sources/ingest/host_completion.ts";
import type { AcceptedPush } from "../../sources/ingest/received.ts";
import { prepareAdmission } from "../../sources/ingest/source_admission.ts";
import type { SourceMerge } from "../../sources/ingest/source_context.ts";
import { policyOf, siteSourceName, type SourceRules } from "../../sources/ingest/source_rules.ts";
import { emptySet } from "../../sources/ingest/source_set.ts";
import type { Sources } from "../../sources/ingest/sources.ts";
import {
  screenPush,
  type SourceTunnels,
  type TunnelScreen,
} from "../../sources/ingest/tunnelled.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { type DryRun, MAX_REFUSALS } from "../../base/model/dry_run.ts";
import { kubernetesSinks } from "../../base/model/kubernetes_sinks.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { TunnelSettings, TunnelTarget } from "../../base/model/tunnel.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import { withStandIns } from "../../sources/receiver/single/tunnel/stand_ins.ts";
import type { DryRunSource } from "../../sources/receiver/stream/dry_runs.ts";
import { isRestricted, rankingNamespaces } from "../../sources/grants/rights.ts";
import { emptySnapshot } from "../../core/snapshot/snapshot.ts";
import { isMarked } from "../../sites/tunnel/marks.ts";
import { type PortLease, PortTable } from "../../sites/tunnel/port_table.ts";
import { endpointsOf, targetsOf } from "../../sites/tunnel/targets.ts";
import { type LeavingObject, leavingObjects } from "./loopback_routes.ts";
import { LoopbackObjects } from "../../core/snapshot/loopback_objects.ts";

export interface DryRunHost {
  readonly settings: Settings;
  /** With the rules of invited sites. */
  readonly rules: SourceRules;
  readonly backend: ReceiverBackend;
  readonly sources: Pick<Sources, "has" | "inboundSets">;
  readonly merge: Pick<SourceMerge, "allow" | "conflictsOf">;
  readonly tunnels: Pick<SourceTunnels, "refusal"> | undefined;
  /** The tunnel ports of a single receiver. */
  readonly portLeases: readonly PortLease[];
  readonly isIpv6Mesh: boolean;
}

export async function dryRunOfSource(
  host: DryRunHost,
  source: DryRunSource,
  sent: readonly AcceptedPush[],
  signal: AbortSignal,
): Promise<DryRun> {
  const result = await judge(host, source, sent, signal);
  const refused = new Set(result.refused.map(keyOf));
  const loopback = leavingAmong(sent, host.settings)
    .filter((one) => !refused.has(keyOf(one)))
    .slice(0, MAX_REFUSALS)
    .map(({ name, address }) => ({ name, address }));
  return loopback.length === 0 ? result : { ...result, loopback };
}

/** A tunnelled object leaves with the receiver's address, or not at all. */
function leavingAmong(pushes: readonly AcceptedPush[], settings: Settings): LeavingObject[] {
  const empty = emptySnapshot(settings);
  const collections = new Map(empty.collections);
  for (const { kindName: kind, resources } of pushes) {
    if (kind === undefined) continue;
    const direct = resources.map(({ resource }) => resource).filter((one) => !isMarked(kind, one));
    collections.set(kind, collections.get(kind)!.patch(direct, []));
  }
  return leavingObjects({ ...empty, collections }, new LoopbackObjects());
}

async function judge(
  host: DryRunHost,
  source: DryRunSource,
  sent: readonly AcceptedPush[],
  signal: AbortSignal,
): Promise<DryRun> {
  const { settings, rules, backend, sources, merge } = host;
  const grants = policyOf(source, rules);
  if (grants === undefined) throw new Error(`no rule allows source ${source.name}`);
  const owner = grants.site === undefined ? source.name : siteSourceName(grants.site);
  const hosts = new HostCompletion();
  hosts.setDomain(rules.domain);

  // 1. Each object is judged on its own.
  const screen: TunnelScreen = {
    stream: source.mayTunnel ? conversionFor(owner, backend) : undefined,
    guard: isRestricted(grants) ? host.tunnels : undefined,
    grants,
  };
  const slices = systemSlices();
  const pushes: AcceptedPush[] = [];
  for (const push of sent) {
    const screened = await slices.finish(screenPush(push, screen));
    pushes.push(await slices.finish(prepareAdmission(screened, grants, hosts, host.isIpv6Mesh)));
  }
  signal.throwIfAborted();

  // 2. The cluster of a replica judges them together.
  if (backend.dryRun !== undefined) {
    const { set, blocked } = BlockedChanges.NONE.apply(emptySet(), pushes);
    const state = {
      collections: hosts.complete(set.collections),
      refused: blocked.refused,
      grants,
    };
    const isComplete = pushes.every(({ head }) => !head.incremental);
    return await backend.dryRun({ source: source.name, owner, state, isComplete }, signal);
  }

  // 3. So does the union of a single receiver. It ranks a source by its limits, also a new one.
  using undo = new DisposableStack();
  if (!sources.has(owner)) {
    merge.allow(owner, rankingNamespaces(grants), grants.confined);
    undo.defer(() => merge.allow(owner, []));
  }
  const tunnel = source.mayTunnel ? settings.receive?.tunnel : undefined;
  const result = dryRunInUnion({
    stored: sources.inboundSets().get(owner) ?? new Map(),
    others: merge.conflictsOf(owner)!,
    guardLimit: settings.push.guard,
    blocked: tunnel === undefined ? [] : withoutPorts(sent, owner, tunnel, host.portLeases),
    grants,
    hosts,
  }, pushes);
  const hasCluster = kubernetesSinks(settings).length > 0;
  if (!hasCluster || result.pending === 0) return result;
  return { ...result, untested: "its cluster judges a new or changed object only after a push" };
}

/** Converts tunnelled objects as the stream of a tunnel does, without asking for ports. */
function conversionFor(
  owner: string,
  { publishesSources }: ReceiverBackend,
): TunnelScreen["stream"] {
  return {
    convert: (kind, resource) => {
      const found = endpointsOf(kind, resource);
      if ("unsupported" in found) return found.unsupported;
      return publishesSources ? withStandIns(kind, resource, found, owner) : resource;
    },
    taken: () => Promise.resolve(),
    [Symbol.dispose]: () => {},
  };
}

/** Assigns ports in a draft of the table, and returns the objects that would get none. */
function withoutPorts(
  pushes: readonly AcceptedPush[],
  owner: string,
  settings: TunnelSettings,
  leases: readonly PortLease[],
): BlockedObject[] {
  const wanted = new Map<ObjectName, readonly TunnelTarget[]>();
  for (const { kindName: kind = "", resources } of pushes) {
    for (const { resource } of resources.filter(({ resource }) => isMarked(kind, resource))) {
      const found = targetsOf(kind, resource);
      if ("targets" in found) wanted.set({ kind, name: resource.name }, found.targets);
    }
  }
  const refused = new PortTable(leases, { ...settings, now: Date.now() }).assign(owner, wanted);
  return Array.from(refused, ([object, cause]) => ({ ...object, ...cause }));
}
