/**
 * Checks measurements against their targets and against the committed ratios.
 *
 * @module
 */
import { type Figure, type Measured, rounded } from "./figures.ts";
import { PINNACE, type Target } from "./workloads.ts";

/** The regression check fails if a ratio exceeds the committed one by this factor. */
export const MAX_REGRESSION = 1.5;

/** A target and its result. */
export interface Verdict extends Target {
  /** Pinnace's median, or its worst run if the target is for every run. */
  readonly ours: number;
  /** The best of the named alternatives, its median, and Pinnace's median divided by it. */
  readonly best?: { readonly rival: string; readonly theirs: number; readonly ratio: number };
  readonly met: boolean;
}

/** The result of one workload on one machine. */
export interface Result {
  readonly machine: string;
  readonly measured: Measured;
  readonly verdicts: readonly Verdict[];
}

/** Checks the measurements against a target. */
export function checkTarget(target: Target, measured: Measured): Verdict {
  const medianOf = (who: string, figure: Figure) => measured[who]![figure]!.median;
  const { median, values } = measured[PINNACE]![target.figure]!;
  const ours = target.inEveryRun ? Math.max(...values) : median;
  // The alternatives read no files, so their time always starts at publication.
  const figure = target.figure === "file" ? "publish" : target.figure;
  const [best] = (target.of ?? []).map((rival) => ({ rival, theirs: medianOf(rival, figure) }))
    .sort((a, b) => a.theirs - b.theirs);
  if (best === undefined) return { ...target, ours, met: ours <= target.most };
  const ratio = ours / best.theirs;
  const met = (ours - (target.plus ?? 0)) / best.theirs <= target.most;
  return { ...target, ours, best: { ...best, ratio: rounded(ratio) }, met };
}

/** The figures that depend on a baseline in the same run, or on a timer, and not on the machine. */
const PORTABLE: ReadonlySet<Figure> = new Set([
  "joined",
  "weighted",
  "failed",
  "left",
  "overhead",
  "syncShare",
  "stop",
]);

/**
 * Returns the verdicts of a workload. Throws if none is relative to another program, because
 * absolute times depend on the machine.
 */
export function committedVerdicts(
  workload: string,
  result: Result | undefined,
): readonly Verdict[] {
  if (result?.verdicts.some(({ best, figure }) => best !== undefined || PORTABLE.has(figure))) {
    return result.verdicts;
  }
  throw new Error(
    `bench/results.json has no ratio for ${workload}; ` +
      "--quick needs a recorded workload that is compared with another server",
  );
}

/** A measured ratio, or an absolute figure, and the committed one. */
export interface Comparison {
  readonly figure: Figure;
  readonly value: number;
  readonly committed: number;
  readonly ok: boolean;
}

/** Compares each committed verdict with the measured one. One that was not measured fails. */
export function compare(committed: readonly Verdict[], measured: readonly Verdict[]): Comparison[] {
  const valueOf = ({ best, ours }: Verdict) => best?.ratio ?? ours;
  return committed.map((verdict) => {
    const { figure, of, most } = verdict;
    const same = measured.find((one) => one.figure === figure && `${one.of}` === `${of}`);
    const [value, committed] = [same ? valueOf(same) : Infinity, valueOf(verdict)];
    // These vary with the machine, so they may use up their target. `edit` includes fixed delays.
    const base = of === undefined || figure === "edit" ? Math.max(committed, most) : committed;
    return { figure, value, committed, ok: value <= MAX_REGRESSION * base };
  });
}
