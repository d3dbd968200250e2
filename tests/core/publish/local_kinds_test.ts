/**
 * Tests that resources generated from local services stay local across a restart, with and without
 * other sources.
 */
import { assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { Origins } from "../../../lib/sources/merge/origins.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import { Publisher } from "../../../lib/core/publish/publisher.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../lib/core/store/snapshot_file.ts";
import type { StoredSnapshot } from "../../../lib/core/store/store.ts";
import { resource, SETTINGS } from "../snapshot/snapshots.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { changeOf, ScriptedStore } from "./loads.ts";

const RECORD = JSON.stringify({
  file: "c.yaml",
  service: {
    name: "a",
    namespace: "shop",
    hosts: ["a.example", "b.example"],
    subsets: { v1: {} },
    split: { v1: 1 },
  },
});
const SPLIT = {
  ServiceEntry: { "shop/a": "entry" },
  VirtualService: { "shop/a": "weights" },
  DestinationRule: { "shop/a": "subsets", "shop/a-host-2": "subsets" },
  Service: { "shop/a": RECORD },
};
const PLAIN = { ServiceEntry: SPLIT.ServiceEntry, Service: SPLIT.Service };

type Entries = Readonly<Record<string, Readonly<Record<string, string>>>>;

function loadOf(entries: Entries) {
  const changes = Object.entries(entries).map(([kind, named]) => changeOf(kind, named));
  return { usable: true, settings: SETTINGS, changes };
}

/**
 * Creates a publisher that merges local and remote resources, optionally from a stored snapshot.
 */
function publisherOf(stored?: StoredSnapshot) {
  const cache = new SnapshotCache();
  const createMerger = (snapshot: Snapshot | undefined) => {
    const union = new Union({
      merge: "refuse",
      ...(snapshot === undefined ? {} : { served: snapshot.collections }),
    });
    const origins = new Origins(union);
    return {
      set: (part: string, collections: Parameters<Union["set"]>[1]) => union.set(part, collections),
      get collections() {
        return union.collections;
      },
      get origins() {
        return origins.current();
      },
    };
  };
  const publisher = new Publisher({
    cache,
    store: new ScriptedStore(stored),
    clock: new FakeClock(),
    onEvent: () => {},
    createMerger,
  });
  return { publisher, cache };
}

function reopened(snapshot: Snapshot): StoredSnapshot {
  const pieces = [...encodeSnapshot(snapshot, { sequence: 1, savedAt: 5 })];
  return decodeSnapshot(new Uint8Array(pieces.flatMap((piece) => [...piece])));
}

function contents(snapshot: Snapshot): string[] {
  const text = new TextDecoder();
  return [...snapshot.collections].flatMap(([kind, collection]) =>
    Array.from(collection, ({ name, bytes }) => `${kind} ${name} ${text.decode(bytes)}`)
  );
}

const EVERYTHING = [
  "ServiceEntry shop/a entry",
  "VirtualService shop/a weights",
  "DestinationRule shop/a subsets",
  "DestinationRule shop/a-host-2 subsets",
];

for (const others of [false, true]) {
  const variant = others ? "with other sources" : "alone";
  Deno.test(`local kinds: generated resources stay local after a restart (${variant})`, async () => {
    const first = publisherOf();
    await first.publisher.restore();
    first.publisher.take(loadOf(SPLIT), { changedAt: 1, full: true });
    if (others) {
      const remote = Collection.of(MCP_RESOURCE_TYPE_URL, [
        resource("edge/x", "theirs"),
        resource("shop/a", "theirs"),
      ]);
      first.publisher.offer("edge", new Map([["VirtualService", remote]]), { changedAt: 1 });
    }
    await first.publisher.idle();
    const published = first.cache.current!.snapshot;
    const expected = others
      ? EVERYTHING.toSpliced(1, 0, "VirtualService edge/x theirs")
      : EVERYTHING;
    assertEquals(contents(published), expected);

    const second = publisherOf(reopened(published));
    await second.publisher.restore();
    assertEquals(contents(second.cache.current!.snapshot), expected);
    // Resources dropped from the local file are removed. Those of other sources stay.
    second.publisher.take(loadOf(PLAIN), { changedAt: 2, full: true });
    if (others) {
      const remote = Collection.of(MCP_RESOURCE_TYPE_URL, [resource("edge/x", "theirs")]);
      second.publisher.offer("edge", new Map([["VirtualService", remote]]), { changedAt: 2 });
    }
    await second.publisher.idle();
    const left = ["ServiceEntry shop/a entry"];
    assertEquals(
      contents(second.cache.current!.snapshot),
      others ? [...left, "VirtualService edge/x theirs"] : left,
    );
    await first.publisher[Symbol.asyncDispose]();
    await second.publisher[Symbol.asyncDispose]();
  });
}
