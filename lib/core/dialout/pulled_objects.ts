/** Keeps objects from being pushed to the instance that they were pulled from, which could never delete them. */
import { Collection } from "../snapshot/collection.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import { NO_ORIGINS, type Snapshot, sourceOf } from "../snapshot/snapshot.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** Filters the successive views of one stream. The cost of each follows the size of the change. */
export class PulledObjectFilter {
  #last: { readonly sources: string; readonly view: Snapshot; readonly kept: Snapshot } | undefined;

  /** Returns the view without the objects of these sources. */
  apply(view: Snapshot, sources: readonly string[]): Snapshot {
    if (this.#last?.sources !== sources.join()) this.#last = undefined;
    if (sources.length === 0) return view;
    const last = this.#last;
    const collections = new Map(Array.from(view.collections, ([kind, all]) => {
      const origins = view.origins?.get(kind) ?? NO_ORIGINS;
      const names = [
        all.diff(last?.view.collections.get(kind) ?? EMPTY),
        origins.diff(last?.view.origins?.get(kind) ?? NO_ORIGINS),
      ].flatMap(({ changed, removed }) => [...changed.map(({ name }) => name), ...removed]);
      const own = names.filter((name) =>
        !sources.includes(sourceOf(view.origins, kind, name) ?? "")
      );
      const before = last?.kept.collections.get(kind) ?? EMPTY;
      return [kind, before.patch(own.flatMap((name) => all.get(name) ?? []), names)];
    }));
    this.#last = { sources: sources.join(), view, kept: { ...view, collections } };
    return this.#last.kept;
  }
}
