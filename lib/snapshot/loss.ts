/** Finds the resources that a change removes from a mesh. */
import type { Resource } from "../model/resource.ts";
import { type Labels, readEndpointSource, readWorkloadLabels } from "../wire/entry_head.ts";
import type { Collection } from "./collection.ts";
import { isOutOfService } from "./instances.ts";

/** Removals within this many milliseconds count as one loss. */
export const LOSS_WINDOW = 60_000;

type Collections = ReadonlyMap<string, Collection>;

/**
 * Returns the names of lost resources by kind, omitting kinds with no losses. A resource is lost if
 * it is removed. A ServiceEntry is also lost if it loses all its endpoints, inline or selected,
 * unless its registry reports them out of service.
 */
export function listLosses(
  before: Collections,
  after: Collections,
): ReadonlyMap<string, readonly string[]> {
  const losses = new Map<string, readonly string[]>();
  for (const [kind, old] of before) {
    if (old.size === 0) continue;
    const removed = after.get(kind)?.diff(old).removed ?? Array.from(old, ({ name }) => name);
    const lost = kind === "ServiceEntry" ? removed.concat(listEmptied(before, after)) : removed;
    if (lost.length > 0) losses.set(kind, lost);
  }
  return losses;
}

/** Like {@link listLosses}, but returns counts. */
export function countLosses(before: Collections, after: Collections): ReadonlyMap<string, number> {
  return new Map(listLosses(before, after).entries().map(([kind, { length }]) => [kind, length]));
}

function listEmptied(before: Collections, after: Collections): string[] {
  const [old, entries] = [before.get("ServiceEntry")!, after.get("ServiceEntry")];
  if (entries === undefined) return [];
  const [had, has] = [new Workloads(before), new Workloads(after)];
  const emptied: string[] = [];
  for (const entry of has.dropsLabelsOf(had) ? entries : entries.diff(old).changed) {
    const previous = old.get(entry.name);
    if (previous === undefined) continue;
    const { inline, selector } = readEndpointSource(entry.bytes);
    if (inline || has.includes(entry, selector) || isOutOfService(entry)) continue;
    const was = readEndpointSource(previous.bytes);
    // A selector without WorkloadEntries may select pods, so removing it is a loss too.
    const hadEndpoints = was.selector && (!selector || had.includes(previous, was.selector));
    if (was.inline || hadEndpoints) emptied.push(entry.name);
  }
  return emptied;
}

/** The WorkloadEntries of a set of collections. Indexed on first use, which most changes avoid. */
class Workloads {
  readonly #entries: Collection | undefined;
  /** The labels of the entries, indexed by namespace and label. */
  #index: Map<string, Labels[]> | undefined;

  constructor(collections: Collections) {
    this.#entries = collections.get("WorkloadEntry");
  }

  /** Whether an entry of `before` was removed or lost one of its labels. */
  dropsLabelsOf(before: Workloads): boolean {
    const old = before.#entries;
    if (old === undefined || old.size === 0) return false;
    const diff = this.#entries?.diff(old);
    return diff === undefined || diff.removed.length > 0 || diff.changed.some(({ name, bytes }) => {
      const previous = old.get(name);
      return previous && !matches(readWorkloadLabels(previous.bytes), readWorkloadLabels(bytes));
    });
  }

  /** Whether `selector` matches an entry in the service's namespace. Empty matches none. */
  includes(service: Resource, selector: Labels | undefined): boolean {
    if (!selector?.size) return false;
    const index = this.#index ??= this.#buildIndex();
    const fewest = keysOf(service, selector).map((key) => index.get(key) ?? [])
      .reduce((a, b) => (b.length < a.length ? b : a));
    return fewest.some((labels) => matches(selector, labels));
  }

  #buildIndex(): Map<string, Labels[]> {
    const index = new Map<string, Labels[]>();
    for (const entry of this.#entries ?? []) {
      const labels = readWorkloadLabels(entry.bytes);
      for (const key of keysOf(entry, labels)) {
        if (!index.has(key)) index.set(key, []);
        index.get(key)!.push(labels);
      }
    }
    return index;
  }
}

function keysOf({ name }: Resource, labels: Labels): string[] {
  const namespace = name.slice(0, name.indexOf("/") + 1);
  return Array.from(labels, ([key, value]) => `${namespace}${key}=${value}`);
}

function matches(selector: Labels, labels: Labels): boolean {
  return selector.entries().every(([key, value]) => labels.get(key) === value);
}
