/**
 * Figures against targets, and against the ratios that are committed.
 *
 * @module
 */
import { type Figure, type Measured, rounded } from "./figures.ts";
import { type Target, US } from "./works.ts";

/** A ratio that is this many times the committed one fails the gate. */
export const WORSE = 1.5;

/** What became of a target. */
export interface Verdict extends Target {
  /** Our median. */
  readonly ours: number;
  /** The best of the rivals named, its median, and ours divided by that. */
  readonly best?: { readonly rival: string; readonly theirs: number; readonly ratio: number };
  readonly met: boolean;
}

/** What one work gave, in one benchmark on one machine. */
export interface Result {
  readonly machine: string;
  readonly measured: Measured;
  readonly verdicts: readonly Verdict[];
}

/** Holds a target against what was measured. */
export function judge(target: Target, measured: Measured): Verdict {
  const medianOf = (who: string, figure: Figure) => measured[who]![figure]!.median;
  const ours = medianOf(US, target.figure);
  // No rival reads a file: its clock starts when it publishes, whichever ours is.
  const figure = target.figure === "file" ? "publish" : target.figure;
  const [best] = (target.of ?? []).map((rival) => ({ rival, theirs: medianOf(rival, figure) }))
    .sort((a, b) => a.theirs - b.theirs);
  if (best === undefined) return { ...target, ours, met: ours <= target.most };
  const ratio = ours / best.theirs;
  return { ...target, ours, best: { ...best, ratio: rounded(ratio) }, met: ratio <= target.most };
}

/** The verdicts of a work that are ratios. Throws where there is none: its gate could not fail. */
export function committedRatios(work: string, result: Result | undefined): Verdict[] {
  const ratios = result?.verdicts.filter(({ best }) => best !== undefined) ?? [];
  if (ratios.length > 0) return ratios;
  throw new Error(
    `bench/results.json has no ratio of ${work}; --quick takes recorded works that have a rival`,
  );
}

/** A ratio of now beside the committed one. */
export interface Comparison {
  readonly figure: Figure;
  readonly ratio: number;
  readonly committed: number;
  readonly ok: boolean;
}

/** Each committed ratio of these figures against the best of the tries; one that no try has fails. */
export function compare(
  committed: readonly Verdict[],
  tries: readonly (readonly Verdict[])[],
): Comparison[] {
  return committed.flatMap(({ figure, of, best }) => {
    if (best === undefined) return [];
    const same = tries.flat().filter((one) => one.figure === figure && `${one.of}` === `${of}`);
    const ratio = Math.min(...same.map((one) => one.best!.ratio));
    return [{ figure, ratio, committed: best.ratio, ok: ratio <= WORSE * best.ratio }];
  });
}
