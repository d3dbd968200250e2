/**
 * The part of `requests_test.ts` that runs inside `isolate.sh`.
 *
 * @module
 */
import { print, runScript } from "../../../scripts/script.ts";
import { FULL, runsInFull } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { checkPings } from "./pings.ts";
import { fullPlan, furtherEvents, namedPlan, nameOf, type Scenario, shortPlan } from "./plan.ts";
import { now } from "./traffic.ts";
import { Trial } from "./trial.ts";
import { startWorld } from "./world.ts";

/** The most seconds for which the short form follows the aftermath of its last event. */
const LAST_AFTERMATH = 10;

/** `ping` stands for the checks of that command. Without a list, they run before the events. */
const NAMES = Deno.env.get("EVENTS");

function choosePlan(): Scenario[] {
  if (NAMES === "ping") return [];
  if (NAMES) return namedPlan(NAMES);
  const further = furtherEvents().map(({ name }) => `"${name}"`).join(", ");
  return runsInFull(`pairs of events, and ${further}`) ? fullPlan(SEED) : shortPlan();
}

async function main(): Promise<void> {
  const plan = choosePlan();
  const world = await startWorld();
  print(`the cluster and the sites started in ${Math.round(now())} s`);
  if (!NAMES || NAMES === "ping") await checkPings(world);
  const trial = new Trial(world);
  const failed: string[] = [];
  for (const scenario of plan) {
    const maxAftermath = !FULL && scenario === plan.at(-1) ? LAST_AFTERMATH : Infinity;
    if (!await trial.run(scenario, maxAftermath)) failed.push(nameOf(scenario));
  }
  if (failed.length > 0) {
    throw new Error(`to repeat what failed, set EVENTS="${failed.join(", ")}"`);
  }
}

await runScript(main);
Deno.exit(0);
