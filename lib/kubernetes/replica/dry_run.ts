/** Tells what a replica would refuse of a source's objects, without taking a Lease or port. */
import { systemSlices } from "../../base/util/slices.ts";
import type { DryRun } from "../../base/model/dry_run.ts";
import { mergeModeOf } from "../../base/model/settings.ts";
import { dryRunInCluster } from "../sink/dry_run.ts";
import { standInFor } from "../sink/live/placement.ts";
import { isRestricted } from "../../sources/grants/rights.ts";
import { emptySnapshot } from "../../core/snapshot/snapshot.ts";
import { PortTable } from "../../sites/tunnel/port_table.ts";
import { SnapshotViews } from "../../core/view/select.ts";
import type { DeliveryState, DryRunRequest } from "../../sources/receiver/backend.ts";
import type { ReplicaContext } from "./delivery.ts";
import { FollowedSites } from "./followed_sites.ts";
import { SourceRivals } from "./sharing/rivals.ts";
import { sitePlanner } from "./sharing/site_plan.ts";
import { mayWrite } from "./source_delivery.ts";
import { Rewriter } from "./tunnel/rewriter.ts";
import { isWithdrawn } from "./withdrawn.ts";

export async function dryRunOnReplica(
  context: ReplicaContext,
  { source, owner, state: sent, isComplete }: DryRunRequest,
  signal: AbortSignal,
): Promise<DryRun> {
  const { cluster, directory, settings, select, mayHave } = context;
  const { grants } = sent;
  const all = { ...emptySnapshot(settings()), collections: sent.collections };
  const { collections } = select === undefined ? all : new SnapshotViews().of(select, all);
  const state = await withDraftPorts(context, source, { ...sent, collections });
  using followed = new FollowedSites(directory, () => {});
  const sites = sitePlanner((site) => followed.siteFacts(site));
  const limits = grants && isRestricted(grants) ? grants : undefined;
  const recorded = () => directory.siteFacts(owner)?.offers;
  return await dryRunInCluster(
    {
      ...{ cluster, owner, settings, isComplete },
      sitePlanner: () => mergeModeOf(settings()) === "refuse" ? undefined : sites,
      rivals: new SourceRivals({ sites: directory, followed, recorded, mayHave }),
      mayWrite: (name, namespace) => mayWrite(settings(), name, namespace),
      grantsOf: limits && (() => limits),
    },
    { ...state, isWithdrawn: (object) => isWithdrawn(object, grants) },
    AbortSignal.any([signal, cluster.signal]),
  );
}

/** Gives tunnelled objects the ports that they have or would get, and reserves none. */
async function withDraftPorts(
  { directory, leases, settings }: ReplicaContext,
  source: string,
  state: DeliveryState,
): Promise<DeliveryState> {
  const tunnel = settings().receive?.tunnel;
  if (tunnel === undefined) return state;
  const slices = systemSlices();
  const rewriter = new Rewriter(standInFor(leases.namespace, source));
  const objects = await slices.finish(rewriter.wanted(state));
  const wanted = new Map(objects.entries().map(([key, { endpoints }]) => [key, endpoints.flat()]));
  const ports = directory.records.values().flatMap(({ port }) => port === undefined ? [] : [port]);
  const table = new PortTable(ports, { ...tunnel, now: directory.now });
  const refused = table.assign(source, wanted);
  const portOf = (target: string) => table.portOf(source, target);
  return await slices.finish(rewriter.apply(state, { portOf, refused }));
}
