/**
 * A source with many objects usually changes few of them. This file computes the difference between
 * two versions of a source's objects, so that only the changes are written.
 */
import { MCP_RESOURCE_TYPE_URL } from "../../../base/model/kind.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { Collection } from "../../../core/snapshot/collection.ts";
import type { SourceSet } from "../received.ts";
import { UpstreamVersions } from "../upstream_versions.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);
const NO_VERSIONS = UpstreamVersions.of(new Map());

export interface SourceDiff {
  readonly kinds: readonly KindDiff[];
  /** Estimated size of the journal record, in bytes. */
  readonly size: number;
}

export interface KindDiff {
  readonly kind: string;
  readonly changed: readonly Resource[];
  readonly removed: readonly string[];
  readonly versionChanges: readonly (readonly [name: string, version: string])[];
}

/** Estimated index overhead per resource in a record, in bytes. */
const INDEX_OVERHEAD = 100;

/** Returns the changes from `from` to `to`. Unchanged kinds are skipped without being compared. */
export function diffSets(from: SourceSet, to: SourceSet): SourceDiff {
  const names = new Set([...from.collections.keys(), ...to.collections.keys()]);
  const kinds = [...names].map((kind) => diffKind(kind, from, to)).filter((diff) =>
    diff.changed.length + diff.removed.length + diff.versionChanges.length > 0
  );
  const size = kinds.reduce(
    (sum, { changed, removed, versionChanges }) =>
      changed.reduce((bytes, r) => bytes + r.bytes.length, sum) +
      INDEX_OVERHEAD * (changed.length + removed.length + versionChanges.length),
    0,
  );
  return { kinds, size };
}

function diffKind(kind: string, from: SourceSet, to: SourceSet): KindDiff {
  const [oldCollection, newCollection] = [
    from.collections.get(kind) ?? EMPTY,
    to.collections.get(kind) ?? EMPTY,
  ];
  const { changed, removed } = oldCollection === newCollection
    ? { changed: [], removed: [] }
    : newCollection.diff(oldCollection);
  const [before, after] = [
    from.upstreamVersions.get(kind) ?? NO_VERSIONS,
    to.upstreamVersions.get(kind) ?? NO_VERSIONS,
  ];
  const versionChanges = before === after
    ? new Map<string, string>()
    : UpstreamVersions.of(after).changesSince(before);
  for (const { name } of changed) versionChanges.delete(name);
  for (const name of removed) versionChanges.delete(name);
  const entries = [...versionChanges].map(([name, version]) => [name, version ?? ""] as const);
  return { kind, changed, removed, versionChanges: entries };
}
