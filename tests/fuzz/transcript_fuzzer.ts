/**
 * Runs random transcripts against the state machine of every protocol. The unit tests run a few
 * cases of the same schedules.
 *
 * @module
 */
import fc from "../fast_check.ts";
import { ALL_SCHEDULES } from "../core/protocol/models/all_schedules.ts";
import { type Fuzzer, MAX_FAILURES } from "./fuzzer.ts";

/**
 * Cases are divided evenly among the schedules, and `only` selects a schedule by number. fast-check
 * shrinks failures and reports how to reproduce them.
 */
export const transcriptFuzzer: Fuzzer = {
  name: "transcripts",
  count: 100_000,
  async run({ seed, count, only }) {
    const each = Math.ceil(count / ALL_SCHEDULES.length);
    const tally: Record<string, number> = {};
    const failures: string[] = [];
    let cases = 0;
    for (const [number, { title, property }] of ALL_SCHEDULES.entries()) {
      if (failures.length === MAX_FAILURES) break;
      if (only !== undefined && only !== number) continue;
      try {
        await fc.assert(property, { seed: seed + number, numRuns: each });
        const protocol = title.split(":")[0]!;
        tally[protocol] = (tally[protocol] ?? 0) + each;
        cases += each;
      } catch (error) {
        const again = `deno task fuzz transcripts --seed ${seed} --count ${count} --case ${number}`;
        failures.push(`${title}\nreproduce: ${again}\n${Deno.inspect(error)}`);
      }
    }
    return { cases, tally, failures };
  },
};
