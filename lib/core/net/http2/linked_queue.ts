/**
 * A FIFO set whose items hold the links, for queues that every push goes through. A `Set` would
 * reallocate its table as it grows and empties, and its old tables keep young garbage alive.
 */

/** An item of at most one queue. Only the queue uses the links. */
export interface Linked<T> {
  previous: T | undefined;
  next: T | undefined;
}

/** Every operation takes constant time and allocates nothing. */
export class LinkedQueue<T extends Linked<T>> {
  #first: T | undefined;
  #last: T | undefined;

  /** The item that has waited longest. */
  get first(): T | undefined {
    return this.#first;
  }

  /** Appends the item unless it is already queued. */
  add(item: T): void {
    if (this.#has(item)) return;
    item.previous = this.#last;
    if (this.#last === undefined) this.#first = item;
    else this.#last.next = item;
    this.#last = item;
  }

  delete(item: T): void {
    if (!this.#has(item)) return;
    const { previous, next } = item;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    item.previous = item.next = undefined;
  }

  #has(item: T): boolean {
    return item.previous !== undefined || item === this.#first;
  }
}
