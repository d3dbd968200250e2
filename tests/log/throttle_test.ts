import { assertEquals } from "@std/assert";
import { STATE_CHANGES, Throttle, type ThrottleOptions } from "../../lib/log/throttle.ts";
import { FakeClock } from "../base/fake_clock.ts";

function bench(options: Partial<ThrottleOptions> = {}) {
  const clock = new FakeClock();
  const throttle = new Throttle({ ...STATE_CHANGES, clock, period: 1000, ...options });
  const said: [string, number][] = [];
  const tell = (topic: string, what: string) =>
    throttle.run(topic, (unsaid) => void said.push([what, unsaid]));
  return { clock, throttle, said, tell };
}

Deno.test("trailing throttle: logs a burst, then the last message of each period with a count", async () => {
  const { clock, throttle, said, tell } = bench();
  using _ = throttle;
  for (let i = 0; i < 9; i++) tell("a", `a${i}`);
  tell("b", "b0");
  assertEquals(said.splice(0), [["a0", 0], ["a1", 0], ["a2", 0], ["a3", 0], ["b0", 0]]);
  await clock.advance(999);
  assertEquals(said, []);
  await clock.advance(1);
  assertEquals(said.splice(0), [["a8", 4]]);
  tell("a", "a9");
  await clock.advance(1000);
  assertEquals(said.splice(0), [["a9", 0]]);
  assertEquals(clock.sleeping, 0);
});

Deno.test("trailing throttle: resets a key that was idle for a period", async () => {
  const { clock, throttle, said, tell } = bench();
  using _ = throttle;
  for (let i = 0; i < 5; i++) tell("a", `a${i}`);
  await clock.advance(1000);
  await clock.advance(1000);
  said.splice(0);
  tell("a", "again");
  assertEquals(said, [["again", 0]]);
});

Deno.test("trailing throttle: keys beyond the limit share one entry", async () => {
  const { clock, throttle, said, tell } = bench({ keys: 10 });
  using _ = throttle;
  for (let i = 0; i < 1000; i++) tell(`topic ${i}`, `${i}`);
  assertEquals(said.length, 14);
  await clock.advance(1000);
  assertEquals(said.slice(14), [["999", 985]]);
  await clock.advance(1000);
  for (let i = 0; i < 5; i++) tell(`topic ${i}`, "again");
  assertEquals(said.slice(15).length, 5);
});

Deno.test("trailing throttle: disposal cancels pending messages", async () => {
  const { clock, throttle, said, tell } = bench();
  for (let i = 0; i < 5; i++) tell("a", `a${i}`);
  throttle[Symbol.dispose]();
  await clock.advance(5000);
  assertEquals([said.length, clock.sleeping], [4, 0]);
});

Deno.test("log throttle: logs one event per key and period, and counts the rest", () => {
  let now = 0;
  const throttle = new Throttle({ period: 1_000, now: () => now });
  const said: [string, number][] = [];
  const event = (key: string) => throttle.run(key, (suppressed) => said.push([key, suppressed]));
  event("a");
  event("a");
  event("b");
  now = 999;
  event("a");
  now = 1_000;
  event("a");
  event("a");
  assertEquals(said, [["a", 0], ["b", 0], ["a", 2]]);
});

Deno.test("log throttle: limits the number of keys", () => {
  const throttle = new Throttle({ period: 1_000, keys: 10, now: () => 0 });
  let said = 0;
  for (let i = 0; i < 1_000; i++) throttle.run(`peer ${i}`, () => said++);
  assertEquals([throttle.size, said], [10, 1_000]);
  throttle.run("peer 999", () => said++);
  assertEquals(said, 1_000);
});
