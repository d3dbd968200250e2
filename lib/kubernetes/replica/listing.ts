/**
 * A replica publishes no snapshot of its sources' objects, but its admin API must list them. This
 * merges the delivered objects for that purpose.
 */
import type { Merger } from "../../core/publish/source_states.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { MergeController } from "../../sources/merge/merge_controller.ts";
import type { Log } from "../../base/log/log.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

/** Merges the sources' objects only when they are asked for, so that a push does not pay for it. */
export class ReplicaListing {
  readonly #merger: Merger;
  #sets: ReadonlyMap<string, Collections> = new Map();
  #last: { readonly published: Snapshot; readonly listed: Snapshot } | undefined;

  constructor(log: Log, settings: Settings) {
    const merge = new MergeController(log);
    this.#merger = merge.createMerger(undefined);
    const { receive } = settings;
    merge.configure({
      ...settings,
      ...(receive && { receive: { ...receive, mergeSameName: true } }),
    });
  }

  /** Returns `published` with the delivered objects of each source. */
  of(published: Snapshot, sets: ReadonlyMap<string, Collections>): Snapshot {
    for (const name of new Set([...this.#sets.keys(), ...sets.keys()])) {
      if (sets.get(name) !== this.#sets.get(name)) this.#merger.set(name, sets.get(name));
    }
    this.#sets = sets;
    const { collections, origins } = this.#merger;
    const listed = this.#last?.listed;
    const hasChanged = listed?.collections !== collections || listed.origins !== origins;
    if (this.#last?.published !== published || hasChanged) {
      this.#last = {
        published,
        listed: { ...published, collections, ...(origins && { origins }) },
      };
    }
    return this.#last.listed;
  }
}
