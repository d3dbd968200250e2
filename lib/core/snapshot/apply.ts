/** Applies a config load's changes to a snapshot. The result shares all unchanged data with it. */
import type { CollectionChange } from "../../base/model/change.ts";
import type { Resource } from "../../base/model/resource.ts";
import { runToCompletion } from "../../base/util/run_to_completion.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { Collection } from "./collection.ts";
import { makeSnapshot, NO_MANIFESTS, type Snapshot } from "./snapshot.ts";

/**
 * Pseudo-kinds under which a load lists its services and manifests, which are not Istio objects.
 */
const SERVICE = "Service";
const MANIFEST = "Manifest";

export interface ApplyOptions {
  /** Whether the changes are the complete state, so that unlisted resources are removed. */
  readonly full: boolean;
}

/** Resources processed per step, about one millisecond of work. */
const STEP_SIZE = 250;

/**
 * Returns `base` with the changes and settings applied, or `base` itself if nothing changes. Throws
 * a RangeError or TypeError if the changes are inconsistent, which indicates a bug in their
 * producer.
 */
export function applyChanges(...args: Parameters<typeof applyChangesInSteps>): Snapshot {
  return runToCompletion(applyChangesInSteps(...args));
}

/**
 * Like {@link applyChanges}, but yields between steps. A small change takes one step. Sorted names
 * are fastest, because each step then touches few leaves.
 */
export function* applyChangesInSteps(
  base: Snapshot,
  changes: readonly CollectionChange[],
  settings: Settings,
  { full }: ApplyOptions,
): Generator<void, Snapshot> {
  const byKind = new Map(changes.map((change) => [change.kind, change]));
  if (byKind.size < changes.length) {
    throw new TypeError("duplicate kind in the changes of one load");
  }
  function* patch(kind: string, before: Collection): Generator<void, Collection> {
    const change = byKind.get(kind);
    byKind.delete(kind);
    const removed = full ? namesNotIn(before, change?.names) : change?.removed ?? [];
    let collection = before;
    for (let from = 0; from < removed.length; from += STEP_SIZE) {
      collection = collection.patch([], removed.slice(from, from + STEP_SIZE));
      if (from + STEP_SIZE <= removed.length) yield;
    }
    for (const resources of change === undefined ? [] : unpack(change)) {
      collection = collection.patch(resources, []);
      if (resources.length === STEP_SIZE) yield;
    }
    return collection;
  }
  const collections = new Map<string, Collection>();
  for (const [kind, before] of base.collections) collections.set(kind, yield* patch(kind, before));
  const services = yield* patch(SERVICE, base.services);
  const manifests = yield* patch(MANIFEST, base.manifests ?? NO_MANIFESTS);
  if (byKind.size > 0) throw new TypeError(`changes contain unknown kinds: ${[...byKind.keys()]}`);
  const some = manifests.size === 0 ? {} : { manifests };
  const next = makeSnapshot({ collections, services, ...some, settings });
  return next.id === base.id ? base : next;
}

/** Yields the resources of a change, one step at a time. Their bytes are views into its buffer. */
function* unpack(
  { kind, names, versions, lengths, bytes }: CollectionChange,
): Iterable<Resource[]> {
  if (Math.min(versions.length, lengths.length) < names.length) {
    throw new RangeError(
      `change to ${kind} has ${names.length} names but fewer versions or lengths`,
    );
  }
  let at = 0;
  for (let from = 0; from < names.length; from += STEP_SIZE) {
    yield names.slice(from, from + STEP_SIZE).map((name, i) => (
      { name, version: versions[from + i]!, bytes: bytes.subarray(at, at += lengths[from + i]!) }
    ));
  }
  if (at !== bytes.length) {
    throw new RangeError(
      `change to ${kind} has ${bytes.length} bytes but its lengths sum to ${at}`,
    );
  }
}

/** Returns the names in the collection that are not in `names`. */
function namesNotIn(collection: Collection, names: readonly string[] = []): string[] {
  if (collection.size === 0) return [];
  const named = new Set(names);
  return Array.from(collection, (resource) => resource.name).filter((name) => !named.has(name));
}
