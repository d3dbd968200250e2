/**
 * An immutable map whose keys are sorted. Copies share their unchanged chunks, so changing or
 * comparing them takes time for the changed entries and one step for each other chunk.
 */

/** The size of a new chunk. A chunk is split at twice this size, and joins the next below half. */
const CHUNK_SIZE = 64;

type Entry<Value> = readonly [key: string, value: Value];
type Chunk<Value> = readonly Entry<Value>[];

export class SortedMap<Value extends object> implements ReadonlyMap<string, Value> {
  readonly size: number;
  /** None is empty. */
  readonly #chunks: readonly Chunk<Value>[];

  private constructor(chunks: readonly Chunk<Value>[]) {
    this.#chunks = chunks;
    this.size = chunks.reduce((sum, { length }) => sum + length, 0);
  }

  static empty<Value extends object>(): SortedMap<Value> {
    return new SortedMap<Value>([]);
  }

  /** Returns the keys that only one of the maps has, or whose values are not the same object. */
  static differingKeys<Value extends object>(
    one: ReadonlyMap<string, Value>,
    other: ReadonlyMap<string, Value>,
  ): string[] {
    if (one === other) return [];
    if (one instanceof SortedMap && other instanceof SortedMap) {
      const [ours, theirs] = [new Set(one.#chunks), new Set(other.#chunks)];
      one = new Map([...ours.difference(theirs)].flat());
      other = new Map([...theirs.difference(ours)].flat());
    }
    const keys: string[] = [];
    for (const [key, value] of one) if (other.get(key) !== value) keys.push(key);
    for (const key of other.keys()) if (!one.has(key)) keys.push(key);
    return keys;
  }

  /** Returns a copy with these values, or `this` if it has them. Undefined removes a key. */
  with(values: ReadonlyMap<string, Value | undefined>): SortedMap<Value> {
    const keys = [...values.keys()].filter((key) => this.get(key) !== values.get(key)).sort();
    if (keys.length === 0) return this;
    const chunks: Chunk<Value>[] = [];
    const before = this.#chunks.length === 0 ? [[]] : this.#chunks;
    let open: Entry<Value>[] = [];
    let next = 0;
    const put = (key: string) => {
      const value = values.get(key);
      if (value !== undefined) open.push([key, value]);
    };
    before.forEach((chunk, index) => {
      const isLast = index === before.length - 1;
      const isEdited = next < keys.length && (isLast || keys[next]! <= chunk.at(-1)![0]);
      if (!isEdited && open.length === 0) return void chunks.push(chunk);
      for (const entry of chunk) {
        while (next < keys.length && keys[next]! < entry[0]) put(keys[next++]!);
        if (keys[next] === entry[0]) put(keys[next++]!);
        else open.push(entry);
      }
      while (isLast && next < keys.length) put(keys[next++]!);
      if (!isLast && open.length < CHUNK_SIZE / 2) return;
      for (const part of split(open)) chunks.push(part);
      open = [];
    });
    return new SortedMap(chunks);
  }

  get(key: string): Value | undefined {
    const chunk = firstFrom(this.#chunks, key, (chunk) => chunk[chunk.length - 1]![0]);
    const entry = chunk && firstFrom(chunk, key, (entry) => entry[0]);
    return entry?.[0] === key ? entry[1] : undefined;
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  *entries(): MapIterator<[string, Value]> {
    for (const chunk of this.#chunks) for (const [key, value] of chunk) yield [key, value];
  }

  keys(): MapIterator<string> {
    return this.entries().map(([key]) => key);
  }

  values(): MapIterator<Value> {
    return this.entries().map(([, value]) => value);
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries();
  }

  forEach(visit: (value: Value, key: string, map: ReadonlyMap<string, Value>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }
}

function split<Value>(entries: Chunk<Value>): Chunk<Value>[] {
  const count = Math.max(Math.floor(entries.length / CHUNK_SIZE), Math.sign(entries.length));
  return Array.from(
    { length: count },
    (_, at) => entries.slice(at * CHUNK_SIZE, at === count - 1 ? undefined : (at + 1) * CHUNK_SIZE),
  );
}

/** Returns the first of the sorted items whose key is not less than `key`. */
function firstFrom<T>(items: readonly T[], key: string, keyOf: (item: T) => string): T | undefined {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keyOf(items[middle]!) < key) low = middle + 1;
    else high = middle;
  }
  return items[low];
}
