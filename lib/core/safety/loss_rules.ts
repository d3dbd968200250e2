/**
 * The guard holds a change that loses too many objects. An object is lost if it is removed, and a
 * service also if it loses all its hosts or endpoints. This file finds such losses and the changes
 * that cause them, both in snapshots and in clusters.
 */
import { LabelledItems } from "../../base/util/indexes/label_indexes.ts";
import type { Labels } from "../../base/util/indexes/selector_index.ts";
import { keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { machinesName, movedServiceOf } from "../../base/model/cluster_move.ts";
import { generatorsOf } from "../../base/model/generated_names.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../snapshot/instances.ts";

/** The fields that decide a loss. `labels` are a WorkloadEntry's; the rest are a ServiceEntry's. */
export interface Outline {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly hasOwnEndpoints: boolean;
  readonly selector: Labels | undefined;
  readonly isOutOfService: boolean;
  readonly labels: Labels;
}

export interface OutlineChange extends ObjectName {
  readonly before: Outline | undefined;
  readonly after: Outline | undefined;
}

/** Looks up the objects of a set by labels. Results may include changed objects, in any version. */
export interface Selections {
  workloadsSelectedBy(namespace: string, selector: Labels): IteratorObject<string>;
  servicesSelecting(namespace: string, labels: Labels): Iterable<string>;
  service(name: string): Outline | undefined;
}

/** Bounds the work for a chain of services that each hand their workloads to the next. */
const MAX_ROUNDS = 8;

/** The changes to one set of objects. */
export class ChangeSet {
  readonly #changes: readonly OutlineChange[];
  readonly #selections: Selections;
  readonly #services = new Map<string, OutlineChange>();
  readonly #workloads = new Map<string, OutlineChange>();
  readonly #indexes: { before?: LabelledItems; after?: LabelledItems } = {};

  constructor(changes: readonly OutlineChange[], selections: Selections) {
    this.#changes = changes;
    this.#selections = selections;
    for (const change of changes) {
      if (change.kind === SERVICE_ENTRY) this.#services.set(change.name, change);
      if (change.kind === WORKLOAD_ENTRY) this.#workloads.set(change.name, change);
    }
  }

  /**
   * Returns the lost objects. An object is lost if it is removed. A ServiceEntry is also lost if it
   * loses all its hosts, or all its endpoints, inline or selected, unless its registry reports them
   * out of service. Such an entry may itself be unchanged. The objects that `toCluster` derives
   * from a service are lost only with that service, and they replace the rules of its own name.
   */
  losses(): OutlineChange[] {
    const removed = this.#changes.filter(({ before, after }) => before && !after);
    const emptied = this.#affectedServices().filter((service) => this.#isEmptied(service));
    const lost = removed.concat(emptied.sort((a, b) => a.name < b.name ? -1 : 1));
    const services = new Set(
      lost.filter(({ kind }) => kind === SERVICE_ENTRY).map(({ name }) => name),
    );
    return lost.filter(({ kind, name }) => {
      const moved = RULE_KINDS.includes(kind)
        ? generatorsOf(kind, name).find((one) => this.#hasEntry(machinesName(one)))
        : undefined;
      const service = moved ?? movedServiceOf(name);
      return service === undefined || services.has(service);
    });
  }

  /**
   * Returns the keys of the changes to hold so that nothing is lost but the `allowed` objects.
   * `withDependents` returns the keys of all changes that wait if the given ones are held.
   */
  changesToHold(
    withDependents: (held: ReadonlySet<string>) => ReadonlySet<string>,
    allowed: ReadonlySet<string> = new Set(),
  ): Set<string> {
    const held = new Set<string>();
    let waiting: ReadonlySet<string> = new Set();
    // A held workload is missing from the service that it was to join, which may be lost in turn.
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const passing = this.#without(waiting);
      const losses = passing.losses().filter((loss) => !allowed.has(keyOf(loss)));
      if (losses.length === 0) return held;
      for (const cause of passing.#causesOf(losses)) held.add(keyOf(cause));
      waiting = withDependents(held);
    }
    for (const change of this.#changes.filter(narrowsSelection)) held.add(keyOf(change));
    return held;
  }

  /** Whether a version of a ServiceEntry has endpoints among the workloads of one side. */
  hasEndpoints(name: string, service: Outline, side: "before" | "after"): boolean {
    if (service.hasOwnEndpoints) return true;
    const { selector } = service;
    if (selector === undefined) return false;
    const namespace = namespaceOf(name);
    return this.#changedWorkloads(side).hasAny(namespace, selector) ||
      this.#selections.workloadsSelectedBy(namespace, selector)
        .some((workload) => !this.#workloads.has(workload));
  }

  /** Yields each lost object's own change, and those that take a workload from its old selector. */
  *#causesOf(losses: readonly OutlineChange[]): Generator<OutlineChange, void> {
    const visited = new Set<string>();
    for (const loss of losses) {
      if (loss.before !== loss.after) yield loss;
      const selector = loss.kind === SERVICE_ENTRY ? loss.before!.selector : undefined;
      if (selector === undefined) continue;
      const namespace = namespaceOf(loss.name);
      const selection = JSON.stringify([namespace, selector]);
      if (visited.has(selection)) continue;
      visited.add(selection);
      for (const name of this.#changedWorkloads("before").selectedBy(namespace, selector)) {
        const workload = this.#workloads.get(name)!;
        if (!hasLabels(workload.after?.labels, selector)) yield workload;
      }
    }
  }

  /** Whether the set has the entry before or after the changes. */
  #hasEntry(name: string): boolean {
    return this.#services.has(name) || this.#selections.service(name) !== undefined;
  }

  #without(keys: ReadonlySet<string>): ChangeSet {
    const changes = this.#changes.map((change) =>
      keys.has(keyOf(change)) ? { ...change, after: change.before } : change
    );
    return new ChangeSet(changes, this.#selections);
  }

  /** Returns the changed ServiceEntries, and those that may lose a workload. */
  #affectedServices(): OutlineChange[] {
    const services = new Map(this.#services);
    for (const workload of this.#workloads.values().filter(narrowsSelection)) {
      const namespace = namespaceOf(workload.name);
      for (const name of this.#selections.servicesSelecting(namespace, workload.before!.labels)) {
        if (services.has(name)) continue;
        const outline = this.#selections.service(name);
        services.set(name, { kind: SERVICE_ENTRY, name, before: outline, after: outline });
      }
    }
    return [...services.values()];
  }

  #isEmptied({ name, before, after }: OutlineChange): boolean {
    if (before === undefined || after === undefined) return false;
    const hosts = new Set(before.hosts);
    if (hosts.size > 0 && !after.hosts.some((host) => hosts.has(host))) return true;
    if (this.hasEndpoints(name, after, "after") || after.isOutOfService) return false;
    // A selector without WorkloadEntries may select pods, so removing it is a loss too.
    const losesSelector = before.selector !== undefined && after.selector === undefined;
    return losesSelector || this.hasEndpoints(name, before, "before");
  }

  #changedWorkloads(side: "before" | "after"): LabelledItems {
    if (this.#indexes[side] !== undefined) return this.#indexes[side];
    const index = new LabelledItems();
    for (const { name, [side]: outline } of this.#workloads.values()) {
      if (outline !== undefined) index.add(name, namespaceOf(name), outline.labels);
    }
    return this.#indexes[side] = index;
  }
}

/** Whether a workload loses a label, or a service starts to require one. */
function narrowsSelection({ kind, before, after }: OutlineChange): boolean {
  if (before === undefined) return false;
  if (kind === WORKLOAD_ENTRY) return !hasLabels(after?.labels, before.labels);
  return kind === SERVICE_ENTRY && !hasLabels(before.selector, after?.selector ?? {});
}

function hasLabels(labels: Labels | undefined, required: Labels): boolean {
  return Object.entries(required).every(([key, value]) => labels?.[key] === value);
}
