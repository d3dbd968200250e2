/**
 * Whether a snapshot is saved whole or as a patch (ADR 13). A patch holds all that differs from either
 * of two whole files, so it needs one of them and no other patch.
 *
 * @module
 */
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type Patch, storedParts } from "./snapshot_file.ts";

/** Whole files that a patch fits: the loss of one file is to cost no snapshot but its own. */
const BASES = 2;

/** A smaller snapshot is written in less time than the flush takes. Bytes. */
const LEAST_PATCHED = 256 * 1024;

/** The most of a patch, which is written again with each change: of the whole, and in bytes. */
const MOST = { share: 1 / 16, bytes: 1024 * 1024 };

/** Files of one lineage: bases are not read back, so they are not trusted for ever. */
const MOST_FILES = 100;

/** What a name takes in an index besides itself. Bytes. */
const INDEXED = 26;

/** The snapshot saved last, and all that changed since the first of the bases. */
export interface Lineage extends Patch {
  readonly last: Snapshot;
  /** Files so far. */
  readonly files: number;
}

/** How a snapshot is to be saved. */
export interface NextFile {
  /** Absent: whole. */
  readonly patch?: Patch;
  /** Holds once it is saved. */
  readonly lineage: Lineage;
}

/** How `snapshot` is saved, in a file of this name. `before`: undefined where nothing can be built on. */
export function nextFile(before: Lineage | undefined, snapshot: Snapshot, name: string): NextFile {
  const names = before && before.files < MOST_FILES ? touched(before, snapshot) : undefined;
  if (names === undefined) {
    return { lineage: { last: snapshot, files: 1, bases: [name], names: new Map() } };
  }
  const lineage = { ...before!, last: snapshot, files: before!.files + 1, names };
  if (lineage.bases.length === BASES) return { patch: lineage, lineage };
  return { lineage: { ...lineage, bases: [name, ...lineage.bases] } };
}

/** Why a patch gives nothing, for people. */
export function lacksBases(bases: readonly string[]): string {
  return `it holds only changes, and needs ${bases.join(" or ")} beside it, undamaged`;
}

/** Undefined where a patch is not worth it. */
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
