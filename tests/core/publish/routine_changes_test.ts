import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { EventLog } from "../../../lib/app/admin/events.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import {
  OUT_OF_SERVICE_ANNOTATION,
  REGISTRY_ANNOTATION,
} from "../../../lib/base/model/registry_annotation.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { DEFER_AFTER, DEFER_TIME } from "../../../lib/core/publish/deferred_saves.ts";
import { MergeController } from "../../../lib/sources/merge/merge_controller.ts";
import { Publisher } from "../../../lib/core/publish/publisher.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { Collection, type Collections } from "../../../lib/core/snapshot/collection.ts";
import { isRoutineChange } from "../../../lib/core/safety/routine_change.ts";
import { FileStore } from "../../../lib/core/store/file_store.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import type { SnapshotStore } from "../../../lib/core/store/store.ts";
import { serviceEntryCodec } from "../../../lib/base/wire/messages.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { Bench, push, RECEIVE, restarted, SIGNAL } from "../../sources/ingest/sources_bench.ts";
import { SimulatedDisk } from "../store/simulated_disk.ts";
import { loadOf } from "./loads.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** Creates a ServiceEntry whose one endpoint is numbered `at`. 0 gives it none. */
function entry(
  name: string,
  at: number,
  { port = 80, isRegistry = false, isOut = false } = {},
): Resource {
  const annotations = {
    ...(isRegistry && { [REGISTRY_ANNOTATION]: "{}" }),
    ...(isOut && { [OUT_OF_SERVICE_ANNOTATION]: "true" }),
  };
  const spec = serviceEntryCodec.pack({
    hosts: [`${name}.example`],
    ports: [{ name: "http", number: port, protocol: "HTTP" }],
    endpoints: at === 0 ? [] : [{ address: `127.0.0.${at}` }],
  });
  return encodeResource({ namespace: "shop", name, labels: {}, annotations }, spec);
}

const entries = (count: number, at = 1) =>
  Array.from({ length: count }, (_, n) => entry(`s${n}`, at));

function setOf(...resources: Resource[]): Collections {
  return new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources)]]);
}

Deno.test("routine changes: are endpoints and registry services, unless many are lost", () => {
  const [a, registered] = [entry("a", 1), entry("r", 1, { isRegistry: true })];
  const cases: [Resource[], Resource[], boolean][] = [
    [[a], [entry("a", 2)], true],
    [[a], [entry("a", 0)], true],
    [[a], [a, registered], true],
    [[a, registered], [a], true],
    [[a], [entry("a", 2, { port: 81 })], false],
    [[a], [a, entry("b", 1)], false],
    [[a, registered], [registered], false],
    [entries(19), entries(19, 0), true],
    [entries(20), entries(20, 0), false],
  ];
  for (const [index, [before, after, expected]] of cases.entries()) {
    assertEquals(isRoutineChange(setOf(...before), setOf(...after)), expected, `case ${index}`);
  }
  const rules = new Map(setOf(a)).set("VirtualService", setOf(a).get("ServiceEntry")!);
  assertEquals(isRoutineChange(setOf(a), rules), false);
});

/** A publisher with one source, `edge`. */
class Hub implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly publisher: Publisher;

  constructor(readonly store: SnapshotStore) {
    const { clock, cache } = this;
    const { createMerger } = new MergeController({ logger: () => ({}) } as never);
    this.publisher = new Publisher({ cache, store, clock, createMerger });
    this.publisher.take(loadOf({}), { changedAt: 0 });
  }

  /** Returns the ID of the snapshot that is then published. */
  async offer(...resources: Resource[]): Promise<string> {
    await this.publisher.idle();
    this.publisher.offer("edge", setOf(...resources), { changedAt: 0 });
    await this.publisher.idle();
    return this.cache.current!.snapshot.id;
  }

  async storedIds(): Promise<string[]> {
    return (await this.store.list()).map(({ id }) => id);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.publisher[Symbol.asyncDispose]();
  }
}

Deno.test("routine changes: leave the first and last state of each configuration in the history", async () => {
  const files = new SimulatedDisk();
  const memory = new MemoryStore({ keep: 3, now: () => 0 });
  const onDisk = () => FileStore.open("/store", { files, now: () => 0, keep: 3 });
  for (const open of [onDisk, () => Promise.resolve(memory)]) {
    await using hub = new Hub(new MemoryStore({ keep: 1, now: () => 0 }));
    const save = async (resource: Resource) => {
      const [id, store] = [await hub.offer(resource), await open()];
      await store.load();
      await store.save(hub.cache.current!.snapshot, { signal: SIGNAL });
      return id;
    };
    const configured: string[] = [];
    for (let port = 81; port <= 84; port++) {
      configured.unshift(await save(entry("a", 1, { port })));
      // Every other change loses the endpoint, which must not leave a restore point.
      for (let at = 2; at < 7; at++) await save(entry("a", at % 2 && at, { port }));
      configured.unshift(await save(entry("a", 7, { port })));
    }
    const ids = (await (await open()).list()).map(({ id }) => id);
    assertEquals([ids[0], ...ids.slice(3)], configured.slice(0, 6));
  }
});

Deno.test("routine changes: are saved at a limited rate, and at shutdown", async () => {
  const hub = new Hub(new MemoryStore({ keep: 100, now: () => 0 }));
  const newest = async () => (await hub.storedIds())[0];
  let at = 1;
  for (; at <= DEFER_AFTER + 1; at++) assertEquals(await hub.offer(entry("a", at)), await newest());
  await hub.offer(entry("a", at++));
  let id = await hub.offer(entry("a", at++));
  assertNotEquals(await newest(), id);
  await hub.clock.advance(DEFER_TIME);
  assertEquals(await newest(), id);

  assertNotEquals(await hub.offer(entry("a", at++)), await newest());
  id = await hub.offer(entry("a", at++), entry("b", 1));
  assertEquals(await newest(), id, "a change of configuration is saved at once");
  await hub.clock.advance(DEFER_TIME - 1);
  assertEquals([await newest(), hub.clock.sleeping], [id, 0]);

  for (const _ of [1, 2]) id = await hub.offer(entry("a", at++), entry("b", 1));
  assertNotEquals(await newest(), id);
  await hub[Symbol.asyncDispose]();
  assertEquals(await newest(), id);
});

Deno.test("origins: follow resources that move unchanged to another source", async () => {
  await using hub = new Hub(new MemoryStore({ keep: 1, now: () => 0 }));
  await hub.offer(entry("a", 1), entry("b", 1));
  {
    using _ = hub.publisher.pause();
    hub.publisher.offer("edge", undefined, { changedAt: 0 });
    hub.publisher.offer("next", setOf(entry("a", 1), entry("b", 2)), { changedAt: 0 });
  }
  await hub.publisher.idle();
  const origins = hub.cache.current!.snapshot.origins!.get("ServiceEntry")!;
  assertEquals(Array.from(origins, ({ version }) => version), ["next", "next"]);
});

Deno.test("routine changes: take at most half of a full event log", async () => {
  await using hub = new Hub(new MemoryStore({ keep: 1, now: () => 0 }));
  const events = new EventLog({ now: () => 0, limit: 6 });
  hub.cache.subscribe((publication) => void events.published(publication));
  for (let port = 81; port <= 84; port++) await hub.offer(entry("a", 1, { port }));
  for (let at = 2; at <= 11; at++) await hub.offer(entry("a", at, { port: 84 }));
  assertEquals(events.list().map(({ seq }) => seq), [15, 14, 13, 5, 4, 3]);
  assertEquals([events.since(13), events.since(4)], [[14, 15], [5, 13, 14, 15]]);
});

Deno.test("routine changes: pass a held deletion, which keeps its ID", async () => {
  await using first = new Bench();
  first.sources.configure({ receive: RECEIVE, pull: [] });
  const edge = first.connect("edge");
  const send = (...all: Resource[]) => {
    const resources = all.map((resource) => ({ resource, upstreamVersion: resource.version }));
    return edge.take([{ ...push(), resources }], SIGNAL);
  };
  const served = (on: Bench, name: string) =>
    on.effect.get("edge")!.get("ServiceEntry")!.get(`shop/${name}`)!.version;
  await send(...entries(30));
  await send(entry("s0", 2), entry("s1", 1), entry("s2", 1));
  const { id } = first.held[0]!;
  await send(entry("s0", 2), entry("s1", 3), entry("s2", 0));
  assertEquals([first.held[0]!.id, first.names("edge").length], [id, 30]);
  // Only the loss of a last endpoint waits with the deletion.
  const expected = [entry("s0", 2), entry("s1", 3), entry("s2", 1)].map(({ version }) => version);
  assertEquals(["s0", "s1", "s2"].map((name) => served(first, name)), expected);
  await settle();
  await using second = await restarted(first);
  assertEquals(["s0", "s1", "s2"].map((name) => served(second, name)), expected);
  assert(second.held.length === 1);

  await send(entry("s0", 2), entry("s1", 4, { port: 81 }), entry("s2", 0));
  assertEquals(first.held[0]!.id, id);
  assertEquals(served(first, "s1"), entry("s1", 4, { port: 81 }).version);
  await send(entry("s1", 4, { port: 81 }), entry("s2", 0));
  assertNotEquals(first.held[0]!.id, id);
  first.confirm();
  assertEquals(first.names("edge").length, 2);
});

Deno.test("routine changes: a receiver withdraws a registry's unhealthy services, also during a hold", async () => {
  await using bench = new Bench();
  bench.sources.configure({ receive: RECEIVE, pull: [] });
  const edge = bench.connect("edge");
  const send = (all: Resource[]) => {
    const resources = all.map((resource) => ({ resource, upstreamVersion: resource.version }));
    return edge.take([{ ...push(), resources }], SIGNAL);
  };
  const services = (count: number, at: number, isOut = false) =>
    Array.from({ length: count }, (_, n) => entry(`s${n}`, at, { isRegistry: true, isOut }));
  const serves = (all: Resource[]) =>
    all.every(({ name, version }) =>
      bench.effect.get("edge")!.get("ServiceEntry")!.get(name)!.version === version
    );
  for (const all of [services(30, 1), services(30, 0, true), services(30, 1)]) {
    await send(all);
    assertEquals([bench.held, serves(all)], [[], true]);
  }
  await send(services(30, 0));
  assertEquals([bench.held.length, serves(services(30, 1))], [1, true]);

  await send(services(3, 1));
  const { id } = bench.held[0]!;
  for (const all of [services(3, 0, true), services(3, 2)]) {
    await send(all);
    assertEquals([bench.held[0]!.id, serves(all)], [id, true]);
  }
});
