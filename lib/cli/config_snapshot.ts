/**
 * A configuration as it would be published.
 *
 * @module
 */
import { applyChanges } from "../snapshot/apply.ts";
import { emptySnapshot, type Snapshot } from "../snapshot/snapshot.ts";
import { NO_REVISION } from "../view/revisions.ts";
import { Views } from "../view/select.ts";
import type { ReadConfig } from "./read_config.ts";

/** The snapshot of a configuration; undefined where nothing could be made of it. */
export function snapshotOf({ result }: Pick<ReadConfig, "result">): Snapshot | undefined {
  const { changes, settings } = result;
  if (settings === undefined) return undefined;
  return applyChanges(emptySnapshot(settings), changes, settings, { full: true });
}

/** What of a snapshot is for clients of this revision; without one, what is for all. */
export function forRevision(snapshot: Snapshot, revision: string = NO_REVISION): Snapshot {
  return new Views().of({ namespaces: [], labels: {}, revision }, snapshot);
}
