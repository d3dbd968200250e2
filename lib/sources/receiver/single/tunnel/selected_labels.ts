/**
 * A tunnel port may pass from one backend to another only if both get the same traffic, which
 * depends on the labels that subsets and workload selectors match. This file counts the selected
 * labels across the objects of all sources and waves, and reports the labels that become selected
 * or cease to be.
 */
import type { Resource } from "../../../../base/model/resource.ts";
import { changesOf } from "../../../../core/snapshot/changes_of.ts";
import { SERVICE_ENTRY } from "../../../../core/snapshot/instances.ts";
import { type SelectedLabels, selectorOf, subsetLabelsOf } from "../../../../sites/tunnel/roles.ts";
import type { Collections } from "../../../../core/snapshot/collection.ts";

class LabelCounts {
  readonly #counts = new Map<string, number>();
  /** Whether each label that was counted since the last {@link takeChanged} was present then. */
  readonly #before = new Map<string, boolean>();

  has(label: string): boolean {
    return this.#counts.has(label);
  }

  had(label: string): boolean {
    return this.#before.get(label) ?? this.has(label);
  }

  add(labels: Iterable<string>, change: 1 | -1): void {
    for (const label of labels) {
      this.#before.set(label, this.had(label));
      const count = (this.#counts.get(label) ?? 0) + change;
      if (count === 0) this.#counts.delete(label);
      else this.#counts.set(label, count);
    }
  }

  takeChanged(): string[] {
    const changed = [...this.#before.keys()].filter((one) => this.had(one) !== this.has(one));
    this.#before.clear();
    return changed;
  }
}

export class SelectedLabelIndex implements SelectedLabels {
  readonly bySubsets = new LabelCounts();
  readonly byServices = new LabelCounts();
  #retained: readonly string[] = [];

  /** Replaces one version of a set by another, in steps. */
  *replace(from: Collections | undefined, to: Collections | undefined): Generator<void, void> {
    const count = function* (
      kind: string,
      counts: LabelCounts,
      labelsOf: (resource: Resource) => readonly string[],
    ): Generator<void, void> {
      for (const { before, after } of changesOf(from?.get(kind), to?.get(kind))) {
        if (before !== undefined) counts.add(labelsOf(before), -1);
        if (after !== undefined) counts.add(labelsOf(after), 1);
        yield;
      }
    };
    yield* count("DestinationRule", this.bySubsets, subsetLabelsOf);
    yield* count(SERVICE_ENTRY, this.byServices, selectorOf);
  }

  /** Until the next call, counts these labels as selected if a subset has selected them so far. */
  retain(labels: readonly string[]): void {
    const retained = labels.filter((label) => this.bySubsets.had(label));
    this.bySubsets.add(this.#retained, -1);
    this.bySubsets.add(retained, 1);
    this.#retained = retained;
  }

  /** Returns the labels that have become selected, or are no longer, since the last call. */
  takeChanged(): Set<string> {
    return new Set([...this.bySubsets.takeChanged(), ...this.byServices.takeChanged()]);
  }
}
