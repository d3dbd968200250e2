/**
 * A blocked ServiceEntry may keep endpoints in the cluster that its source has removed. This
 * detects that, so that the block can be reported with `staleEndpoints`. No I/O.
 */
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { Dependences, type ObjectChange } from "../../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  hasStaleEndpoints,
  joinSuccessors,
} from "../../../core/safety/resolve/listed_endpoints.ts";
import { type ClusterChange, withReferences } from "../live/cluster_change.ts";
import type { ClusterView } from "./cluster_destination.ts";
import { configuredPorts, foldEntry, resourceOfLive } from "../live/live_resources.ts";
import { isGone, type LiveObject, parentOf, selectsGenerated } from "../live/objects.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { entriesSelecting, workloadsFor } from "../workloads/selection.ts";

interface Planned {
  readonly plan: ClusterPlan;
  readonly workloads: ClusterView;
}

/** Sets `staleEndpoints` on the blocks of entries. A stage that runs retains endpoints on purpose. */
export function withStaleMarks(
  blocked: readonly BlockedObject[],
  planned: Planned,
): readonly BlockedObject[] {
  const mayBeStale = ({ kind, code }: BlockedObject): boolean =>
    kind === SERVICE_ENTRY && code !== "staged";
  if (!blocked.some(mayBeStale)) return blocked;
  const entries = new Entries(planned);
  return blocked.map((one) =>
    mayBeStale(one) && entries.isStale(one.name) ? { ...one, staleEndpoints: true } : one
  );
}

class Entries {
  readonly #view: ClusterView;
  readonly #changes: readonly ClusterChange[];
  readonly #byKey: ReadonlyMap<string, ClusterChange>;
  /** The owner's generated WorkloadEntries, by the name of their entry. */
  readonly #generated: ReadonlyMap<string | undefined, readonly LiveObject[]>;
  readonly #dependences: Dependences<ClusterChange & ObjectChange>;

  constructor({ plan, workloads }: Planned) {
    const removals = plan.orphans.map((live) => ({ kind: live.kind, name: live.name, live }));
    this.#view = workloads;
    this.#changes = [...removals, ...plan.writes, ...plan.refused]
      .filter(({ kind }) => kind === SERVICE_ENTRY);
    this.#dependences = new Dependences(this.#changes.map(withReferences));
    this.#byKey = new Map(this.#changes.map((one) => [keyOf(one), one]));
    this.#generated = Map.groupBy(plan.owned.filter(isGenerated), parentOf);
  }

  isStale(name: string): boolean {
    const change = this.#byKey.get(keyOf({ kind: SERVICE_ENTRY, name }));
    const own = change?.resource ?? this.#view.desired.get(SERVICE_ENTRY)?.get(name);
    const planned = this.#dependences
      .newestOf(withReferences({ kind: SERVICE_ENTRY, name, live: change?.live, resource: own }))
      .map(({ resource }) => resource!);
    const newest = joinSuccessors(planned.map(this.#view.inlineOf));
    if (newest === undefined) return false;
    return this.#servedAs(name, change?.live)
      .some((served) => served === undefined || hasStaleEndpoints(served, newest));
  }

  /** Returns the entries that serve the owner's endpoints of that name, with only those. */
  #servedAs(name: string, live: LiveObject | undefined): (Resource | undefined)[] {
    const { objects } = this.#view;
    const served = live && !isGone(live) && !selectsGenerated(live) ? [resourceOfLive(live)] : [];
    const workloads = this.#generated.get(name) ?? this.#inheritedWith(live);
    for (const group of Map.groupBy(workloads, ({ selectedAs }) => selectedAs).values()) {
      const [entry] = entriesSelecting(group[0]!, objects);
      const ports = configuredPorts(group);
      if (entry !== undefined) served.push(foldEntry(entry, group, ports && { ports }));
    }
    return served;
  }

  /** A site that has inherited an entry annotates its WorkloadEntries with its own name for it. */
  #inheritedWith(entry: LiveObject | undefined): LiveObject[] {
    if (entry === undefined || !selectsGenerated(entry)) return [];
    const { objects, owner } = this.#view;
    const all = workloadsFor(objects, namespaceOf(entry.name), entry.selector![SELECTOR_KEY]!);
    return all.filter((one) => one.owner === owner).toArray();
  }
}

function isGenerated(live: LiveObject): boolean {
  return parentOf(live) !== undefined && !isGone(live);
}
