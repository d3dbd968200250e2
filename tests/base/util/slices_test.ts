import { assertEquals, assertRejects } from "@std/assert";
import { systemClock } from "../../../lib/base/util/clock.ts";
import { inBatches, systemSlices } from "../../../lib/base/util/slices.ts";

Deno.test("slices: finish lets timers run between slices and returns the result", async () => {
  let fired = false;
  setTimeout(() => fired = true, 0);
  function* work() {
    yield;
    return fired;
  }
  assertEquals(await systemSlices(0).finish(work()), true);
});

Deno.test("slices: finish rejects if a later slice throws", async () => {
  function* work() {
    yield;
    throw new RangeError("late");
  }
  await assertRejects(() => systemSlices(0).finish(work()), RangeError, "late");
});

Deno.test("slices: inBatches yields every item, and stops when aborted", async () => {
  const stop = new AbortController();
  const batches = () => inBatches([1, 2, 3, 4, 5], 2, systemClock, stop.signal);
  assertEquals(await Array.fromAsync(batches()), [[1, 2], [3, 4], [5]]);
  const aborted = batches();
  await aborted.next();
  stop.abort();
  assertEquals(await Array.fromAsync(aborted), []);
});
