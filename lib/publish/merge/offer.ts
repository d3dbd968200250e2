/** Sources, the resources that they offer, and host conflicts between offers. */
import type { Resource } from "../../model/resource.ts";

/** A contributor to the union: the local configuration or a remote source. */
export interface MergeSource {
  /** The source's name, or `LOCAL_PART` for the local configuration. */
  readonly name: string;
  /** The precedence, lowest first. The local configuration has 0. */
  readonly order: number;
}

/** A resource and the source that offers it. */
export interface Offer {
  readonly source: MergeSource;
  readonly resource: Resource;
}

/** Compares by source order, then by name, independently of the locale. */
export function compareOffers(a: Offer, b: Offer): number {
  if (a.source.order !== b.source.order) return a.source.order - b.source.order;
  return a.resource.name < b.resource.name ? -1 : a.resource.name > b.resource.name ? 1 : 0;
}

/** An entry that is not served because an entry from another source owns one of its hosts. */
export interface HostConflict {
  readonly offer: Offer;
  readonly host: string;
  /** The entry that owns the host. */
  readonly leader: Offer;
  /** Why the two were not merged. Absent if merging is disabled and no namespace limit applies. */
  readonly difference?: MergeBlocker;
}

/** The reason why an entry is not merged into the owner of its host. */
export interface MergeBlocker {
  /**
   * - `differs`: the entries are incompatible.
   * - `limited`: the entry's source may not write to the owner's namespace.
   * - `full`: the owner has reached the merge limit.
   */
  readonly kind: "differs" | "limited" | "full";
  readonly text: string;
}
