import { assertEquals } from "@std/assert";
import { STATE_CHANGES, Throttle, type ThrottleOptions } from "../../../lib/base/log/throttle.ts";
import { FakeClock } from "../util/fake_clock.ts";

function bench(options: Partial<ThrottleOptions> = {}) {
  const clock = new FakeClock();
  const throttle = new Throttle({ ...STATE_CHANGES, clock, period: 1000, ...options });
  const logged: [string, number][] = [];
  const report = (topic: string, what: string) =>
    throttle.run(topic, (suppressed) => void logged.push([what, suppressed]));
  return { clock, throttle, logged, report };
}

Deno.test("trailing throttle: logs a burst, then the last message of each period with a count", async () => {
  const { clock, throttle, logged, report } = bench();
  using _ = throttle;
  for (let i = 0; i < 9; i++) report("a", `a${i}`);
  report("b", "b0");
  assertEquals(logged.splice(0), [["a0", 0], ["a1", 0], ["a2", 0], ["a3", 0], ["b0", 0]]);
  await clock.advance(999);
  assertEquals(logged, []);
  await clock.advance(1);
  assertEquals(logged.splice(0), [["a8", 4]]);
  report("a", "a9");
  await clock.advance(1000);
  assertEquals(logged.splice(0), [["a9", 0]]);
  assertEquals(clock.sleeping, 0);
});

Deno.test("trailing throttle: resets a key that was idle for a period", async () => {
  const { clock, throttle, logged, report } = bench();
  using _ = throttle;
  for (let i = 0; i < 5; i++) report("a", `a${i}`);
  await clock.advance(1000);
  await clock.advance(1000);
  logged.splice(0);
  report("a", "again");
  assertEquals(logged, [["again", 0]]);
});

Deno.test("trailing throttle: keys beyond the limit share one entry", async () => {
  const { clock, throttle, logged, report } = bench({ keys: 10 });
  using _ = throttle;
  for (let i = 0; i < 1000; i++) report(`topic ${i}`, `${i}`);
  assertEquals(logged.length, 14);
  await clock.advance(1000);
  assertEquals(logged.slice(14), [["999", 985]]);
  await clock.advance(1000);
  for (let i = 0; i < 5; i++) report(`topic ${i}`, "again");
  assertEquals(logged.slice(15).length, 5);
});

Deno.test("trailing throttle: disposal cancels pending messages", async () => {
  const { clock, throttle, logged, report } = bench();
  for (let i = 0; i < 5; i++) report("a", `a${i}`);
  throttle[Symbol.dispose]();
  await clock.advance(5000);
  assertEquals([logged.length, clock.sleeping], [4, 0]);
});

Deno.test("log throttle: logs one event per key and period, and counts the rest", () => {
  let now = 0;
  const throttle = new Throttle({ period: 1_000, now: () => now });
  const logged: [string, number][] = [];
  const event = (key: string) => throttle.run(key, (suppressed) => logged.push([key, suppressed]));
  event("a");
  event("a");
  event("b");
  now = 999;
  event("a");
  now = 1_000;
  event("a");
  event("a");
  assertEquals(logged, [["a", 0], ["b", 0], ["a", 2]]);
});

Deno.test("log throttle: limits the number of keys", () => {
  const throttle = new Throttle({ period: 1_000, keys: 10, now: () => 0 });
  let logged = 0;
  for (let i = 0; i < 1_000; i++) throttle.run(`peer ${i}`, () => logged++);
  assertEquals([throttle.size, logged], [10, 1_000]);
  throttle.run("peer 999", () => logged++);
  assertEquals(logged, 1_000);
});

Deno.test("log throttle: forgets keys whose period is over, but no count of suppressed events", () => {
  let now = 0;
  const throttle = new Throttle({ period: 1_000, keys: 10_000, now: () => now });
  const counts: number[] = [];
  const repeated = () => throttle.run("repeated", (suppressed) => counts.push(suppressed));
  repeated();
  repeated();
  for (now = 0; now < 50_000; now += 10) throttle.run(`frame size ${now}`, () => {});
  assertEquals(throttle.size, 200, "the keys of at most two periods, and the repeated one");
  repeated();
  assertEquals(counts, [0, 1]);
});
