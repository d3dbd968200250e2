/**
 * All sources share the validation workers, and their pushes differ greatly in size. In this queue,
 * large items do not delay small ones and are not starved, and one producer's backlog does not
 * delay the others.
 */

interface QueueEntry<T> {
  readonly item: T;
  readonly queue: string | undefined;
  /** The virtual finish time. Larger items are due later. */
  readonly due: number;
}

/**
 * Orders items by virtual finish time: an item's size plus the current virtual time, or plus the
 * finish time of the previous item in its queue. A busy producer therefore gets no more work done
 * ahead of another's item than the size of that item, whether it submits one item at a time or many
 * in one queue.
 */
export class FairQueue<T> {
  #waiting: QueueEntry<T>[] = [];
  #now = 0;

  get size(): number {
    return this.#waiting.length;
  }

  /** Adds an item. `size` may be in any consistent unit. Without `queue`, it has its own queue. */
  add(item: T, size: number, queue?: string): void {
    let from = this.#now;
    for (const one of this.#waiting) {
      if (queue !== undefined && one.queue === queue) from = Math.max(from, one.due);
    }
    this.#waiting.push({ item, queue, due: from + size });
  }

  /** Removes and returns the eligible item that is due first. Ties go to the oldest. */
  take(isEligible: (item: T) => boolean = () => true): T | undefined {
    let first: QueueEntry<T> | undefined;
    for (const one of this.#waiting) {
      if ((first === undefined || one.due < first.due) && isEligible(one.item)) first = one;
    }
    if (first === undefined) return undefined;
    this.#now = Math.max(this.#now, first.due);
    this.#waiting.splice(this.#waiting.indexOf(first), 1);
    return first.item;
  }

  /** Removes a cancelled item. */
  delete(item: T): void {
    this.#waiting = this.#waiting.filter((one) => one.item !== item);
  }
}
