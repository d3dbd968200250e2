/**
 * An object of a remote source can wait at the receiver, such as for a stage or an absent istiod,
 * and the source must hear when that changes. This keeps the waiting objects by source, and finds
 * the sources to tell.
 */

type Comparison<T> = (a: readonly T[], b: readonly T[]) => boolean;

export class ObjectsBySource<T> {
  readonly #areSame: Comparison<T>;
  #objects: ReadonlyMap<string | undefined, readonly T[]> = new Map();

  constructor(areSame: Comparison<T> = (a, b) => JSON.stringify(a) === JSON.stringify(b)) {
    this.#areSame = areSame;
  }

  of(source: string): readonly T[] {
    return this.#objects.get(source) ?? [];
  }

  /**
   * Takes the objects of all sources, and returns the sources whose objects have changed. Those of
   * the local configuration are under `undefined`.
   */
  replace(objects: ReadonlyMap<string | undefined, readonly T[]>): Set<string> {
    const before = this.#objects;
    this.#objects = objects;
    const sources = new Set([...before.keys(), ...objects.keys()]).values()
      .filter((source) => source !== undefined);
    return new Set(sources.filter((one) => !this.#areSame(before.get(one) ?? [], this.of(one))));
  }
}
