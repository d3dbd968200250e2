/** Finds the resources that a change removes from a mesh. */
import { LabelledItems } from "../base/indexes/label_indexes.ts";
import { namespaceOf, type Resource } from "../model/resource.ts";
import { type Labels, readEndpointSource, readEntryHead } from "../wire/entry_head.ts";
import type { Collection } from "./collection.ts";
import { isOutOfService } from "./instances.ts";
import { labelsOfWorkload, selectorIndexes, workloadIndexes } from "./selection_indexes.ts";
import { WireError } from "../wire/wire_error.ts";

/** Removals within this many milliseconds count as one loss. */
export const LOSS_WINDOW = 60_000;

type Collections = ReadonlyMap<string, Collection>;

/**
 * Returns the names of lost resources by kind, omitting kinds with no losses. A resource is lost if
 * it is removed. A ServiceEntry is also lost if it loses all its hosts, or all its endpoints,
 * inline or selected, unless its registry reports them out of service.
 */
export function listLosses(
  before: Collections,
  after: Collections,
): ReadonlyMap<string, readonly string[]> {
  const losses = new Map<string, readonly string[]>();
  const workloads = new WorkloadChange(before, after);
  for (const [kind, old] of before) {
    if (old.size === 0) continue;
    const removed = after.get(kind)?.diff(old).removed ?? Array.from(old, ({ name }) => name);
    const lost = kind === "ServiceEntry"
      ? removed.concat(listEmptied(old, after.get(kind), workloads))
      : removed;
    if (lost.length > 0) losses.set(kind, lost);
  }
  return losses;
}

/** Like {@link listLosses}, but returns counts. */
export function countLosses(before: Collections, after: Collections): ReadonlyMap<string, number> {
  return new Map(listLosses(before, after).entries().map(([kind, { length }]) => [kind, length]));
}

/** Both lists must be in lower case. */
export function losesAllHosts(before: readonly string[], after: readonly string[]): boolean {
  return before.length > 0 && new Set(before).isDisjointFrom(new Set(after));
}

function hostsOf({ bytes }: Resource): string[] {
  try {
    return readEntryHead(bytes).hosts.map((host) => host.toLowerCase());
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return [];
  }
}

function listEmptied(
  old: Collection,
  entries: Collection | undefined,
  workloads: WorkloadChange,
): string[] {
  if (entries === undefined) return [];
  const changed = entries.diff(old).changed.map(({ name }) => name);
  return [...new Set([...changed, ...workloads.services])].sort().filter((name) => {
    const [previous, entry, namespace] = [old.get(name), entries.get(name)!, namespaceOf(name)];
    if (previous === undefined) return false;
    if (losesAllHosts(hostsOf(previous), hostsOf(entry))) return true;
    const { inline, selector } = readEndpointSource(entry.bytes);
    if (inline || workloads.has(namespace, selector) || isOutOfService(entry)) return false;
    const was = readEndpointSource(previous.bytes);
    // A selector without WorkloadEntries may select pods, so removing it is a loss too.
    return was.inline || (was.selector && (!selector || workloads.had(namespace, was.selector)));
  });
}

/** Tells what selectors match before and after a change. Valid until the next one is created. */
class WorkloadChange {
  /** The ServiceEntries that select the old state of a changed or removed WorkloadEntry. */
  readonly services = new Set<string>();
  readonly #after: LabelledItems | undefined;
  /** The names of the WorkloadEntries that were added, changed or removed. */
  readonly #touched: ReadonlySet<string> = new Set();
  /** The old state of those entries. */
  readonly #replaced = new LabelledItems();

  constructor(before: Collections, after: Collections) {
    const [old, now] = [before.get("WorkloadEntry"), after.get("WorkloadEntry")];
    const entries = after.get("ServiceEntry");
    if (entries === undefined || !(old?.size || now?.size)) return;
    // The indexes follow every change, so that the first loss does not have to build them.
    this.#after = now && workloadIndexes.of(now, old);
    const selectors = selectorIndexes.of(entries, before.get("ServiceEntry"));
    const { changed, removed } = old && now ? now.diff(old) : { changed: old ?? now!, removed: [] };
    this.#touched = new Set([...removed, ...Array.from(changed, ({ name }) => name)]);
    for (const name of this.#touched) {
      const entry = old?.get(name);
      if (entry === undefined) continue;
      const [namespace, labels] = [namespaceOf(name), labelsOfWorkload(entry)];
      this.#replaced.add(name, namespace, labels);
      for (const service of selectors.selecting(namespace, labels)) this.services.add(service);
    }
  }

  has(namespace: string, selector: Labels | undefined): boolean {
    return this.#after?.hasAny(namespace, recordOf(selector)) ?? false;
  }

  had(namespace: string, selector: Labels): boolean {
    const kept = this.#after?.selectedBy(namespace, recordOf(selector));
    return this.#replaced.hasAny(namespace, recordOf(selector)) ||
      (kept?.some((name) => !this.#touched.has(name)) ?? false);
  }
}

function recordOf(labels: Labels | undefined): Record<string, string> {
  return Object.fromEntries(labels ?? []);
}
