/** Orders items by the tick at which they are due. Adding and removing take constant time. */
export class DueQueue<T> {
  readonly #ticks = new Map<number, Set<T>>();
  /** No item is due before this tick. */
  #first = Infinity;

  add(item: T, tick: number): void {
    const items = this.#ticks.get(tick) ?? new Set();
    this.#ticks.set(tick, items.add(item));
    this.#first = Math.min(this.#first, tick);
  }

  /** `tick` is the one that the item was added with. */
  delete(item: T, tick: number): void {
    const items = this.#ticks.get(tick);
    if (items?.delete(item) && items.size === 0) this.#ticks.delete(tick);
  }

  /** Returns the earliest tick that has an item, or Infinity. */
  next(): number {
    if (this.#ticks.size === 0) return this.#first = Infinity;
    while (!this.#ticks.has(this.#first)) this.#first++;
    return this.#first;
  }

  /** Removes and returns the items that are due at or before `tick`, earliest first. */
  *take(tick: number): Generator<T> {
    for (let next = this.next(); next <= tick; next = this.next()) {
      const items = this.#ticks.get(next)!;
      this.#ticks.delete(next);
      yield* items;
    }
  }
}
