/**
 * A set for a few items that are added and removed on every push. V8 reallocates the table of a
 * `Set` whenever it becomes empty, which creates too much garbage with thousands of streams.
 */

/** An insertion-ordered set. Operations take linear time, so callers must bound its size. */
export class ShortSet<T extends object> {
  /** Never shrinks, because that would also allocate. */
  readonly #items: (T | undefined)[] = [undefined];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the item at a zero-based index. */
  at(index: number): T | undefined {
    return this.#items[index];
  }

  has(item: T): boolean {
    return this.#items.includes(item);
  }

  /** Appends the item unless it is already present. */
  add(item: T): void {
    if (!this.has(item)) this.#items[this.#size++] = item;
  }

  delete(item: T): void {
    let index = this.#items.indexOf(item);
    if (index < 0) return;
    for (this.#size--; index < this.#size; index++) this.#items[index] = this.#items[index + 1];
    this.#items[index] = undefined;
  }
}
