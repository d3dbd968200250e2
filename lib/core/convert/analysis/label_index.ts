/** Indexes the label sets of workloads or endpoints, to test whether a selector matches any. */
import type { StringMap } from "../../../base/wire/messages.ts";

/** Formats labels as `key=value` pairs, sorted by key. */
export function formatLabels(labels: StringMap): string {
  return Object.keys(labels).sort().map((key) => `${key}=${labels[key]}`).join(",");
}

/** Holds distinct label sets and caches query results. */
export class LabelIndex {
  readonly #known = new Set<string>();
  /** Label sets by each `key=value` that they contain. */
  readonly #byLabel = new Map<string, StringMap[]>();
  readonly #cache = new Map<string, boolean>();

  add(labels: StringMap): void {
    const text = formatLabels(labels);
    if (this.#known.has(text)) return;
    this.#known.add(text);
    this.#cache.clear();
    for (const [key, value] of Object.entries(labels)) {
      const label = `${key}=${value}`;
      const sets = this.#byLabel.get(label);
      if (sets === undefined) this.#byLabel.set(label, [labels]);
      else sets.push(labels);
    }
  }

  /** Whether some set contains all these labels. An empty selector matches any set. */
  has(wanted: StringMap): boolean {
    const text = formatLabels(wanted);
    const known = this.#cache.get(text);
    if (known !== undefined) return known;
    const answer = this.#find(Object.entries(wanted));
    this.#cache.set(text, answer);
    return answer;
  }

  #find(wanted: readonly (readonly [string, string])[]): boolean {
    if (wanted.length === 0) return this.#known.size > 0;
    let fewest: readonly StringMap[] | undefined;
    for (const [key, value] of wanted) {
      const sets = this.#byLabel.get(`${key}=${value}`) ?? [];
      if (fewest === undefined || sets.length < fewest.length) fewest = sets;
    }
    return fewest!.some((labels) =>
      wanted.every(([key, value]) => Object.hasOwn(labels, key) && labels[key] === value)
    );
  }
}
