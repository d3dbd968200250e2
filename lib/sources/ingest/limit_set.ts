/** Counts the resources of a source, and filters them by namespace, kind or name. */
import { matchesAny } from "../../base/util/pattern.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { findExposedEntries, lackingTls } from "../../core/safety/resolve/exposed_entries.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { SourceSet } from "./received.ts";
import { applyPush } from "./source_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

/** Returns the number of resources by kind. Omits empty kinds. */
export function countByKind(collections: Collections): Record<string, number> {
  const counts = [...collections].map(([kind, { size }]) => [kind, size] as const);
  return Object.fromEntries(counts.filter(([, size]) => size > 0));
}

/**
 * Drops the resources outside `namespaces` (empty: all) and `kinds` (absent: all), and the entries
 * that would lose their TLS with them. If such an entry `stays`, it only loses its backends.
 * Returns the same set if nothing is dropped.
 */
export function limitTo(
  set: SourceSet,
  namespaces: readonly string[],
  kinds?: readonly string[],
  stays: (entry: Resource) => boolean = () => false,
): SourceSet {
  if (namespaces.length === 0 && kinds === undefined) return set;
  const patterns = namespaces.length === 0 ? ["*"] : namespaces;
  const isOutside = (kind: string, { name }: Resource): boolean =>
    kinds?.includes(kind) === false || !matchesAny(patterns, namespaceOf(name));
  const exposed = findExposedEntries(
    set.collections.get(SERVICE_ENTRY) ?? [],
    set.collections.get(RULE) ?? [],
    (rule) => isOutside(RULE, rule),
  );
  const rest = without(
    set,
    (kind, one) => isOutside(kind, one) || (kind === SERVICE_ENTRY && exposed.has(one.name)),
  );
  const emptied = exposed.keys().map((name) => set.collections.get(SERVICE_ENTRY)!.get(name)!)
    .filter((entry) => !isOutside(SERVICE_ENTRY, entry) && stays(entry));
  return withEmptiedEntries(rest, [...emptied]);
}

/** Puts entries that lack their TLS rule into a set, without their backends. */
export function withEmptiedEntries(set: SourceSet, entries: readonly Resource[]): SourceSet {
  if (entries.length === 0) return set;
  const resources = entries.map((entry) => ({ resource: lackingTls(entry), upstreamVersion: "" }));
  const head = { incremental: true };
  return applyPush(set, { head, kindName: SERVICE_ENTRY, resources, removed: [] });
}

/** Returns the same set if nothing is dropped. */
export function without(
  set: SourceSet,
  isDropped: (kind: string, resource: Resource) => boolean,
): SourceSet {
  const collections = new Map(set.collections);
  const versions = new Map(set.upstreamVersions);
  for (const [kind, collection] of set.collections) {
    const outside: string[] = [];
    for (const resource of collection) if (isDropped(kind, resource)) outside.push(resource.name);
    if (outside.length === 0) continue;
    collections.set(kind, collection.patch([], outside));
    const remaining = new Map(versions.get(kind));
    for (const name of outside) remaining.delete(name);
    versions.set(kind, remaining);
  }
  const same = [...collections].every(([kind, collection]) =>
    set.collections.get(kind) === collection
  );
  return same ? set : { collections, upstreamVersions: versions };
}

/** Returns the resources of `collections` whose names are also in `others`. */
export function limitToNames(collections: Collections, others: Collections): Collections {
  return new Map([...collections].map(([kind, collection]) => {
    const other = others.get(kind);
    const outside: string[] = [];
    for (const { name } of collection) if (other?.get(name) === undefined) outside.push(name);
    return [kind, collection.patch([], outside)];
  }));
}

/** Whether `collections` has every name that `others` has. */
export function coversNames(collections: Collections, others: Collections): boolean {
  return [...others].every(([kind, other]) =>
    (collections.get(kind)?.diff(other).removed.length ?? other.size) === 0
  );
}
