import { assertEquals } from "@std/assert";
import { Saver, type SaverOptions } from "../../../lib/core/store/saver.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { ScriptedStore } from "../publish/loads.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

const A = snapshotOf({ "a/b": "a" });
const B = snapshotOf({ "a/b": "b" });
const C = snapshotOf({ "a/b": "c" });

/** Creates a saver whose saves run until the test finishes or fails them. */
function setUp(options: SaverOptions = {}) {
  const store = new ScriptedStore();
  store.manual = true;
  const clock = new FakeClock();
  return { store, clock, saver: new Saver(store, clock, options) };
}

/** Returns the value of `promise`, or "pending" if it has not resolved once ready work has run. */
function peek<T>(promise: Promise<T>): Promise<T | "pending"> {
  return Promise.race([promise, settle().then(() => "pending" as const)]);
}

for (const outcome of ["saved", "failed"] as const) {
  Deno.test(`saver: a superseded value resolves with the later outcome (${outcome})`, async () => {
    const { store, saver } = setUp();
    const running = saver.enqueue(A);
    const superseded = saver.enqueue(B);
    const latest = saver.enqueue(C);
    const end = (saved: boolean) => saved ? store.finish() : store.fail("disk full");

    // The running save has the opposite outcome, so the two cannot be confused.
    end(outcome !== "saved");
    assertEquals(await peek(running), outcome === "saved" ? "failed" : "saved");
    assertEquals(await peek(superseded), "pending");

    end(outcome === "saved");
    assertEquals([await peek(superseded), await peek(latest)], [outcome, outcome]);
    assertEquals(store.begun, [A.id, C.id]);
  });
}

Deno.test("saver: idle waits for the running and the queued save", async () => {
  const { store, saver } = setUp();
  assertEquals(await peek(saver.idle()), undefined);
  void saver.enqueue(A);
  const idle = saver.idle();
  void saver.enqueue(B);
  assertEquals(await peek(idle), "pending");
  store.finish();
  assertEquals(await peek(idle), "pending");
  store.finish();
  assertEquals([await peek(idle), store.savedId], [undefined, B.id]);
});

Deno.test("saver: idle waits for a running retry but not for a scheduled one", async () => {
  const { store, clock, saver } = setUp();
  void saver.enqueue(A);
  store.fail("disk full");
  assertEquals([await peek(saver.idle()), clock.sleeping], [undefined, 1]);
  await clock.advance(1000);
  const idle = saver.idle();
  assertEquals(await peek(idle), "pending");
  store.finish();
  assertEquals([await peek(idle), store.savedId], [undefined, A.id]);
});

Deno.test("saver: an abort stops retries, but each later call gets one attempt", async () => {
  const controller = new AbortController();
  const { store, clock, saver } = setUp({ signal: controller.signal });
  store.manual = false;
  store.error = new Error("disk full");
  assertEquals(await peek(saver.enqueue(A)), "failed");
  await clock.advance(1000);
  assertEquals(store.begun, [A.id, A.id]);

  controller.abort();
  await clock.advance(120_000);
  assertEquals([store.begun.length, clock.sleeping], [2, 0]);

  assertEquals(await peek(saver.enqueue(B)), "failed");
  await clock.advance(120_000);
  assertEquals([store.begun.slice(2), clock.sleeping], [[B.id], 0]);

  store.error = undefined;
  assertEquals([await peek(saver.enqueue(C)), store.savedId], ["saved", C.id]);
});
