import { assertEquals } from "@std/assert";
import { Pacer, RetryBackoff } from "../../../lib/base/util/pace.ts";

const BOUNDS = { initial: 1000, max: 8000 };

Deno.test("pacer: doubles the delay for immediate repeats, up to the maximum", () => {
  const pace = new Pacer(BOUNDS);
  let now = 0;
  const waits = Array.from({ length: 7 }, () => {
    const wait = pace.delay(now);
    now += wait; // the peer responds immediately
    return wait;
  });
  assertEquals(waits, [0, 1000, 2000, 4000, 8000, 8000, 8000]);
});

Deno.test("pacer: does not delay an event that comes late enough", () => {
  const pace = new Pacer(BOUNDS);
  assertEquals([0, 1500, 1600, 30_000, 30_100].map((now) => pace.delay(now)), [0, 0, 1900, 0, 900]);
});

Deno.test("pacer: reset clears the delay", () => {
  const pace = new Pacer(BOUNDS);
  pace.delay(0);
  pace.delay(0);
  pace.reset();
  assertEquals(pace.delay(0), 0);
});

Deno.test("retry backoff: grows with each failure and resets after a quiet period", () => {
  const retries = new RetryBackoff(BOUNDS);
  const times = [0, 100, 5000, 9000, 20_000, 36_001];
  assertEquals(times.map((now) => retries.fail(now)), [1000, 2000, 4000, 8000, 8000, 1000]);
});
