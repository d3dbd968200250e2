import { assertEquals } from "@std/assert";
import { Istiods } from "../../../../lib/core/rollout/stages/istiods.ts";

const PAUSE = 2000;

/** Returns how long proxies may be missing after an istiod was away for `outage` ms. */
function allowanceAfter(outage: number, hasSecond = false): number {
  const istiods = new Istiods();
  const first = { wave: 0 };
  istiods.add(first, 0);
  if (hasSecond) istiods.add({ wave: 0 }, 0);
  istiods.remove(first, true, 0);
  istiods.add({ wave: 0 }, outage);
  let allowance = 0;
  while (istiods.mayLackProxies(0, outage + allowance, PAUSE)) allowance += 100;
  return allowance;
}

Deno.test("istiods: proxies get time to reconnect by the length of the outage, 30 s at most", () => {
  assertEquals(allowanceAfter(500), 2000);
  assertEquals(allowanceAfter(45_000), 30_000);
});

Deno.test("istiods: proxies need no time if another istiod stayed connected", () => {
  assertEquals(allowanceAfter(45_000, true), 0);
});
