import { assertEquals } from "@std/assert";
import { GIVE_WAY, POLL_EVERY, Turns } from "../../../../lib/sites/tunnel/transport/turns.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { until } from "../../../core/net/sockets.ts";

Deno.test("tunnel turns: give way to a change, but not for ever", async () => {
  using timers = new HeldTimers(GIVE_WAY);
  let isChanging = false;
  const turns = new Turns(() => isChanging, () => 0);
  await new Promise<void>((resolve) => turns.wait(resolve));
  isChanging = true;
  const all = Array.from({ length: 40 }, (_, index) => index);
  const served: number[] = [];
  for (const index of all) turns.wait(() => served.push(index));
  for (let delays = 0; delays < 25; delays++) {
    assertEquals(served.length, delays);
    await timers.expire();
  }
  await until(() => served.length === all.length, "the rest proceed without a delay");
  assertEquals(served, all);
});

Deno.test("tunnel turns: wait for a timer now and then, so that other sockets are polled", async () => {
  using timers = new HeldTimers(1);
  const turns = new Turns(() => false, () => POLL_EVERY);
  let served = 0;
  for (let count = 0; count < 3; count++) turns.wait(() => served++);
  assertEquals(timers.pending, 1);
  await timers.expire();
  await until(() => served === 3, "the others proceed without a timer");
});
