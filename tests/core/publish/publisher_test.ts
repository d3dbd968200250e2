import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import type { Clock } from "../../../lib/base/util/clock.ts";
import { Publisher, type PublisherEvent } from "../../../lib/core/publish/publisher.ts";
import { type Publication, SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import type { SnapshotStore } from "../../../lib/core/store/store.ts";
import { contentOf, SETTINGS, snapshotOf } from "../snapshot/snapshots.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { changeOf, entriesOf, loadOf, names, ScriptedStore } from "./loads.ts";
import { fullTest } from "../../scale.ts";
import { cpuTime } from "../../cpu_time.ts";
import { Holds } from "../../../lib/core/publish/holds.ts";

interface Bench extends AsyncDisposable {
  readonly clock: FakeClock;
  readonly cache: SnapshotCache;
  readonly publisher: Publisher;
  readonly published: Publication[];
  readonly events: PublisherEvent[];
  /** Returns the event kinds, except `saved`. */
  kinds(): string[];
}

function bench(store: SnapshotStore): Bench {
  const clock = new FakeClock();
  const cache = new SnapshotCache();
  const published: Publication[] = [];
  cache.subscribe((publication) => published.push(publication));
  const events: PublisherEvent[] = [];
  const onEvent = (event: PublisherEvent) => void events.push(event);
  const publisher = new Publisher({ cache, store, clock, onEvent });
  return {
    clock,
    cache,
    publisher,
    published,
    events,
    kinds: () => events.map((event) => event.kind).filter((kind) => kind !== "saved"),
    [Symbol.asyncDispose]: () => publisher[Symbol.asyncDispose](),
  };
}

const idsOf = (published: readonly Publication[]) => published.map((p) => p.snapshot.id);
const storedOf = (entries: Record<string, string>) => ({
  snapshot: snapshotOf(entries),
  savedAt: 5,
  sequence: 3,
});

Deno.test("publisher: restores the newest stored snapshot before any load", async () => {
  await using b = bench(new ScriptedStore(storedOf({ "a/b": "1" })));
  const stored = await b.publisher.restore();
  assertEquals(stored?.sequence, 3);
  assertEquals(idsOf(b.published), [snapshotOf({ "a/b": "1" }).id]);
  assertEquals(b.published[0]?.changedAt, b.clock.now());
  assertEquals(b.publisher.status().published?.saved, true);
  assertEquals(b.kinds(), ["restored", "published"]);
});

Deno.test("publisher: restores nothing from an empty store, and alerts on an unreadable one", async () => {
  await using empty = bench(new ScriptedStore());
  assertEquals(await empty.publisher.restore(), undefined);
  const store = new ScriptedStore();
  store.load = () => Promise.reject(new Error("the disk is gone"));
  await using broken = bench(store);
  assertEquals(await broken.publisher.restore(), undefined);
  assertEquals([empty.published.length, broken.published.length], [0, 0]);
  assertEquals(empty.publisher.status().alerts, []);
  const [alert] = broken.publisher.status().alerts;
  assertEquals([alert?.kind, alert?.message], ["restoreFailed", "the disk is gone"]);
  broken.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await broken.publisher.idle();
  assertEquals(broken.published.length, 1);
});

Deno.test("publisher: saves, then publishes", async () => {
  const store = new ScriptedStore();
  store.manual = true;
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 77 });
  await b.clock.advance(249);
  assertEquals([b.published.length, store.running], [0, 1]);
  store.finish();
  await b.publisher.idle();
  const expected = snapshotOf({ "a/b": "1" });
  assertEquals(idsOf(b.published), [expected.id]);
  assertEquals(contentOf(b.published[0]!.snapshot), contentOf(expected));
  assertEquals(b.published[0]?.changedAt, 77);
  const last = b.events.at(-1);
  assert(last?.kind === "published" && last.save === "saved");
  assertEquals(b.publisher.status().alerts, []);
  assertEquals(b.publisher.status().published, {
    id: expected.id,
    changedAt: 77,
    publishedAt: b.clock.now(),
    resources: 1,
    saved: true,
  });
  assertEquals(b.clock.sleeping, 0);
});

Deno.test("publisher: waits at most 250 ms for a save, and alerts until it finishes", async () => {
  const store = new ScriptedStore();
  store.manual = true;
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.clock.advance(250);
  assertEquals(b.published.length, 1);
  assertEquals(b.publisher.status().published?.saved, false);
  assertEquals(b.publisher.status().alerts.map((a) => a.kind), ["saveSlow"]);
  store.finish();
  await b.clock.advance(0);
  assertEquals(b.publisher.status().published?.saved, true);
  assertEquals(b.publisher.status().alerts, []);
  assertEquals(store.begun.length, 1);
});

Deno.test("publisher: publishes at once when a save fails, and retries with backoff", async () => {
  const store = new ScriptedStore();
  store.error = new Error("No space left on device");
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  assertEquals(b.published.length, 1);
  const [alert] = b.publisher.status().alerts;
  assertEquals(alert?.kind, "saveFailed");
  assertStringIncludes(alert!.message, "No space left on device");
  const pauses: number[] = [];
  for (let i = 0; i < 9; i++) {
    const pause = b.publisher.status().save.failing!.retryAt! - b.clock.now();
    pauses.push(pause / 1000);
    await b.clock.advance(pause - 1);
    assertEquals(store.begun.length, i + 1);
    await b.clock.advance(1);
    assertEquals(store.begun.length, i + 2);
  }
  assertEquals(pauses, [1, 2, 4, 8, 16, 32, 60, 60, 60]);
  store.error = undefined;
  await b.clock.advance(60_000);
  assertEquals(store.savedId, b.published[0]?.snapshot.id);
  assertEquals(b.publisher.status().alerts, []);
  assertEquals(b.published.length, 1);
  assertEquals(b.clock.sleeping, 0);
});

Deno.test("publisher: a newer snapshot replaces a failing save without waiting for backoff", async () => {
  const store = new ScriptedStore();
  store.error = new Error("full");
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  await b.clock.advance(20_000);
  store.error = undefined;
  b.publisher.take(loadOf({ "a/b": "2" }), { changedAt: 2 });
  await b.publisher.idle();
  assertEquals(store.savedId, snapshotOf({ "a/b": "2" }).id);
  assertEquals(b.publisher.status().alerts, []);
  await b.clock.advance(120_000);
  assertEquals(store.savedId, snapshotOf({ "a/b": "2" }).id);
});

Deno.test("publisher: coalesces changes during a save and keeps the earliest change time", async () => {
  const store = new ScriptedStore();
  store.manual = true;
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 10 });
  await b.clock.advance(0);
  for (const i of [2, 3, 4]) {
    b.publisher.take(loadOf({ "a/b": String(i), [`a/${i}`]: "new" }), { changedAt: 10 * i });
  }
  await b.clock.advance(100);
  store.finish();
  await b.clock.advance(0);
  store.finish();
  await b.publisher.idle();
  const newest = snapshotOf({ "a/b": "4", "a/2": "new", "a/3": "new", "a/4": "new" });
  assertEquals(idsOf(b.published), [snapshotOf({ "a/b": "1" }).id, newest.id]);
  assertEquals(b.published.map((p) => p.changedAt), [10, 20]);
  assertEquals(store.begun, idsOf(b.published));
});

Deno.test("publisher: on a hung disk, publishes each change after 250 ms and queues one save", async () => {
  const store = new ScriptedStore();
  store.manual = true;
  await using b = bench(store);
  for (let i = 0; i < 20; i++) {
    b.publisher.take(loadOf({ "a/b": String(i) }), { changedAt: i });
    await b.clock.advance(250);
    assertEquals(b.published.at(-1)?.snapshot.id, snapshotOf({ "a/b": String(i) }).id);
  }
  assertEquals([store.begun.length, store.atOnce], [1, 1]);
  store.finish();
  await b.clock.advance(0);
  store.finish();
  await b.clock.advance(0);
  assertEquals(store.begun, [0, 19].map((i) => snapshotOf({ "a/b": String(i) }).id));
  assertEquals(b.publisher.status().published?.saved, true);
  assertEquals([store.running, b.clock.sleeping], [0, 0]);
});

Deno.test("publisher: a load that changes nothing saves and publishes nothing", async () => {
  const store = new ScriptedStore(storedOf({ "a/b": "1" }));
  await using b = bench(store);
  await b.publisher.restore();
  const { snapshot } = b.published[0]!;
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  b.publisher.take(loadOf({}), { changedAt: 2 });
  await b.publisher.idle();
  assertEquals([b.published.length, store.begun.length], [1, 0]);
  assert(b.cache.current?.snapshot === snapshot);
});

Deno.test("publisher: does not publish a change that is reverted during another save", async () => {
  const store = new ScriptedStore();
  store.manual = true;
  await using b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.clock.advance(0);
  b.publisher.take(loadOf({ "a/b": "2" }), { changedAt: 2 });
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 3 });
  store.finish();
  await b.publisher.idle();
  assertEquals([b.published.length, store.begun.length], [1, 1]);
});

Deno.test("publisher: a settings-only change is a new snapshot with the same resources", async () => {
  await using b = bench(new ScriptedStore());
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  const settings = { ...SETTINGS, watch: { poll: 1 } };
  b.publisher.take(loadOf({}, [], settings), { changedAt: 2 });
  await b.publisher.idle();
  assertEquals(b.published[1]?.snapshot.settings, settings);
  const [before, after] = b.published.map((p) => p.snapshot.collections.get("ServiceEntry"));
  assert(before === after, "the collection is shared");
});

Deno.test("publisher: ignores an unusable load", async () => {
  await using b = bench(new ScriptedStore());
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  b.publisher.take({ ...loadOf({}, ["a/b"]), usable: false }, { changedAt: 2 });
  await b.publisher.idle();
  assertEquals(b.published.length, 1);
});

Deno.test("publisher: the first load and full loads remove the resources they omit", async () => {
  await using b = bench(new ScriptedStore(storedOf({ "a/b": "1", "a/gone": "1" })));
  await b.publisher.restore();
  b.publisher.take(loadOf({ "a/b": "1", "a/c": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  const expected = snapshotOf({ "a/b": "1", "a/c": "1" });
  assertEquals(contentOf(b.cache.current!.snapshot), contentOf(expected));
  b.publisher.take(loadOf({ "a/d": "1" }, ["a/b"]), { changedAt: 1 });
  await b.publisher.idle();
  assertEquals(b.cache.current!.snapshot.id, snapshotOf({ "a/c": "1", "a/d": "1" }).id);
  b.publisher.take(loadOf({ "a/e": "1" }), { changedAt: 1, full: true });
  await b.publisher.idle();
  assertEquals(b.cache.current!.snapshot.id, snapshotOf({ "a/e": "1" }).id);
  b.publisher.take({ usable: true, settings: SETTINGS, changes: [] }, { changedAt: 1, full: true });
  await b.publisher.idle();
  assertEquals(b.cache.current!.snapshot.id, snapshotOf({}).id);
});

Deno.test("publisher: throws on inconsistent changes and applies none of them", async () => {
  await using b = bench(new ScriptedStore());
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  const change = changeOf("ServiceEntry", { "a/b": "2", "a/c": "2" });
  const wrong = [
    [{ ...change, kind: "Nonsense" }, TypeError, "unknown kinds: Nonsense"],
    [{ ...change, versions: change.versions.slice(1) }, RangeError, "fewer versions or lengths"],
    [{ ...change, lengths: [1] }, RangeError, "fewer versions or lengths"],
    [{ ...change, bytes: new Uint8Array(9) }, RangeError, "has 9 bytes"],
  ];
  for (const [broken, type, message] of wrong) {
    const load = { usable: true, settings: SETTINGS, changes: [broken] };
    assertThrows(() => b.publisher.take(load, { changedAt: 2 }), type, message);
  }
  const twice = { usable: true, settings: SETTINGS, changes: [change, change] };
  assertThrows(() => b.publisher.take(twice, { changedAt: 2 }), TypeError);
  await b.publisher.idle();
  assertEquals(b.published.length, 1);
  b.publisher.take(loadOf({}), { changedAt: 3 });
  await b.publisher.idle();
  assertEquals(b.published.length, 1);
});

Deno.test("publisher: holds a mass deletion until it is confirmed", async () => {
  const store = new ScriptedStore();
  await using b = bench(store);
  b.publisher.take(loadOf(entriesOf(names(0, 100))), { changedAt: 1 });
  await b.publisher.idle();
  b.publisher.take(loadOf({}, names(10, 100)), { changedAt: 2 });
  await b.publisher.idle();
  const { id } = snapshotOf(entriesOf(names(0, 10)));
  const [held] = new Holds(b.publisher).list();
  const alerts = new Holds(b.publisher).alerts();
  const { published } = b.publisher.status();
  assertEquals([held?.id, held?.verdict.removed, held?.verdict.of], [id, 90, 100]);
  assertStringIncludes(held!.message, `pinnace snapshots confirm ${id}`);
  assertStringIncludes(held!.message, "90 of 100");
  assertEquals(alerts.map((a) => a.kind), ["held"]);
  assertEquals([published?.resources, store.begun.length], [100, 1]);

  const wrong = new Holds(b.publisher).confirm("0123456789abcdef");
  assert(!wrong.ok && wrong.message.includes(id) && wrong.message.includes("is not held"));
  const prefix = new Holds(b.publisher).confirm(id.slice(0, 6));
  assert(!prefix.ok && prefix.message.startsWith("the full snapshot ID is required"));
  assertEquals(b.published.length, 1);

  await b.clock.advance(5000);
  assertEquals(new Holds(b.publisher).confirm(id), { ok: true });
  await b.publisher.idle();
  assertEquals(b.cache.current?.snapshot.id, id);
  assertEquals(b.cache.current?.changedAt, b.clock.now());
  assertEquals(store.savedId, id);
  assertEquals(b.publisher.status().alerts, []);
  const again = new Holds(b.publisher).confirm(id);
  assert(!again.ok && again.message.includes("no snapshot is waiting"));
  assertEquals(b.kinds(), ["published", "held", "released", "published"]);
});

Deno.test("publisher: reports a hold once, and releases it when replaced or reverted", async () => {
  await using b = bench(new ScriptedStore());
  const all = entriesOf(names(0, 100));
  b.publisher.take(loadOf(all), { changedAt: 1 });
  await b.publisher.idle();
  b.publisher.take(loadOf({}, names(10, 100)), { changedAt: 2 });
  await b.publisher.idle();
  const first = b.publisher.holds()[0]?.id;
  b.publisher.take(loadOf({}), { changedAt: 3 });
  await b.publisher.idle();
  assertEquals(b.kinds(), ["published", "held"]);
  b.publisher.take(loadOf({}, names(0, 10)), { changedAt: 4 });
  await b.publisher.idle();
  assertEquals(b.publisher.holds()[0]?.id, snapshotOf({}).id);
  assert(!new Holds(b.publisher).confirm(first!).ok, "a replaced candidate cannot be confirmed");
  b.publisher.take(loadOf(all), { changedAt: 5 });
  await b.publisher.idle();
  assertEquals(b.publisher.holds()[0], undefined);
  assertEquals(b.published.length, 1);
  assertEquals(b.kinds(), ["published", "held", "released", "held", "released"]);
});

Deno.test("publisher: passes other changes while it holds a mass deletion", async () => {
  await using b = bench(new ScriptedStore());
  b.publisher.take(loadOf(entriesOf(names(0, 100))), { changedAt: 1 });
  await b.publisher.idle();
  b.publisher.take(loadOf({}, names(10, 100)), { changedAt: 2 });
  b.publisher.take(loadOf({ "a/svc-0": "changed" }), { changedAt: 3 });
  await b.publisher.idle();
  const expected = snapshotOf({ ...entriesOf(names(0, 100)), "a/svc-0": "changed" });
  assertEquals([b.cache.current?.snapshot.id, b.publisher.holds().length], [expected.id, 1]);
  b.publisher.take(loadOf(entriesOf(names(10, 100))), { changedAt: 4 });
  await b.publisher.idle();
  assertEquals(b.publisher.holds(), []);
  assertEquals(b.cache.current?.snapshot.id, expected.id);
});

Deno.test("publisher: the guard holds across restarts", async () => {
  const store = new MemoryStore({ keep: 5, now: () => 0 });
  {
    await using b = bench(store);
    b.publisher.take(loadOf(entriesOf(names(0, 100))), { changedAt: 1 });
    await b.publisher.idle();
  }
  await using b = bench(store);
  await b.publisher.restore();
  b.publisher.take(loadOf({}), { changedAt: 1 });
  await b.publisher.idle();
  assertEquals(b.publisher.holds()[0]?.verdict.removed, 100);
  assertEquals(b.publisher.status().published?.resources, 100);
});

Deno.test("publisher: publishes a confirmed snapshot, then checks a newer one against it", async () => {
  const store = new ScriptedStore();
  await using b = bench(store);
  b.publisher.take(loadOf(entriesOf(names(0, 100))), { changedAt: 1 });
  await b.publisher.idle();
  b.publisher.take(loadOf({}, names(40, 100)), { changedAt: 2 });
  await b.publisher.idle();
  const { id } = b.publisher.holds()[0]!;
  new Holds(b.publisher).confirm(id);
  b.publisher.take(loadOf({}, names(30, 40)), { changedAt: 3 });
  await b.publisher.idle();
  assertEquals(idsOf(b.published).slice(1), [id, snapshotOf(entriesOf(names(0, 30))).id]);
});

Deno.test("publisher: a held event listener may load and confirm synchronously", async () => {
  const cache = new SnapshotCache();
  const clock = new FakeClock();
  const publishedIds: string[] = [];
  await using publisher: Publisher = new Publisher({
    cache,
    store: new ScriptedStore(),
    clock,
    onEvent: (event) => {
      if (event.kind === "published") publishedIds.push(event.publication.snapshot.id);
      if (event.kind !== "held") return;
      publisher.take(loadOf({ "a/new": "x" }), { changedAt: 3 });
      assert(new Holds(publisher).confirm(event.id).ok);
    },
  });
  publisher.take(loadOf(entriesOf(names(0, 100))), { changedAt: 1 });
  await publisher.idle();
  publisher.take(loadOf({}, names(40, 100)), { changedAt: 2 });
  await publisher.idle();
  const left = entriesOf(names(0, 40));
  assertEquals(publishedIds.slice(1), [
    snapshotOf(left).id,
    snapshotOf({ ...left, "a/new": "x" }).id,
  ]);
});

Deno.test("publisher: alerts on an in-memory store", async () => {
  await using b = bench(new MemoryStore({ keep: 5, now: () => 0 }));
  assertEquals(b.publisher.status().alerts.map((a) => a.kind), ["notDurable"]);
});

Deno.test("publisher: disposal saves pending data, stops publishing and never hangs", async () => {
  const store = new ScriptedStore();
  store.error = new Error("full");
  const b = bench(store);
  b.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await b.publisher.idle();
  store.error = undefined;
  await b.publisher[Symbol.asyncDispose]();
  assertEquals(store.savedId, snapshotOf({ "a/b": "1" }).id);
  b.publisher.take(loadOf({ "a/b": "2" }), { changedAt: 2 });
  await b.publisher.idle();
  assertEquals([b.published.length, b.clock.sleeping], [1, 0]);

  const hung = new ScriptedStore();
  hung.manual = true;
  const c = bench(hung);
  c.publisher.take(loadOf({ "a/b": "1" }), { changedAt: 1 });
  await c.clock.advance(0);
  const disposed = c.publisher[Symbol.asyncDispose]();
  await c.clock.advance(2000);
  await disposed;
  assertEquals(c.published.length, 0);
});

fullTest(
  "publisher: changing one of 10,000 services costs a small part of loading all",
  async () => {
    const clock: Clock = { now: () => 0, sleep: () => new Promise(() => {}) };
    const cache = new SnapshotCache();
    const publisher = new Publisher({ cache, store: new ScriptedStore(), clock });
    const all = loadOf(entriesOf(names(0, 10_000), "x".repeat(300)));
    const began = cpuTime();
    publisher.take(all, { changedAt: 1 });
    await publisher.idle();
    const whole = cpuTime() - began;
    let best = Infinity;
    for (let round = 0; round < 5; round++) {
      // Ten changes per reading, because CPU time advances in steps of 10 ms.
      const loads = Array.from({ length: 10 }, (_, i) => loadOf({ "a/svc-5000": `${round}.${i}` }));
      const start = cpuTime();
      for (const load of loads) {
        publisher.take(load, { changedAt: 2 });
        await publisher.idle();
      }
      best = Math.min(best, (cpuTime() - start) / loads.length);
    }
    assert(best <= whole / 10, `${best} ms for a change, ${whole} ms for all`);
    assertEquals(cache.current?.snapshot.collections.get("ServiceEntry")?.size, 10_000);
  },
);

Deno.test("publisher: applies a large load in slices and publishes only after the last", async () => {
  await using b = bench(new ScriptedStore());
  const entries = entriesOf(names(0, 3000));
  let steps = 0;
  for (const _ of b.publisher.takeInSlices(loadOf(entries), { changedAt: 1 })) {
    steps++;
    b.publisher.mergeSettingsChanged();
    await b.publisher.idle();
    assertEquals(b.published.length, 0);
  }
  await b.publisher.idle();
  assert(steps >= 6);
  assertEquals(contentOf(b.published[0]!.snapshot), contentOf(snapshotOf(entries)));
});
