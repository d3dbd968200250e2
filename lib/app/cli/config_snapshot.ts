/** Builds the snapshot that a configuration would publish. */
import { applyChanges } from "../../core/snapshot/apply.ts";
import { emptySnapshot, type Snapshot } from "../../core/snapshot/snapshot.ts";
import { NO_REVISION } from "../../core/view/revisions.ts";
import { SnapshotViews } from "../../core/view/select.ts";
import type { ReadConfig } from "./read_config.ts";

/** Returns the snapshot of a configuration, or undefined if its settings could not be loaded. */
export function snapshotOf({ result }: Pick<ReadConfig, "result">): Snapshot | undefined {
  const { changes, settings } = result;
  if (settings === undefined) return undefined;
  return applyChanges(emptySnapshot(settings), changes, settings, { full: true });
}

/** Filters a snapshot for a revision. By default, keeps only resources common to all revisions. */
export function forRevision(snapshot: Snapshot, revision: string = NO_REVISION): Snapshot {
  return new SnapshotViews().of({ namespaces: [], labels: {}, revision }, snapshot);
}
