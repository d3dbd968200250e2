import { assertEquals, assertLess } from "@std/assert";
import { reclaimWhenIdle } from "../../../../lib/app/cli/run/reclaim.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { V8_FLAGS } from "../../../../packaging/runtime_flags.js";
import { fullTest } from "../../../scale.ts";

/** A process that uses `load` of a core, and that each round brings down to 100 bytes. */
function reclaiming(load: number) {
  const [clock, stop] = [new FakeClock(), new AbortController()];
  const state = { load, resident: 150, steps: [] as string[] };
  let [cpu, at] = [0, clock.now()];
  const ended = reclaimWhenIdle({
    clock,
    cpuTime: () => {
      cpu += (clock.now() - at) * state.load;
      at = clock.now();
      return cpu;
    },
    resident: () => state.resident,
    collect: () => Promise.resolve(void state.steps.push("collect")),
    trim: () => {
      state.steps.push("trim");
      state.resident = 100;
    },
  }, stop.signal);
  return { clock, state, [Symbol.asyncDispose]: () => (stop.abort(), ended) };
}

Deno.test("reclaim: waits until the process is idle", async () => {
  await using one = reclaiming(0.2);
  await one.clock.advance(10_000);
  assertEquals(one.state.steps, []);
  one.state.load = 0.05;
  await one.clock.advance(1000);
  assertEquals(one.state.steps, ["collect", "trim"]);
});

Deno.test("reclaim: repeats only after growth by a quarter, and at most once a minute", async () => {
  await using one = reclaiming(0);
  await one.clock.advance(2000);
  one.state.resident = 124;
  await one.clock.advance(70_000);
  assertEquals(one.state.steps.length, 2);
  one.state.resident = 125;
  await one.clock.advance(2000);
  assertEquals(one.state.steps.length, 4);
  one.state.resident = 500;
  await one.clock.advance(55_000);
  assertEquals(one.state.steps.length, 4);
  await one.clock.advance(10_000);
  assertEquals(one.state.steps.length, 6);
});

Deno.test("reclaim: starts no worker once it is stopped", async () => {
  const one = reclaiming(0);
  await one.clock.advance(500);
  await one[Symbol.asyncDispose]();
  assertEquals([one.state.steps, one.clock.sleeping], [["collect"], 0]);
});

/**
 * Fills a heap to `bytes`, drops the data, and returns the heap's size after a collection. That takes
 * a process of its own, because the test runner's heap is too large to be collected.
 */
async function heapAfterCollecting(bytes: number): Promise<number> {
  const program = `
    import { collectEverywhere } from "${
      import.meta.resolve("../../../../lib/app/daemon/garbage.ts")
    }";
    const kept = [];
    await collectEverywhere();
    while (Deno.memoryUsage().heapUsed < ${bytes}) kept.push(new Array(40_000).fill(0));
    kept.length = 0;
    await collectEverywhere();
    console.log(String(Deno.memoryUsage().heapUsed));`;
  const args = ["eval", V8_FLAGS, program];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args }).output();
  return parseInt(new TextDecoder().decode(stdout));
}

function flag(name: string): number {
  return Number(new RegExp(`--${name}=(\\d+)`).exec(V8_FLAGS)![1]);
}

fullTest("reclaim: collects a small heap with as much garbage as V8's flags allow", async () => {
  const grown = 40e6 * (1 + flag("heap-growing-percent") / 100);
  const old = Math.max(grown, flag("initial-old-space-size") * 2 ** 20);
  // Large young objects have a space of their own, with the size of a semi-space.
  const full = old + 2 * flag("max-semi-space-size") * 2 ** 20;
  assertLess(await heapAfterCollecting(full), full / 4);
});
