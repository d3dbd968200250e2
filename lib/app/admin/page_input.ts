/** Collects the state from which the pages, and the services of the status, are built. */
import type { Slices } from "../../base/util/slices.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import { HealthSurvey, type NamedHealth } from "./health_survey.ts";
import type { ServiceVerdicts } from "./service_states.ts";
import type { AdminSources } from "./sources.ts";
import type { Status } from "./status.ts";

export interface PageInput {
  readonly status: Status;
  /** The pinned snapshot, or else the published one. */
  readonly snapshot: Snapshot | undefined;
  /** The snapshots that the waves are served, by ID. */
  readonly waveSnapshots: ReadonlyMap<string, Snapshot>;
  /** On a replica, why `snapshot` may lack the services of other sites. */
  readonly incomplete?: string | undefined;
  /** The failing services, and then the degraded ones. */
  readonly ailing: readonly NamedHealth[];
  /** Absent while nothing is published. */
  readonly verdicts?: ServiceVerdicts;
  /** Undefined unless this is a receiver. */
  readonly fleet: Fleet | undefined;
  readonly consumers: readonly Consumer[];
  readonly sources: Pick<
    AdminSources,
    | "blocked"
    | "events"
    | "snapshots"
    | "rollout"
    | "checks"
    | "ailing"
    | "switches"
    | "tunnelRoute"
  >;
  readonly query: Readonly<Record<string, string | undefined>>;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** Runs a long computation in time slices, so that pushes continue. */
  readonly sliced: <Result>(work: Generator<void, Result>) => Promise<Result>;
}

export async function inputOf(
  sources: AdminSources,
  query: PageInput["query"],
  slices: Slices,
): Promise<PageInput> {
  const own = sources.published()?.snapshot;
  const { snapshot: published = own, incomplete } = own && await sources.withAllSites?.(own) || {};
  const status = sources.status();
  const { pin, waves } = status.rollout;
  const waveSnapshots = new Map(published && [[published.id, published]]);
  const ids = published ? [pin?.snapshot ?? [], waves.map((one) => one.snapshot)].flat() : [];
  for (const id of ids) {
    const found = waveSnapshots.get(id) ?? await sources.rollout.find(id);
    if (typeof found !== "string") {
      waveSnapshots.set(id, withInstances(found, sources.served?.(id)));
    }
  }
  const snapshot = pin === undefined ? published : waveSnapshots.get(pin.snapshot);
  const fleet = sources.fleet?.();
  const survey = snapshot && new HealthSurvey(snapshot, { status, fleet, sources });
  return {
    status,
    snapshot,
    ailing: survey === undefined ? [] : await slices.finish(survey.ailing()),
    incomplete,
    waveSnapshots,
    fleet,
    consumers: sources.consumers(),
    sources,
    query,
    now: Date.now(),
    sliced: (work) => slices.finish(work),
  };
}

/**
 * Returns a wave's snapshot with the registry instances that its peers get. Unhealthy endpoints
 * stay in it, because the pages show them with their state.
 */
function withInstances(snapshot: Snapshot, served: Snapshot | undefined): Snapshot {
  if (served === undefined) return snapshot;
  const entries = entriesOf(snapshot);
  const live = entriesOf(served).diff(entries).changed
    .filter(({ name }) => snapshot.services.get(name) === undefined);
  if (live.length === 0) return snapshot;
  const collections = new Map(snapshot.collections).set(SERVICE_ENTRY, entries.patch(live, []));
  return { ...snapshot, collections };
}
