/**
 * Runs the comparison with a simulated clock and a cluster in memory.
 *
 * @module
 */
import type { Violation } from "./checks.ts";
import { type Outcome, runCase } from "./comparison.ts";
import type { Case } from "./events.ts";
import { prepareThread } from "./process.ts";
import { shrink } from "./random_case.ts";
import { memoryCluster } from "./replica.ts";
import { Simulation } from "./simulation.ts";

export async function runInMemory(
  one: Case,
  isRelevant?: (violation: Violation) => boolean,
  trace?: (line: string) => void,
): Promise<Outcome> {
  using _ = prepareThread();
  using time = new Simulation();
  return await runCase(one, { time, cluster: memoryCluster(), patience: 0, trace }, isRelevant);
}

/** Returns a small case that fails the same check as `outcome`. */
export function shrinkInMemory(
  failed: Case,
  { length, violations }: Outcome,
  isRelevant?: (violation: Violation) => boolean,
): Promise<Case> {
  const fails = async (one: Case) =>
    (await runInMemory(one, isRelevant)).violations.some(({ check }) =>
      check === violations[0]!.check
    );
  return shrink({ ...failed, events: failed.events.slice(0, length) }, fails);
}
