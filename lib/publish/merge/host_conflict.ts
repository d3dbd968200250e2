/** Describes ServiceEntries that lose a host conflict. */
import type { Offer } from "./offer.ts";

/** An entry that is not served because an entry from another source owns one of its hosts. */
export interface HostConflict {
  readonly offer: Offer;
  readonly host: string;
  /** The entry that owns the host. */
  readonly leader: Offer;
  /**
   * The reason why the two were not merged. Absent if merging is disabled and no namespace limit
   * applies.
   */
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
