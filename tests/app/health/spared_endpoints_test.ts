/** Tests that backends that start to fail together all keep their traffic. */
import { assert, assertEquals } from "@std/assert";
import type { Service } from "../../../lib/base/model/service.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { CHECK, checked, endpoint, HealthSite } from "./site.ts";

const TIMING = { ...CHECK, interval: 10_000, timeout: 9000 };
const ALL = [1, 2, 3, 4];

/** Milliseconds in which every endpoint reaches a threshold of {@link TIMING}. */
const SETTLED = 50_000;

/** Returns a site at which the checks of a round end two seconds apart. */
async function staggered(service: Service): Promise<HealthSite> {
  const site = await HealthSite.start();
  for (const n of ALL) site.delays.set(n, 2000 * (n - 1));
  await site.publish([service]);
  await site.clock.advance(SETTLED);
  return site;
}

/** Returns a list that gets the endpoints of each push that changes them. */
function record(site: HealthSite): string[] {
  const pushed = [site.served("a")!.join("")];
  site.overlay.subscribe(() => {
    const served = site.served("a")!.join("");
    if (served !== pushed.at(-1)) pushed.push(served);
  });
  return pushed;
}

async function untilUnhealthy(site: HealthSite, count: number): Promise<void> {
  while (site.checks.report.summary()!.unhealthy < count) await site.clock.advance(100);
}

Deno.test("spared endpoints: none is withdrawn while all start to fail, and the alert is as late", async () => {
  await using site = await staggered(checked("a", ALL, { healthCheck: TIMING }));
  const pushed = record(site);
  for (const n of ALL) site.dead.add(n);
  await untilUnhealthy(site, 3);
  assertEquals([site.checks.report.summary()!.withdrawn, site.checks.alerts()], [0, []]);
  await untilUnhealthy(site, 4);
  assertEquals([pushed, site.checks.alerts().map(({ kind }) => kind)], [["1234"], ["failingOpen"]]);
});

Deno.test("spared endpoints: a wrong check withdraws none, even with a threshold of 1", async () => {
  await using site = await staggered(checked("a", ALL, { healthCheck: TIMING }));
  const pushed = record(site);
  for (const n of ALL) site.dead.add(n);
  const healthCheck = { ...TIMING, kind: "http", path: "/helthz", unhealthyAfter: 1 } as const;
  await site.publish([checked("a", ALL, { healthCheck })]);
  await site.clock.advance(SETTLED);
  assertEquals(pushed, ["1234"]);
});

Deno.test("spared endpoints: one that died earlier stays out, also after a restart", async () => {
  await using site = await staggered(checked("a", ALL, { healthCheck: TIMING }));
  site.dead.add(4);
  await site.clock.advance(SETTLED);
  for (const n of ALL) site.dead.add(n);
  await untilUnhealthy(site, 2);
  await site.restart();
  const pushed = record(site);
  await site.clock.advance(SETTLED);
  assertEquals(pushed, ["123"]);
});

Deno.test("spared endpoints: they leave as soon as another passes again", async () => {
  await using site = await staggered(checked("a", ALL, { healthCheck: TIMING }));
  for (const n of ALL) site.dead.add(n);
  await untilUnhealthy(site, 2);
  assertEquals(site.served("a"), ALL);
  site.dead.delete(4);
  await site.clock.advance(SETTLED);
  assertEquals(site.served("a"), [4]);
});

Deno.test("spared endpoints: one that failed first is withdrawn, and stays out", async () => {
  // The survivor either dies too after one more pass, or soon answers too slowly.
  for (const [how, after] of [["dead", 21_000], ["slow", 0], ["slow", 12_000]] as const) {
    for (const phase of [0, 3000, 6000, 9000]) {
      await using site = await staggered(checked("a", [1, 2], { healthCheck: TIMING }));
      await site.clock.advance(phase);
      const pushed = record(site);
      site.dead.add(1);
      await site.clock.advance(after);
      site[how].add(2);
      await site.clock.advance(2 * SETTLED);
      assertEquals(pushed, ["12", "2"], `${how} after ${after}, in phase ${phase}`);
    }
  }
});

Deno.test("spared endpoints: a wrong port withdraws none, even if one endpoint listens on it", async () => {
  await using site = await staggered(checked("a", ALL, { healthCheck: TIMING }));
  const pushed = record(site);
  await site.publish([checked("a", ALL, { healthCheck: { ...TIMING, port: 81 } })]);
  site.slow.add(1);
  for (const n of [2, 3, 4]) site.dead.add(n);
  await site.clock.advance(2 * SETTLED);
  assertEquals(pushed, ["1234"]);
});

Deno.test("spared endpoints: an endpoint without a check counts as passing", async () => {
  const unchecked = endpoint(5, { address: "", network: "other" });
  await using site = await staggered(checked("a", [1, 2, unchecked], { healthCheck: TIMING }));
  for (const n of ALL) site.dead.add(n);
  await untilUnhealthy(site, 1);
  assertEquals(site.checks.report.summary()!.withdrawn, 1);
});

Deno.test("spared endpoints: once all fail, no push withdraws one that passed until then", async () => {
  const step = fc.record({
    dead: fc.oneof(fc.constant(ALL), fc.subarray(ALL)),
    wait: fc.integer({ min: 1, max: 35 }),
  });
  const property = fc.property(
    fc.array(step, { minLength: 3, maxLength: 6 }),
    fc.constantFrom(0, 0.5),
    async (steps, minHealthy) => {
      await using site = await staggered(checked("a", ALL, { healthCheck: TIMING, minHealthy }));
      const failing = (): number[] =>
        ALL.filter((n) => site.checks.report.endpoints()[n - 1]!.failures > 0);
      let failedEarlier: number[] = [];
      for (const { dead, wait } of steps) {
        if (site.dead.size < ALL.length) failedEarlier = failing();
        site.dead.clear();
        for (const n of dead) site.dead.add(n);
        for (let second = 0; second < wait; second++) {
          const [before, wasFailing] = [site.served("a")!, failing().length === ALL.length];
          await site.clock.advance(1000);
          const after = site.served("a")!;
          const isKept = before.every((n) => after.includes(n) || failedEarlier.includes(n));
          const isFailing = wasFailing && failing().length === ALL.length;
          assert(isKept || !isFailing, `${before} became ${after}`);
        }
      }
    },
  );
  await fc.assert(property, runs(60));
});
