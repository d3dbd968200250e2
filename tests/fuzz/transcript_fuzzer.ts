/**
 * Random transcripts against the machines of every protocol: the schedules that the quick tests run a few of.
 *
 * @module
 */
import fc from "fast-check";
import { ALL_SCHEDULES } from "../protocol/models/all_schedules.ts";
import { type Fuzzer, MOST_FAILURES } from "./fuzzer.ts";

/**
 * The fuzzer of the protocols. Its cases are shared out evenly among the schedules; `only` is the number of
 * one. A failure is made smaller by fast-check, which also says how to come back to it.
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
      if (failures.length === MOST_FAILURES) break;
      if (only !== undefined && only !== number) continue;
      const details = await fc.check(property, { seed: seed + number, numRuns: each });
      cases += details.numRuns;
      const protocol = title.split(":")[0]!;
      if (!details.failed) tally[protocol] = (tally[protocol] ?? 0) + details.numRuns;
      else {
        const again = `deno task fuzz transcripts --seed ${seed} --count ${count} --case ${number}`;
        failures.push(`${title}\nagain: ${again}\n${fc.defaultReportMessage(details)}`);
      }
    }
    return { cases, tally, failures };
  },
};
