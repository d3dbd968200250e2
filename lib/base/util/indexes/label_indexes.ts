/** Indexes for both directions of selection by labels, which applies within one namespace. */
import { Multimap } from "./multimap.ts";
import { type Labels, labelTexts, SelectorIndex } from "./selector_index.ts";

/** Finds the items that a selector matches. `delete` needs the arguments that `add` got. */
export class LabelledItems<Item extends string | object = string> {
  readonly #byLabel = new Multimap<Item>();

  add(item: Item, namespace: string, labels: Labels): void {
    for (const key of keysOf(namespace, labels)) this.#byLabel.add(key, item);
  }

  delete(item: Item, namespace: string, labels: Labels): void {
    for (const key of keysOf(namespace, labels)) this.#byLabel.delete(key, item);
  }

  /** Checks only the items that have the rarest label. An empty selector matches nothing. */
  *selectedBy(namespace: string, selector: Labels): Generator<Item, void> {
    const [fewest = [], ...others] = keysOf(namespace, selector)
      .map((key) => this.#byLabel.get(key)).sort((a, b) => a.size - b.size);
    for (const item of fewest) if (others.every((items) => items.has(item))) yield item;
  }

  hasAny(namespace: string, selector: Labels): boolean {
    return this.selectedBy(namespace, selector).next().done !== true;
  }
}

/** Finds the owners of the selectors that match an item. `delete` needs the arguments of `add`. */
export class SelectorOwners<Owner = string> {
  readonly #byNamespace = new Map<string, SelectorIndex<Set<Owner>>>();

  /** Ignores an empty selector, which matches nothing. */
  add(owner: Owner, namespace: string, selector: Labels): void {
    if (Object.keys(selector).length === 0) return;
    const index = this.#byNamespace.get(namespace) ?? new SelectorIndex<Set<Owner>>();
    index.set(selector, (index.get(selector) ?? new Set<Owner>()).add(owner));
    this.#byNamespace.set(namespace, index);
  }

  delete(owner: Owner, namespace: string, selector: Labels): void {
    const index = this.#byNamespace.get(namespace);
    const owners = index?.get(selector);
    if (owners?.delete(owner) && owners.size === 0) index!.delete(selector);
    if (index?.isEmpty) this.#byNamespace.delete(namespace);
  }

  selecting(namespace: string, labels: Labels): Owner[] {
    return this.#byNamespace.get(namespace)?.matching(labels).flatMap((all) => [...all]) ?? [];
  }
}

function keysOf(namespace: string, labels: Labels): string[] {
  return labelTexts(labels).map((label) => `${namespace}/${label}`);
}
