/**
 * Decides whether a snapshot is saved in full or as a patch (ADR 13). A patch holds everything that
 * differs from either of two full files, its bases. Reading it takes one base and no other patch.
 *
 * @module
 */
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type Patch, storedParts } from "./snapshot_file.ts";

/** Number of bases per patch. With two, losing one file loses only that file's snapshot. */
const BASES = 2;

/**
 * Smallest snapshot that is patched, in bytes. Below this, the fsync takes longer than the write.
 */
const LEAST_PATCHED = 256 * 1024;

/**
 * Size limits of a patch, as a share of the full snapshot and in bytes. Every change rewrites the
 * whole patch.
 */
const MOST = { share: 1 / 16, bytes: 1024 * 1024 };

/**
 * Maximum number of files in a lineage. Bases are not read back, so they are not trusted
 * indefinitely.
 */
const MOST_FILES = 100;

/** Index overhead per resource, in bytes, not counting its name. */
const INDEXED = 26;

/** The last saved snapshot, and everything that has changed since the oldest base. */
export interface Lineage extends Patch {
  readonly last: Snapshot;
  /** Number of files written in this lineage. */
  readonly files: number;
}

/** The plan for saving a snapshot. */
export interface NextFile {
  /** Absent if the snapshot is saved in full. */
  readonly patch?: Patch;
  /** The lineage after the save succeeds. */
  readonly lineage: Lineage;
}

/**
 * Plans how to save `snapshot` in the file `name`. `before` is undefined if there is nothing to
 * patch.
 */
export function nextFile(before: Lineage | undefined, snapshot: Snapshot, name: string): NextFile {
  const names = before && before.files < MOST_FILES ? touched(before, snapshot) : undefined;
  if (names === undefined) {
    return { lineage: { last: snapshot, files: 1, bases: [name], names: new Map() } };
  }
  const lineage = { ...before!, last: snapshot, files: before!.files + 1, names };
  if (lineage.bases.length === BASES) return { patch: lineage, lineage };
  return { lineage: { ...lineage, bases: [name, ...lineage.bases] } };
}

/** Returns the error message for a patch that has no usable base. */
export function lacksBases(bases: readonly string[]): string {
  return `the file is a patch and needs an intact ${bases.join(" or ")} in the same folder`;
}

/** Returns the names that a patch must include, or undefined if a patch is not worthwhile. */
function touched({ last, names }: Lineage, snapshot: Snapshot): Patch["names"] | undefined {
  const [had, has] = [storedParts(last), storedParts(snapshot)];
  const whole = has.values().reduce((sum, { byteLength }) => sum + byteLength, 0);
  if (whole < LEAST_PATCHED) return undefined;
  let room = Math.min(whole * MOST.share, MOST.bytes);
  const all = new Map<string, Set<string>>();
  for (const [part, collection] of has) {
    const { changed, removed } = collection.diff(had.get(part)!);
    const mine = new Set<string>();
    for (const name of [...names.get(part) ?? [], ...removed, ...changed.map((one) => one.name)]) {
      if (mine.has(name)) continue;
      mine.add(name);
      room -= name.length + INDEXED + (collection.get(name)?.bytes.length ?? 0);
      if (room < 0) return undefined;
    }
    if (mine.size > 0) all.set(part, mine);
  }
  return all;
}
