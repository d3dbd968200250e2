/** A sink whose `collections` lack DestinationRules gets no endpoints that need one for their TLS. */
import { kindByName } from "../../base/model/kind.ts";
import { RULE } from "../safety/resolve/host_changes.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { EntriesWithoutRules } from "../view/entries_without_rules.ts";

/** Filters the successive views of one stream. */
export class CollectionsFilter {
  readonly #entries = new EntriesWithoutRules({ isHidden: () => true });
  #last: { readonly view: Snapshot; readonly kept: Snapshot } | undefined;

  /** `collections` is the sink's setting of that name. */
  apply(view: Snapshot, collections: readonly string[]): Snapshot {
    if (collections.length === 0 || collections.includes(kindByName(RULE)!.collection)) return view;
    const rules = view.collections.get(RULE);
    if (!rules?.size) return view;
    if (this.#last?.view === view) return this.#last.kept;
    const safe = this.#entries.keep(view.collections.get(SERVICE_ENTRY)!, rules);
    const kept = { ...view, collections: new Map(view.collections).set(SERVICE_ENTRY, safe) };
    this.#last = { view, kept };
    return kept;
  }
}
