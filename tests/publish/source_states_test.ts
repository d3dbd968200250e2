import { assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../lib/model/kind.ts";
import { type Collections, type Merger, SourceStates } from "../../lib/publish/source_states.ts";
import { Publisher } from "../../lib/publish/publisher.ts";
import { Collection } from "../../lib/snapshot/collection.ts";
import { SnapshotCache } from "../../lib/snapshot/cache.ts";
import { resource, SETTINGS, snapshotOf } from "../snapshot/snapshots.ts";
import { FakeClock, settle } from "../base/fake_clock.ts";
import { entriesOf, loadOf, names, ScriptedStore } from "./loads.ts";
import { Holds } from "../../lib/publish/holds.ts";

const LIMIT = { limit: 0.5, now: 0 };

function entries(from: number, to: number, text = "x"): Collections {
  const all = names(from, to).map((name) => resource(name, text));
  return new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, all)]]);
}

/** Creates source states that record their events. */
function parts() {
  const events: string[] = [];
  return {
    events,
    parts: new SourceStates({
      held: ({ part, verdict }) => events.push(`held ${part} ${verdict.removed}/${verdict.of}`),
      released: ({ part }, why) => events.push(`released ${part} ${why}`),
    }),
  };
}

Deno.test("source states: an unchanged offer emits no event", () => {
  const { parts: all, events } = parts();
  assertEquals(all.offer("edge", entries(0, 3), LIMIT), "accepted");
  assertEquals(all.offer("edge", entries(0, 3), LIMIT), "same");
  assertEquals(all.offer("gone", undefined, LIMIT), "same");
  assertEquals(all.offer("empty", new Map(), LIMIT), "accepted", "an empty source is registered");
  assertEquals(all.offer("empty", new Map(), LIMIT), "same");
  assertEquals(events, []);
});

Deno.test("source states: holds only the source that would lose half of its resources", () => {
  const { parts: all, events } = parts();
  all.offer("edge", entries(0, 40), LIMIT);
  assertEquals(all.offer("edge", entries(0, 20), LIMIT), "held");
  assertEquals(
    all.offer("edge", entries(0, 20), LIMIT),
    "held",
    "a repeated hold is reported once",
  );
  assertEquals(all.offer("other", entries(40, 80), LIMIT), "accepted");
  assertEquals(all.held.map(({ part }) => part), ["edge"]);
  assertEquals(all.offer("edge", entries(0, 30), LIMIT), "accepted");
  assertEquals(all.held, []);
  assertEquals(events, ["held edge 20/40", "released edge replaced"]);
});

Deno.test("source states: holds the removal of a source like a mass deletion", () => {
  const { parts: all } = parts();
  all.offer("edge", entries(0, 40), LIMIT);
  assertEquals(all.offer("edge", undefined, LIMIT), "held");
  const { id } = all.held[0]!;
  assertEquals(all.confirm("another"), undefined);
  assertEquals(all.confirm(id), { name: "edge", collections: undefined });
  assertEquals(all.offer("edge", undefined, LIMIT), "same");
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
  next.publisher.offer("edge", entries(100, 104), { changedAt: 4, trusted: true });
  next.publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 5, full: true });
  await next.publisher.idle();
  assertEquals(next.cache.current?.snapshot.id, id);
  assertEquals(store.begun.length, 2, "nothing was republished");
});

Deno.test("publisher: a held source blocks no others and is published once confirmed", async () => {
  const { publisher, served } = bench();
  publisher.take(loadOf(entriesOf(names(0, 2))), { changedAt: 1 });
  publisher.offer("edge", entries(100, 140), { changedAt: 1 });
  await publisher.idle();
  assertEquals(publisher.offer("edge", entries(100, 105), { changedAt: 2 }), "held");
  publisher.take(loadOf(entriesOf(names(2, 3))), { changedAt: 2 });
  await publisher.idle();
  assertEquals(served(), 43);
  const heldParts = publisher.holds();
  const alerts = new Holds(publisher).alerts();
  assertEquals(heldParts.map(({ part }) => part), ["edge"]);
  assertEquals(alerts.map(({ kind }) => kind), ["held"]);
  assertEquals(new Holds(publisher).confirm(heldParts[0]!.id), { ok: true });
  await publisher.idle();
  assertEquals(served(), 8);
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
