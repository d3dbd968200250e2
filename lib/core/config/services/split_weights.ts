/** Converts the values of `split`, which are weights or percentages, to integer weights. */
import { type Problem, problem } from "../problem.ts";

type Split = Readonly<Record<string, number | string>>;

export interface SplitWeights {
  readonly weights: Readonly<Record<string, number>>;
  readonly problems: readonly Problem[];
}

/** Percentages have at most four decimals, so they are whole numbers of these units. */
const UNITS_PER_PERCENT = 10_000;
const ALL = 100 * UNITS_PER_PERCENT;

/**
 * Returns the weights of a valid `split`. Whole percentages keep their numbers. Percentages must
 * total 100, because scaling them would give a subset another share than the one written.
 */
export function splitWeights(split: Split): SplitWeights {
  const entries = Object.entries(split);
  if (entries.every(([, value]) => typeof value === "number")) {
    return { weights: split as Readonly<Record<string, number>>, problems: [] };
  }
  const units = entries.map(([name, value]): [string, number] => [
    name,
    Math.round(parseFloat(String(value)) * UNITS_PER_PERCENT),
  ]);
  const step = [UNITS_PER_PERCENT, 1000, 100, 10, 1].find((one) =>
    units.every(([, share]) => share % one === 0)
  )!;
  const weights = Object.fromEntries(units.map(([name, share]) => [name, share / step]));
  const total = units.reduce((sum, [, share]) => sum + share, 0);
  const plain = entries.find(([, value]) => typeof value === "number" && value !== 0);
  if (plain === undefined && total === ALL) return { weights, problems: [] };
  const hint = `write \`${
    format(scaledToAll(units, total, step))
  }\`, or other shares that total 100%`;
  const found = plain === undefined
    ? problem("config/value", ["split"], `percentages total ${percent(total)}, not 100%`, hint)
    : problem("config/value", ["split", plain[0]], "`split` mixes weights and percentages", hint);
  return { weights, problems: [found] };
}

/** Scales shares to 100% in multiples of `step`. The largest takes the remainder. */
function scaledToAll(
  units: readonly (readonly [string, number])[],
  total: number,
  step: number,
): (readonly [string, number])[] {
  const shares = units.map(([, share]) => Math.floor(share * ALL / total / step) * step);
  const rest = ALL - shares.reduce((sum, share) => sum + share, 0);
  const largest = shares.indexOf(Math.max(...shares));
  return units.map(([name], index) => [name, shares[index]! + (index === largest ? rest : 0)]);
}

function format(units: readonly (readonly [string, number])[]): string {
  return `{ ${units.map(([name, share]) => `${name}: ${percent(share)}`).join(", ")} }`;
}

function percent(units: number): string {
  return `${units / UNITS_PER_PERCENT}%`;
}
