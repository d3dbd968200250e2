/**
 * From what a load changed to the next snapshot, which shares with the last one all that stayed.
 *
 * @module
 */
import type { CollectionChange } from "../model/change.ts";
import type { Resource } from "../model/resource.ts";
import { runThrough } from "../base/run_through.ts";
import type { Settings } from "../model/settings.ts";
import type { Collection } from "./collection.ts";
import { makeSnapshot, NO_MANIFESTS, type Snapshot } from "./snapshot.ts";

/** Kinds under which a load lists its services and manifests, which are no Istio objects. */
const SERVICE = "Service";
const MANIFEST = "Manifest";

/** Options of {@link applyChanges}. */
export interface ApplyOptions {
  /** The changes hold everything there is: what they do not name is gone. */
  readonly full: boolean;
}

/** Resources of one step: about a millisecond's work. */
const STEP = 250;

/**
 * `base` with these changes and settings; `base` itself where that changes nothing.
 * Throws RangeError or TypeError on changes that do not fit together: a bug of who made them.
 */
export function applyChanges(...what: Parameters<typeof applyingChanges>): Snapshot {
  return runThrough(applyingChanges(...what));
}

/** {@link applyChanges} in steps; a small change is one. Quickest where names are sorted: a step then touches few leaves. */
export function* applyingChanges(
  base: Snapshot,
  changes: readonly CollectionChange[],
  settings: Settings,
  { full }: ApplyOptions,
): Generator<void, Snapshot> {
  const byKind = new Map(changes.map((change) => [change.kind, change]));
  if (byKind.size < changes.length) throw new TypeError("a kind was changed twice in one load");
  function* patch(kind: string, before: Collection): Generator<void, Collection> {
    const change = byKind.get(kind);
    byKind.delete(kind);
    const removed = full ? others(before, change?.names) : change?.removed ?? [];
    let collection = before;
    for (let from = 0; from < removed.length; from += STEP) {
      collection = collection.patch([], removed.slice(from, from + STEP));
      if (from + STEP <= removed.length) yield;
    }
    for (const resources of change === undefined ? [] : unpack(change)) {
      collection = collection.patch(resources, []);
      if (resources.length === STEP) yield;
    }
    return collection;
  }
  const collections = new Map<string, Collection>();
  for (const [kind, before] of base.collections) collections.set(kind, yield* patch(kind, before));
  const services = yield* patch(SERVICE, base.services);
  const manifests = yield* patch(MANIFEST, base.manifests ?? NO_MANIFESTS);
  if (byKind.size > 0) throw new TypeError(`unknown kinds changed: ${[...byKind.keys()]}`);
  const some = manifests.size === 0 ? {} : { manifests };
  const next = makeSnapshot({ collections, services, ...some, settings });
  return next.id === base.id ? base : next;
}

/** The resources of a change, a step's at a time; their bytes are views of its buffer. */
function* unpack(
  { kind, names, versions, lengths, bytes }: CollectionChange,
): Iterable<Resource[]> {
  if (Math.min(versions.length, lengths.length) < names.length) {
    throw new RangeError(`a change of ${kind} has ${names.length} names, but less of the rest`);
  }
  let at = 0;
  for (let from = 0; from < names.length; from += STEP) {
    yield names.slice(from, from + STEP).map((name, i) => (
      { name, version: versions[from + i]!, bytes: bytes.subarray(at, at += lengths[from + i]!) }
    ));
  }
  if (at !== bytes.length) {
    throw new RangeError(`a change of ${kind} has ${bytes.length} bytes, its lengths sum to ${at}`);
  }
}

/** Names in the collection that are not among these. */
function others(collection: Collection, names: readonly string[] = []): string[] {
  if (collection.size === 0) return [];
  const named = new Set(names);
  return Array.from(collection, (resource) => resource.name).filter((name) => !named.has(name));
}
