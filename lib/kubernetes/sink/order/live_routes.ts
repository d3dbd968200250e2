/**
 * Objects are written one at a time, so a write can leave a route in the cluster without its subset
 * or endpoints. This tells whether given writes ("steps") would break a route in that way, whoever
 * owns the route. No I/O.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { ROUTE, RULE, trafficObjectOf } from "../../../core/safety/resolve/host_changes.ts";
import {
  type Need,
  routedSubsets,
  subsetLabels,
  type SubsetName,
  type TrafficObject,
  unmetNeeds,
} from "../../../core/safety/resolve/needs.ts";
import { withReferences } from "../live/cluster_change.ts";
import { ClusterDestination, type ClusterView } from "./cluster_destination.ts";
import { splitKey } from "../live/index_keys.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { type LiveObject, summarizeDesired } from "../live/objects.ts";
import { deleteStep, type StepHistory, type WriteStep } from "../plan/step.ts";
import { entriesSelecting } from "../workloads/selection.ts";

/** Caches what it reads from the cluster, so create a new one for each decision. */
export class LiveRoutes {
  readonly #objects: ObjectIndex;
  readonly #owner: string | undefined;
  readonly #reader: ClusterDestination;
  readonly #byHost = new Map<string, readonly TrafficObject[]>();

  constructor(view: ClusterView, progress: StepHistory) {
    this.#objects = view.objects;
    this.#owner = view.owner;
    this.#reader = new ClusterDestination(view, progress);
  }

  /** Returns the hosts whose subsets a step can change or start to use. */
  hostsOf(step: WriteStep): readonly string[] {
    if (step.isDryRun || step.departure || step.endpoints) return [];
    if (step.parent !== undefined) {
      const entries = step.verb === "update" ? entriesSelecting(step.live!, this.#objects) : [];
      return entries.flatMap(({ hosts }) => hosts);
    }
    if (step.kind === SERVICE_ENTRY) {
      return step.resource ? summarizeDesired(step.resource).hosts : [];
    }
    if (step.kind !== RULE && step.kind !== ROUTE) return [];
    const { before, after } = withReferences(step);
    return [...new Set([...before?.hosts ?? [], ...after?.hosts ?? []])];
  }

  /** Whether `steps`, made after `earlier`, leave a route newly without a subset or endpoints. */
  breaks(steps: readonly WriteStep[], earlier: readonly WriteStep[] = []): boolean {
    const hosts = new Set(steps.flatMap((step) => this.hostsOf(step)));
    const all = [...earlier, ...steps];
    const changesRoute = all.some(({ kind }) => kind === ROUTE);
    return hosts.values().filter((host) => changesRoute || this.#read(host).length > 0)
      .some((host) => this.#newNeeds(earlier, all, host).length > 0);
  }

  /** Returns the routes of other owners that a step breaks, once the entries that it replaces are gone. */
  foreignRoutesBrokenBy(step: WriteStep, orphans: readonly LiveObject[]): LiveObject[] {
    const removalsFor = (host: string): WriteStep[] =>
      step.kind === SERVICE_ENTRY
        ? orphans.filter(({ hosts }) => hosts.includes(host)).map((one) => deleteStep(one))
        : [];
    const names = this.#hostsRoutedByOthers(step)
      .flatMap((host) => this.#newNeeds([], [step, ...removalsFor(host)], host))
      .map(({ route }) => route.name);
    return [...new Set(names)].flatMap((name) => this.#objects.get(ROUTE, name) ?? [])
      .filter(({ owner }) => owner !== this.#owner);
  }

  /**
   * Whether a step removes the last definition of a working subset to which another owner routes. A
   * host without an entry counts too, because its next owner may be writing one.
   */
  dropsForeignSubset(step: WriteStep): boolean {
    if (step.kind !== RULE || step.live === undefined) return false;
    return this.#hostsRoutedByOthers(step).some((host) => {
      const before = this.#read(host);
      const used = before.filter(({ kind, isForeign }) => kind === ROUTE && isForeign)
        .flatMap(({ spec }) => routedSubsets(spec).filter((one) => one.host === host));
      if (used.length === 0) return false;
      const after = withSteps(before, [step]);
      const failing = new Set(this.#needsAfter([], host).map(({ subset }) => subset));
      return used.some((one) =>
        !failing.has(one.subset) && isDefined(one, before) && !isDefined(one, after)
      );
    });
  }

  #hostsRoutedByOthers(step: WriteStep): string[] {
    return this.hostsOf(step).filter((host) =>
      this.#objects.find(splitKey(host)).values().some(({ owner }) => owner !== this.#owner)
    );
  }

  #newNeeds(before: readonly WriteStep[], after: readonly WriteStep[], host: string): Need[] {
    const needs = this.#needsAfter(after, host);
    const known = new Set(needs.length > 0 ? this.#needsAfter(before, host).map(idOf) : []);
    return needs.filter((need) => !known.has(idOf(need)));
  }

  #needsAfter(steps: readonly WriteStep[], host: string): Need[] {
    const routed = this.#read(host);
    const objects = withSteps(routed.length > 0 ? routed : this.#backendsOf(host), steps);
    const changed = new Set(steps.map(keyOf));
    const workloads = objects
      .filter(({ kind, spec }) => kind === SERVICE_ENTRY && spec.workloadSelector)
      .flatMap((entry) => [...this.#reader.workloadsOf(entry)])
      .filter((one) => !changed.has(keyOf(one)));
    return unmetNeeds([...objects, ...workloads]).filter((need) => need.host === host);
  }

  /** Returns the routes, rules and entries of a host, or nothing if no route uses its subsets. */
  #read(host: string): readonly TrafficObject[] {
    if (!this.#byHost.has(host)) {
      const routes = [...this.#reader.objectsFor(ROUTE, host)];
      this.#byHost.set(host, routes.length > 0 ? [...routes, ...this.#backendsOf(host)] : []);
    }
    return this.#byHost.get(host)!;
  }

  #backendsOf(host: string): TrafficObject[] {
    return [RULE, SERVICE_ENTRY].flatMap((kind) => [...this.#reader.objectsFor(kind, host)]);
  }
}

function withSteps(
  objects: readonly TrafficObject[],
  steps: readonly WriteStep[],
): TrafficObject[] {
  const changed = new Set(steps.map(keyOf));
  return [
    ...objects.filter((one) => !changed.has(keyOf(one))),
    ...steps.flatMap(({ kind, resource }) => resource ? trafficObjectOf(kind, resource) : []),
  ];
}

function isDefined({ host, subset }: SubsetName, objects: readonly TrafficObject[]): boolean {
  return objects.some(({ spec }) =>
    spec.host?.toLowerCase() === host && subsetLabels(spec, subset)
  );
}

function idOf({ route, subset, lacks }: Need): string {
  return `${route.name} ${subset} ${lacks}`;
}
