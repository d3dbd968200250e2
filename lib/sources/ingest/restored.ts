/**
 * After a restart, the stored snapshot is served before the sources' files are read, and the two
 * may differ. This file finds the objects that a source owned in that snapshot, so that no owner
 * changes, and rebuilds a source's objects from the snapshot if its file is lost.
 */
import { limitToNames } from "./limit_set.ts";
import type { SourceSet } from "./received.ts";
import type { KnownSource } from "./source.ts";
import { addMissing } from "./source_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

/** The parts of a restored snapshot that the table of sources needs. */
export interface Restored {
  /** All resources of the snapshot, by kind. */
  readonly served: Collections;
  /** The source of each resource. See `Snapshot.origins`. */
  readonly origins: Collections;
}

/** Returns the resources that a source owned. `served` is its part of the snapshot. */
export function ownedBefore({ accepted, hosts }: KnownSource, served: Collections): Collections {
  const owned = limitToNames(hosts.complete(accepted.collections), served);
  // The set may be newer than the snapshot, and have an owned host under another name.
  return addMissing({ ...accepted, collections: owned }, served).collections;
}

/** Rebuilds a lost set from the snapshot. Empty upstream versions make the source resend all. */
export function rebuiltSet(collections: Collections): SourceSet {
  const emptyVersions = (collection: Iterable<{ readonly name: string }>) =>
    new Map(Array.from(collection, ({ name }) => [name, ""] as const));
  const upstreamVersions = new Map(
    [...collections].map(([kind, all]) => [kind, emptyVersions(all)] as const),
  );
  return { collections, upstreamVersions };
}
