/** Tests the event log with a real publisher: merged, held and restored changes. */
import { assertEquals } from "@std/assert";
import { EventLog } from "../../../../lib/app/admin/events.ts";
import { type Cause, MAX_CAUSES } from "../../../../lib/base/model/cause.ts";
import { Publisher } from "../../../../lib/core/publish/publisher.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { FakeClock, settle } from "../../../base/util/fake_clock.ts";
import { entriesOf, loadOf, names, ScriptedStore } from "../../../core/publish/loads.ts";
import { Holds } from "../../../../lib/core/publish/holds.ts";

class Fixture implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly events = new EventLog({ now: () => this.clock.now() });
  readonly store = new ScriptedStore();
  readonly publisher: Publisher;

  constructor() {
    const { cache, store, clock } = this;
    cache.subscribe((publication) => void this.events.published(publication));
    this.publisher = new Publisher({ cache, store, clock });
  }

  /** Publishes a file change that sets `a/<file>` to `text`. */
  change(file: string, text: string): void {
    const causes: Cause[] = [{ kind: "file", name: `${file}.yaml`, what: "changed" }];
    const load = loadOf({ [`a/${file}`]: text });
    this.publisher.take(load, { changedAt: this.clock.now(), causes });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.store.manual = false;
    this.store.forget();
    await this.clock.advance(10_000);
    await this.publisher[Symbol.asyncDispose]();
  }
}

Deno.test("events: changes merged during a save are one event with all causes", async () => {
  await using fixture = new Fixture();
  const { store, events, publisher } = fixture;
  fixture.change("first", "x");
  await publisher.idle();
  store.manual = true;
  fixture.change("one", "x");
  await settle();
  fixture.change("two", "x");
  fixture.change("three", "x");
  fixture.change("two", "y");
  store.finish();
  await settle();
  store.finish();
  await publisher.idle();
  const [merged, one] = events.list();
  assertEquals(one!.causes.map((cause) => cause.kind === "file" && cause.name), ["one.yaml"]);
  assertEquals(merged!.causes.map((cause) => cause.kind === "file" && cause.name), [
    "two.yaml",
    "three.yaml",
  ]);
  assertEquals(merged!.services.added.names, ["a/three", "a/two"]);
  assertEquals(events.list().length, 3);
});

Deno.test("events: keeps the first causes and counts the rest", async () => {
  await using fixture = new Fixture();
  const { store, events, publisher } = fixture;
  fixture.change("first", "x");
  await publisher.idle();
  store.manual = true;
  fixture.change("one", "x");
  await settle();
  for (let i = 0; i < 250; i++) fixture.change(`f${i}`, "x");
  store.finish();
  await settle();
  store.finish();
  await publisher.idle();
  const { causes, services } = events.list()[0]!;
  assertEquals(causes.length, MAX_CAUSES + 1);
  assertEquals(causes.at(-1), { kind: "more", count: 150 });
  assertEquals([services.added.count, services.added.names.length], [250, 50]);
});

Deno.test("events: a held change becomes an event only when it is confirmed", async () => {
  await using fixture = new Fixture();
  const { events, publisher, clock } = fixture;
  const all = names(0, 40);
  publisher.take(loadOf(entriesOf(all)), { changedAt: clock.now() });
  await publisher.idle();
  const causes: Cause[] = [{ kind: "file", name: "shop.yaml", what: "removed" }];
  publisher.take(loadOf({}, all.slice(0, 30)), { changedAt: clock.now(), causes });
  await publisher.idle();
  assertEquals(events.list().length, 1);
  const { id } = publisher.holds()[0]!;
  new Holds(publisher).confirm(id);
  await publisher.idle();
  const [confirmed] = events.list();
  assertEquals(confirmed!.causes.at(-1), { kind: "confirmed", id });
  assertEquals(confirmed!.services.removed.count, 30);
});

Deno.test("events: a restored snapshot has the cause `start`", async () => {
  await using before = new Fixture();
  before.change("first", "x");
  await before.publisher.idle();
  const stored = await before.store.load();
  const cache = new SnapshotCache();
  const events = new EventLog({ now: () => 0 });
  cache.subscribe((publication) => void events.published(publication));
  const store = new ScriptedStore(stored);
  await using publisher = new Publisher({ cache, store, clock: new FakeClock() });
  await publisher.restore();
  assertEquals(events.list().map(({ causes }) => causes), [[{ kind: "start" }]]);
});
