import { assertEquals } from "@std/assert";
import { Heartbeat } from "../../../lib/app/admin/health.ts";

/** Returns a timer that the test fires manually. */
function manualTimer() {
  const timer = { beat: () => {}, stopped: 0 };
  const every = (_: number, beat: () => void): Disposable => {
    timer.beat = beat;
    return { [Symbol.dispose]: () => void timer.stopped++ };
  };
  return { timer, every };
}

Deno.test("health: fails if queued pushes make no progress", () => {
  let now = 0;
  let loop = { waiting: false, progressedAt: 0 };
  const { timer, every } = manualTimer();
  using heartbeat = new Heartbeat(() => now, () => loop, every);
  const until = (end: number) => {
    for (; now < end; now += 500) timer.beat();
  };
  until(60_000);
  assertEquals(heartbeat.check(), { ok: true }); // An idle loop is healthy.
  loop = { waiting: true, progressedAt: 50_000 };
  assertEquals(heartbeat.check(), { ok: true });
  until(66_000);
  const reason = "queued pushes are making no progress";
  assertEquals(heartbeat.check(), { ok: false, reason });
  loop = { waiting: true, progressedAt: 65_900 };
  assertEquals(heartbeat.check(), { ok: true });
});

Deno.test("health: reports an event loop delay for one minute", () => {
  let now = 0;
  const { timer, every } = manualTimer();
  {
    using heartbeat = new Heartbeat(() => now, () => ({ waiting: false, progressedAt: 0 }), every);
    now = 20_500; // The event loop was blocked until now.
    assertEquals([heartbeat.delay, heartbeat.check().ok], [20, false]);
    timer.beat();
    assertEquals([heartbeat.delay, heartbeat.check().ok], [20, false]);
    for (let i = 0; i < 119; i++) {
      now += 500;
      timer.beat();
      assertEquals([heartbeat.delay, heartbeat.check().ok], [20, true]);
    }
    now += 500;
    timer.beat();
    assertEquals(heartbeat.delay, 0);
  }
  assertEquals(timer.stopped, 1);
});

Deno.test("health: uses the system timer by default", async () => {
  let now = 0;
  using heartbeat = new Heartbeat(() => now, () => ({ waiting: false, progressedAt: 0 }));
  now = 20_500;
  await new Promise((resolve) => setTimeout(resolve, 700)); // Waits for one tick.
  now += 500; // Without that tick, the delay would exceed 20 s.
  assertEquals(heartbeat.delay, 20);
});
