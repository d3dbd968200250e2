/**
 * Runs random schedules of every protocol with model clients and misbehaving peers. fast-check
 * prints the seed and path of a failure. `deno task fuzz transcripts` runs many more.
 */
import fc from "../../fast_check.ts";
import { ALL_SCHEDULES } from "./models/all_schedules.ts";
import { runs } from "../../scale.ts";

for (const { title, property } of ALL_SCHEDULES) {
  Deno.test(title, () => fc.assert(property, runs(150)));
}
