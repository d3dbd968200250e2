import { assertEquals } from "@std/assert";
import { ReconnectLoop } from "../../../lib/core/plugin/reconnect_loop.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";

Deno.test("reconnect loop: retryNow ends one wait, and the backoff keeps growing", async () => {
  const clock = new FakeClock();
  const loop = new ReconnectLoop({ clock, random: () => 0 }, { initial: 1000, max: 30_000 });
  const stop = new AbortController();
  const delays: number[] = [];
  const fail = () => Promise.resolve({ reason: "refused" });
  const done = loop.run(fail, (_, delay) => delays.push(delay), stop.signal);
  await clock.advance(0);
  assertEquals(delays, [1000]);

  loop.retryNow();
  await clock.advance(0);
  assertEquals(delays, [1000, 2000]);
  await clock.advance(1999);
  assertEquals(delays, [1000, 2000]);

  stop.abort();
  await done;
});
