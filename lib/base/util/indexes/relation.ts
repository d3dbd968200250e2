/** A many-to-many relation between keys and targets, indexed in both directions. */
import { Multimap } from "./multimap.ts";

export class Relation {
  readonly #byTarget = new Multimap();
  readonly #byKey = new Map<string, readonly string[]>();

  /** Whether any key has the target. */
  has(target: string): boolean {
    return this.#byTarget.has(target);
  }

  /** Returns every target that a key has. */
  targets(): Iterable<string> {
    return this.#byTarget.keys();
  }

  keysOf(target: string): Iterable<string> {
    return this.#byTarget.get(target);
  }

  /** Replaces a key's targets. Returns those that had no key before, or have none now. */
  set(key: string, targets: readonly string[]): string[] {
    const before = this.#byKey.get(key) ?? [];
    if (before.length + targets.length === 0) return [];
    const first = targets.filter((target) => !this.has(target));
    for (const target of before) this.#byTarget.delete(target, key);
    for (const target of targets) this.#byTarget.add(target, key);
    if (targets.length === 0) this.#byKey.delete(key);
    else this.#byKey.set(key, targets);
    return [...first, ...before.filter((target) => !this.has(target))];
  }
}
