/**
 * The guard may hold a deletion only because it adds to earlier deletions. The objects deleted
 * earlier are gone from the cluster, so after a reconnect a new guard would let the held deletion
 * pass. This keeps the hold in a form that can be stored in the source's Lease. No I/O.
 */
import { isExcessive } from "../../core/safety/guard.ts";
import type { ClusterHold } from "../sink/guard/deletion_guard.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export class LastingHold {
  #stored: string | undefined;
  #inherited: { readonly count: number; readonly kinds: readonly string[] } | undefined;

  constructor(stored: string | undefined) {
    const match = /^(\d+) ([\w,]+)$/.exec(stored ?? "");
    if (match === null) return;
    this.#stored = stored;
    this.#inherited = { count: Number(match[1]), kinds: match[2]!.split(",") };
  }

  /** The number of losses that reaches the limit, and the kinds of the held ones: `4 KIND,KIND`. */
  get stored(): string | undefined {
    return this.#stored;
  }

  /** Returns the number of losses from which the guard's next check must hold, if any. */
  heldFrom(delivered: Collections): number | undefined {
    return this.#awaitsKinds(delivered) ? 1 : this.#inherited?.count;
  }

  /** Takes the result of the guard's check. */
  checked(hold: ClusterHold | undefined, delivered: Collections): void {
    if (hold === undefined) {
      if (!this.#awaitsKinds(delivered)) this.#stored = this.#inherited = undefined;
    } else if (this.#inherited === undefined && isExcessive(hold.verdict)) {
      const { removed, of, limit } = hold.verdict;
      const excess = removed - Math.ceil(limit * of);
      const kinds = [...new Set(hold.lost.map(({ kind }) => kind))].sort();
      this.#stored = `${Math.max(1, hold.lost.length - excess)} ${kinds.join()}`;
    }
  }

  /** Kinds may arrive one by one, and each part of the loss may be below the limit. */
  #awaitsKinds(delivered: Collections): boolean {
    return this.#inherited?.kinds.some((kind) => !delivered.has(kind)) ?? false;
  }
}
