/** Finds the label selectors that match a set of labels, without visiting the others. */

export type Labels = Readonly<Record<string, string>>;

/** A node of a trie. The path to a selector's node consists of its labels, in sorted order. */
interface Node<Value> {
  value?: Value | undefined;
  children?: Map<string, Node<Value>>;
}

/** Maps selectors to values. */
export class SelectorIndex<Value> {
  readonly #root: Node<Value> = {};

  get isEmpty(): boolean {
    return isUnused(this.#root);
  }

  get(selector: Labels): Value | undefined {
    let node: Node<Value> | undefined = this.#root;
    for (const label of labelTexts(selector)) node = node?.children?.get(label);
    return node?.value;
  }

  set(selector: Labels, value: Value): void {
    let node = this.#root;
    for (const label of labelTexts(selector)) {
      const children = node.children ??= new Map();
      if (!children.has(label)) children.set(label, {});
      node = children.get(label)!;
    }
    node.value = value;
  }

  delete(selector: Labels): void {
    const labels = labelTexts(selector);
    const path = [this.#root];
    for (const label of labels) {
      const child = path.at(-1)!.children?.get(label);
      if (child === undefined) return;
      path.push(child);
    }
    path.at(-1)!.value = undefined;
    for (let at = labels.length; at > 0 && isUnused(path[at]!); at--) {
      path[at - 1]!.children!.delete(labels[at - 1]!);
    }
  }

  /** Returns the values of the selectors that have no label beyond these, in no particular order. */
  matching(labels: Labels): Value[] {
    const nodes = [this.#root];
    for (const label of labelTexts(labels)) {
      for (let at = nodes.length - 1; at >= 0; at--) {
        const child = nodes[at]!.children?.get(label);
        if (child !== undefined) nodes.push(child);
      }
    }
    return nodes.map(({ value }) => value).filter((value) => value !== undefined);
  }
}

/** Returns a sorted text for each label. The length keeps a key with `=` apart from its value. */
export function labelTexts(labels: Labels): string[] {
  return Object.entries(labels).map(([key, value]) => `${key.length}:${key}=${value}`).sort();
}

function isUnused({ value, children }: Node<unknown>): boolean {
  return value === undefined && !children?.size;
}
