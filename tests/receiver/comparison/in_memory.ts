/**
 * Runs the comparison with a simulated clock and a cluster in memory.
 *
 * @module
 */
import type { Violation } from "./checks.ts";
import { type Outcome, runCase } from "./comparison.ts";
import type { Case } from "./events.ts";
import { interceptTransports } from "./process.ts";
import { shrink } from "./random_case.ts";
import { memoryCluster } from "./replica.ts";
import { Simulation } from "./simulation.ts";

export async function runInMemory(
  one: Case,
  isRelevant?: (violation: Violation) => boolean,
): Promise<Outcome> {
  using _ = interceptTransports();
  using time = new Simulation();
  return await runCase(one, { time, cluster: memoryCluster(), patience: 0 }, isRelevant);
}

/** Returns a small case that fails the same check as `outcome`. */
export function shrinkInMemory(failed: Case, { length, violations }: Outcome): Promise<Case> {
  const fails = async (one: Case) =>
    (await runInMemory(one)).violations.some(({ check }) => check === violations[0]!.check);
  return shrink({ ...failed, events: failed.events.slice(0, length) }, fails);
}
