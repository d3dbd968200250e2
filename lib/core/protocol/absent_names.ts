/**
 * Answers state-of-the-world subscriptions to endpoints and routes that do not exist. The protocol
 * cannot say so, and a client waits 15 s for such a name. Meanwhile Envoy does not finish starting,
 * and neither requests nor ACKs clusters. An empty stand-in ends the wait, but it would also replace
 * what the client has, so it is sent only where that cannot cost any traffic.
 */
import type { Collection } from "../snapshot/collection.ts";
import type { NameFilter } from "./initial_versions.ts";
import { NameSet } from "./name_set.ts";

/** The names of one subscription that no push has covered yet. */
export class AbsentNames {
  /** Names that the client certainly has nothing for. */
  readonly #lacking = new NameSet();
  /** Names from an earlier stream. The client may be using them, or may still wait for them. */
  readonly #inherited = new NameSet();
  readonly #due = new NameSet();

  /** Whether the client may be waiting for a name. */
  get any(): boolean {
    return this.#lacking.size + this.#inherited.size > 0;
  }

  /** Adds newly subscribed names, which the caller must not change afterwards. */
  add(names: ReadonlySet<string>, inherited: boolean): void {
    (inherited ? this.#inherited : this.#lacking).addAll(names);
  }

  /** Forgets the names that the client has unsubscribed from. */
  restrict(wanted: NameFilter): void {
    this.#drop((name) => !wanted.has(name));
  }

  /** Forgets the names in `target`, the subscribed resources that are about to be sent. */
  cover(target: Collection, subscribed: ReadonlySet<string>): void {
    if (!this.any) return;
    if (target.size < subscribed.size) return this.#drop((name) => target.get(name) !== undefined);
    this.#lacking.clear();
    this.#inherited.clear();
    this.#due.clear();
  }

  /** Makes the names that the client has nothing for due. Returns whether there are any. */
  releaseLacking(): boolean {
    return this.#release(this.#lacking.freeze());
  }

  /**
   * Makes inherited names due, and returns whether there are any. A name that is still one of the
   * `clusters` may carry traffic, so it is released only when no other name is left.
   */
  releaseInherited(clusters: Collection): boolean {
    const all = this.#inherited.freeze();
    const unused = new Set(all.values().filter((name) => clusters.get(name) === undefined));
    return this.#release(unused.size > 0 ? unused : all);
  }

  /** Returns and forgets the names that are due for a stand-in. */
  takeDue(): readonly string[] {
    if (this.#due.size === 0) return [];
    const due = this.#due.freeze();
    this.#drop((name) => due.has(name));
    return [...due];
  }

  #release(names: ReadonlySet<string>): boolean {
    this.#due.addAll(names);
    return this.#due.size > 0;
  }

  #drop(isDropped: (name: string) => boolean): void {
    for (const names of [this.#lacking, this.#inherited, this.#due]) {
      names.retain((name) => !isDropped(name));
    }
  }
}
