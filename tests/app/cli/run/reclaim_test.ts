import { assertEquals } from "@std/assert";
import { reclaimWhenIdle } from "../../../../lib/app/cli/run/reclaim.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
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

// In a process of its own, because the test runner's heap is too large to be collected.
fullTest("reclaim: the runtime collects garbage on request", async () => {
  const program = `
    import { collectEverywhere } from "${
    import.meta.resolve("../../../../lib/app/daemon/garbage.ts")
  }";
    const kept = [new Array(1_000_000).fill(0)];
    await collectEverywhere();
    const before = Deno.memoryUsage().heapUsed;
    kept.pop();
    await collectEverywhere();
    console.log(before - Deno.memoryUsage().heapUsed > 3_000_000 ? "freed" : "kept");`;
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", program] }).output();
  assertEquals(new TextDecoder().decode(stdout), "freed\n");
});
