/** Reduces the findings of many views to a short list, at little cost while they stay the same. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { ViewFinding } from "./translator.ts";

export interface FindingSummary {
  /** The first distinct findings. */
  readonly listed: readonly ViewFinding[];
  /** The number of other distinct findings. */
  readonly omitted: number;
}

/** Returns a function that summarizes successive lists. It lists at most `most` findings. */
export function findingSummarizer(most: number): (all: readonly ViewFinding[]) => FindingSummary {
  let last: readonly ViewFinding[] = [];
  let summary: FindingSummary = { listed: [], omitted: 0 };
  return (all) => {
    if (!areSameFindings(all, last)) {
      const distinct = withoutRepeats(all);
      summary = { listed: distinct.slice(0, most), omitted: Math.max(0, distinct.length - most) };
    }
    last = all;
    return summary;
  };
}

export function areSameFindings(a: readonly ViewFinding[], b: readonly ViewFinding[]): boolean {
  return a.length === b.length && a.every((one, at) => one === b[at] || isSame(one, b[at]!));
}

/** Views of different waves or rules usually produce the same findings. */
function withoutRepeats(all: readonly ViewFinding[]): ViewFinding[] {
  const seen = new Map<string, Multimap>();
  return all.filter(({ key, rule, message }) => {
    const messages = seen.get(rule) ?? new Multimap();
    const before = messages.count(key);
    messages.add(key, message);
    seen.set(rule, messages);
    return messages.count(key) > before;
  });
}

function isSame(a: ViewFinding, b: ViewFinding): boolean {
  return a.key === b.key && a.rule === b.rule && a.message === b.message;
}
