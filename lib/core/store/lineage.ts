/**
 * Decides whether a snapshot is saved in full or as a patch (ADR 13). A patch holds everything that
 * differs from either of two full files, its bases. Reading it takes one base and no other patch.
 */
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type Patch, storedParts } from "./snapshot_file.ts";

/** Number of bases per patch. With two, losing one file loses only that file's snapshot. */
const BASES = 2;

/** Smallest snapshot that is patched, in bytes. Below this, the fsync outlasts the write. */
const MIN_PATCHED_BYTES = 256 * 1024;

/** Patch size limits, as a share of the snapshot and in bytes. Every change rewrites the patch. */
const MAX_PATCH = { share: 1 / 16, bytes: 1024 * 1024 };

/** Maximum files in a lineage. Bases are not read back, so they are not trusted indefinitely. */
const MAX_LINEAGE_FILES = 100;

/** Index overhead per resource, in bytes, not counting its name. */
const INDEX_OVERHEAD = 26;

/** The last saved snapshot, and everything that has changed since the oldest base. */
export interface Lineage extends Patch {
  readonly last: Snapshot;
  /** Number of files written in this lineage. */
  readonly files: number;
}

/** The plan for saving a snapshot. */
export interface SavePlan {
  /** Absent if the snapshot is saved in full. */
  readonly patch?: Patch;
  /** The lineage after the save succeeds. */
  readonly lineage: Lineage;
}

/** Plans how to save `snapshot` in the file `name`. `before` is undefined with nothing to patch. */
export function planSave(before: Lineage | undefined, snapshot: Snapshot, name: string): SavePlan {
  const names = before && before.files < MAX_LINEAGE_FILES
    ? changedNames(before, snapshot)
    : undefined;
  if (names === undefined) {
    return { lineage: { last: snapshot, files: 1, bases: [name], names: new Map() } };
  }
  const lineage = { ...before!, last: snapshot, files: before!.files + 1, names };
  if (lineage.bases.length === BASES) return { patch: lineage, lineage };
  return { lineage: { ...lineage, bases: [name, ...lineage.bases] } };
}

/** Returns the error message for a patch that has no usable base. */
export function missingBasesMessage(bases: readonly string[]): string {
  return `the file is a patch and needs an intact ${bases.join(" or ")} in the same folder`;
}

/** Returns the names that a patch must include, or undefined if a patch is not worthwhile. */
function changedNames({ last, names }: Lineage, snapshot: Snapshot): Patch["names"] | undefined {
  const [oldParts, newParts] = [storedParts(last), storedParts(snapshot)];
  const fullSize = newParts.values().reduce((sum, { byteLength }) => sum + byteLength, 0);
  if (fullSize < MIN_PATCHED_BYTES) return undefined;
  let budget = Math.min(fullSize * MAX_PATCH.share, MAX_PATCH.bytes);
  const all = new Map<string, Set<string>>();
  for (const [part, collection] of newParts) {
    const { changed, removed } = collection.diff(oldParts.get(part)!);
    const partNames = new Set<string>();
    for (const name of [...names.get(part) ?? [], ...removed, ...changed.map((one) => one.name)]) {
      if (partNames.has(name)) continue;
      partNames.add(name);
      budget -= name.length + INDEX_OVERHEAD + (collection.get(name)?.bytes.length ?? 0);
      if (budget < 0) return undefined;
    }
    if (partNames.size > 0) all.set(part, partNames);
  }
  return all;
}
