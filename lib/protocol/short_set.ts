/**
 * A set for a few items that come and go at every push. V8 gives a `Set` a new table whenever it runs
 * empty, which with thousands of streams is much to collect.
 *
 * @module
 */

/** Items in the order in which they were added. Each call costs their number, which has to be bounded. */
export class ShortSet<T extends object> {
  /** Never shrinks: that would allocate as well. */
  readonly #items: (T | undefined)[] = [undefined];
  #size = 0;

  /** How many there are. */
  get size(): number {
    return this.#size;
  }

  /** The item at this place, counted from 0. */
  at(place: number): T | undefined {
    return this.#items[place];
  }

  /** Whether it is there. */
  has(item: T): boolean {
    return this.#items.includes(item);
  }

  /** Puts it last, unless it is there. */
  add(item: T): void {
    if (!this.has(item)) this.#items[this.#size++] = item;
  }

  /** Takes it out, if it is there. */
  delete(item: T): void {
    let place = this.#items.indexOf(item);
    if (place < 0) return;
    for (this.#size--; place < this.#size; place++) this.#items[place] = this.#items[place + 1];
    this.#items[place] = undefined;
  }
}
