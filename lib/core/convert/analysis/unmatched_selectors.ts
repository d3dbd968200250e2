/** Tracks the ServiceEntries whose selector matches no workload, as objects come and go. */
import { LabelledItems, SelectorOwners } from "../../../base/util/indexes/label_indexes.ts";
import type { Facts } from "./facts.ts";

export class UnmatchedSelectors {
  /** The WorkloadEntries, and the workloads that WorkloadGroups will create. */
  readonly #workloads = new LabelledItems<Facts>();
  readonly #selectors = new SelectorOwners<Facts>();
  readonly #entryCounts = new Map<string, number>();
  readonly #unmatched = new Set<Facts>();

  get services(): ReadonlySet<Facts> {
    return this.#unmatched;
  }

  /** Returns the number of WorkloadEntries in a namespace. */
  entriesIn(namespace: string): number {
    return this.#entryCounts.get(namespace) ?? 0;
  }

  /** `changes` is positive for added objects, and negative for removed ones. */
  update(changes: ReadonlyMap<Facts, number>): void {
    const touched = new Set<Facts>();
    for (const [facts, change] of changes) {
      this.#apply(facts, change > 0 ? "add" : "delete", touched);
    }
    for (const facts of touched) {
      const isMatched = this.#workloads.hasAny(facts.namespace, facts.selector!);
      this.#unmatched[isMatched ? "delete" : "add"](facts);
    }
  }

  #apply(facts: Facts, change: "add" | "delete", touched: Set<Facts>): void {
    const { kind, namespace, labels, selector } = facts;
    if (selector !== undefined) {
      this.#selectors[change](facts, namespace, selector);
      this.#unmatched.delete(facts);
      touched[change](facts);
    }
    if (labels === undefined) return;
    this.#workloads[change](facts, namespace, labels);
    for (const service of this.#selectors.selecting(namespace, labels)) touched.add(service);
    if (kind !== "WorkloadEntry") return;
    const count = this.entriesIn(namespace) + (change === "add" ? 1 : -1);
    if (count === 0) this.#entryCounts.delete(namespace);
    else this.#entryCounts.set(namespace, count);
  }
}
