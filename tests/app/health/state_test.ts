import { assertEquals } from "@std/assert";
import { afterCheck, passesNeeded, UNKNOWN } from "../../../lib/app/health/state.ts";

const TIMING = { interval: 1000, timeout: 1000, unhealthyAfter: 3, healthyAfter: 2 };

/** Maps each result, `+` or `-`, to the state after it: `?`, `H` or `u`. */
function states(results: string, timing = TIMING): string {
  let state = UNKNOWN;
  return [...results].map((result) => {
    state = afterCheck(state, result === "+", timing);
    return { unknown: "?", healthy: "H", unhealthy: "u" }[state.state];
  }).join("");
}

Deno.test("health state: only consecutive results cross a threshold", () => {
  assertEquals(states("--+--+---+-++"), "??HHHHHHuuuuH");
  assertEquals(states("---"), "??u");
});

Deno.test("health state: each relapse doubles the recovery, but delays no withdrawal", () => {
  assertEquals(states("---++---++++---++++++++"), "??uuHHHuuuuHHHuuuuuuuuH");
});

Deno.test("health state: a stable period ends the damping", () => {
  const flapped = "---++---++++";
  assertEquals(states(`${flapped}${"+".repeat(29)}---++`).at(-1), "u");
  assertEquals(states(`${flapped}${"+".repeat(30)}---++`).at(-1), "H");
});

Deno.test("health state: an endpoint that alternates is withdrawn once", () => {
  const timing = { ...TIMING, unhealthyAfter: 1, healthyAfter: 1 };
  assertEquals(states("-+-+-+-+-+", timing), "uHuuuuuuuu");
});

Deno.test("health state: damping is bounded in passes and in time", () => {
  assertEquals(passesNeeded(99, TIMING), 32);
  assertEquals(passesNeeded(4, { ...TIMING, interval: 10_000 }), 30);
  assertEquals(passesNeeded(4, { ...TIMING, interval: 3_600_000 }), 2);
});
