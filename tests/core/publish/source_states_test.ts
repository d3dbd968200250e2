import { assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { GuardedSet, type Merger } from "../../../lib/core/publish/source_states.ts";
import { Publisher } from "../../../lib/core/publish/publisher.ts";
import { Collection, type Collections } from "../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { resource, SETTINGS, snapshotOf } from "../snapshot/snapshots.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { entriesOf, loadOf, names, ScriptedStore } from "./loads.ts";

const LIMIT = { limit: 0.5, now: 0 };

function entries(from: number, to: number, text = "x"): Collections {
  const all = names(from, to).map((name) => resource(name, text));
  return new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, all)]]);
}

/** Creates the set of a source that serves 40 entries, and records its events. */
function guarded() {
  const events: string[] = [];
  const set = new GuardedSet("edge", (event) => {
    const detail = event.kind === "held"
      ? `${event.verdict.removed}/${event.verdict.of}`
      : event.why;
    events.push(`${event.kind} ${event.part} ${detail}`);
  });
  set.offer(entries(0, 40), LIMIT);
  return { set, events, served: () => set.served?.get("ServiceEntry")?.size };
}

Deno.test("guarded set: holds the loss of half of the resources, and reports that once", () => {
  const { set, events, served } = guarded();
  set.offer(entries(0, 20), LIMIT);
  set.offer(entries(0, 20), LIMIT);
  assertEquals([served(), set.held?.part, set.heldObjects.length], [40, "edge", 20]);
  set.offer(entries(0, 30), LIMIT);
  assertEquals([served(), set.held], [30, undefined]);
  assertEquals(events, ["held edge 20/40", "released edge replaced"]);
});

Deno.test("guarded set: holds the removal of a source like a mass deletion", () => {
  const { set, events, served } = guarded();
  set.offer(undefined, LIMIT);
  assertEquals(served(), 40);
  set.confirm();
  assertEquals([set.served, set.held], [undefined, undefined]);
  assertEquals(events, ["held edge 40/40", "released edge confirmed"]);
});

/** Merges by name. The later source wins a conflict. */
class Overlay implements Merger {
  readonly #parts = new Map<string, Collections>();
  set(part: string, collections: Collections | undefined): void {
    if (collections === undefined) this.#parts.delete(part);
    else this.#parts.set(part, collections);
  }
  get collections(): Collections {
    const base = new Map(snapshotOf({}).collections);
    for (const part of this.#parts.values()) {
      for (const [kind, collection] of part) {
        base.set(kind, base.get(kind)!.patch(collection, []));
      }
    }
    return base;
  }
}

function bench(store = new ScriptedStore()) {
  const cache = new SnapshotCache();
  const publisher = new Publisher({
    cache,
    store,
    clock: new FakeClock(),
    createMerger: () => new Overlay(),
  });
  const served = () => cache.current?.snapshot.collections.get("ServiceEntry")?.size;
  return { cache, store, publisher, served };
}

Deno.test("publisher: publishes remote and local resources together, across a restart", async () => {
  const { publisher, store, served, cache } = bench();
  publisher.offer("edge", entries(100, 103), { changedAt: 1 });
  await settle();
  assertEquals(served(), undefined, "there are no settings yet");
  publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 2 });
  await publisher.idle();
  assertEquals(served(), 5);
  publisher.offer("edge", entries(100, 104), { changedAt: 3 });
  await publisher.idle();
  assertEquals(served(), 6);
  assertEquals(cache.current?.causes, [{ kind: "source", name: "edge" }]);
  const { id } = cache.current!.snapshot;
  const next = bench(store);
  await next.publisher.restore();
  assertEquals(next.served(), 6, "served before the source is restored");
  next.publisher.offer("edge", entries(100, 104), { changedAt: 4 });
  next.publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 5, full: true });
  await next.publisher.idle();
  assertEquals(next.cache.current?.snapshot.id, id);
  assertEquals(store.begun.length, 2, "nothing was republished");
});

Deno.test("publisher: an offer of the same resources does not reach the merger", () => {
  const sets: string[] = [];
  const merger = { set: (part: string) => void sets.push(part), collections: new Map() };
  const options = {
    cache: new SnapshotCache(),
    store: new ScriptedStore(),
    clock: new FakeClock(),
  };
  const publisher = new Publisher({ ...options, createMerger: () => merger });
  for (const changedAt of [1, 2]) {
    publisher.offer("edge", entries(0, 3), { changedAt });
    publisher.offer("gone", undefined, { changedAt });
    publisher.offer("empty", new Map(), { changedAt });
  }
  assertEquals(sets, ["edge", "empty"]);
});

Deno.test("publisher: publishes the offers made during a pause as one snapshot", async () => {
  const { publisher, cache, served } = bench();
  publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 1 });
  await publisher.idle();
  const sizes: (number | undefined)[] = [];
  cache.subscribe(() => sizes.push(served()));
  {
    using _ = publisher.pause();
    publisher.offer("a", entries(100, 103), { changedAt: 3 });
    publisher.offer("b", entries(200, 203), { changedAt: 2 });
    await publisher.idle();
    assertEquals(sizes, []);
  }
  await publisher.idle();
  assertEquals([sizes, cache.current?.changedAt], [[8], 2]);
});

Deno.test("publisher: a pause also defers offers made during a save", async () => {
  const { publisher, store, served } = bench();
  store.manual = true;
  publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 1 });
  await settle();
  const pause = publisher.pause();
  publisher.offer("a", entries(100, 103), { changedAt: 2 });
  store.finish();
  await settle();
  assertEquals([served(), store.running], [2, 0]);
  publisher.offer("b", entries(200, 203), { changedAt: 3 });
  pause[Symbol.dispose]();
  await settle();
  store.finish();
  await publisher.idle();
  assertEquals([served(), store.begun.length], [8, 2]);
});

Deno.test("publisher: applies and saves the settings of a held load", async () => {
  const { publisher, cache, served, store } = bench();
  publisher.take(loadOf(entriesOf(names(0, 40))), { changedAt: 1 });
  await publisher.idle();
  const changed = { ...SETTINGS, instance: "another" };
  publisher.take(loadOf({}, names(0, 30), changed), { changedAt: 2 });
  await publisher.idle();
  assertEquals([served(), cache.current?.snapshot.settings.instance], [40, "another"]);
  const next = bench(store);
  const stored = await next.publisher.restore();
  assertEquals(stored?.snapshot.settings.instance, "another");
});
