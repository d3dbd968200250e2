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

Deno.test("reconnect loop: it hurries until it has been up for a minute", async () => {
  const clock = new FakeClock();
  const loop = new ReconnectLoop({ clock, random: () => 0 });
  const { signal } = new AbortController();
  const fail = async (times: number) => {
    let last = 0;
    for (let count = 0; count < times; count++) {
      const waiting = loop.wait(signal, undefined, (delay) => last = delay);
      await clock.advance(last);
      await waiting;
    }
    return last;
  };
  const stayUp = async (time: number) => {
    loop.up();
    await clock.advance(time);
  };
  assertEquals(await fail(8), 30_000);
  const long = loop.wait(signal);
  loop.hurry();
  await long;
  assertEquals(await fail(50), 3000);
  await stayUp(59_000);
  assertEquals(await fail(8), 3000);
  await stayUp(60_000);
  assertEquals(await fail(8), 30_000);

  await stayUp(600_000);
  loop.hurry();
  assertEquals(await fail(8), 3000, "a switch just before the failure");
});

Deno.test("reconnect loop: a stream that has worked resets the backoff", async () => {
  const delaysAfterStreamsOf = async (life) => {
    const clock = new FakeClock();
    const loop = new ReconnectLoop({ clock, random: () => 0 });
    const delays = [];
    while (delays.length < 4) {
      loop.up();
      await clock.advance(life);
      const waiting = loop.wait(new AbortController().signal, undefined, (one) => delays.push(one));
      await clock.advance(delays.at(-1));
      await waiting;
    }
    return delays;
  };
  assertEquals(await delaysAfterStreamsOf(9000), [1000, 1000, 1000, 1000]);
  assertEquals(await delaysAfterStreamsOf(15_000), [1000, 1000, 1000, 1000]);
  assertEquals(await delaysAfterStreamsOf(1000), [1000, 2000, 4000, 8000]);
});
