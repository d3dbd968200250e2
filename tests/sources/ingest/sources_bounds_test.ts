import { assert, assertEquals, assertMatch } from "@std/assert";
import type { ValidationResult } from "../../../lib/sources/ingest/received.ts";
import type { SourceConnection } from "../../../lib/sources/ingest/source_connection.ts";
import { MemorySourceStore } from "../../../lib/sources/ingest/store/memory_source_store.ts";
import { MAX_SOURCES } from "../../../lib/sources/ingest/store/source_store.ts";
import { EVICTION_SIZE, Sources } from "../../../lib/sources/ingest/sources.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { fullTest } from "../../scale.ts";
import { resource } from "../../core/snapshot/snapshots.ts";
import { NO_MERGE } from "./sources_bench.ts";

const SIGNAL = new AbortController().signal;

/** Creates an incremental push of resources of about 200 bytes each. */
function push(
  names: readonly string[],
  removed: readonly string[] = [],
): Extract<ValidationResult, { kind: "accepted" }> {
  const type = "istio/networking/v1alpha3/serviceentries";
  return {
    kind: "accepted",
    head: { type, nonce: "n", version: "v", incremental: true },
    kindName: "ServiceEntry",
    resources: names.map((name) => ({
      resource: resource(name, "x".repeat(200)),
      upstreamVersion: "1",
    })),
    removed,
    findings: [],
  };
}

function registry({ guard = 1, maxSetBytes }: { guard?: number; maxSetBytes?: number } = {}) {
  const offered = new Map<string, number>();
  const sources = new Sources({
    store: new MemorySourceStore(),
    clock: new FakeClock(),
    onEvent: () => {},
    onHold: () => {},
    ...(maxSetBytes === undefined ? {} : { maxSetBytes }),
    merge: NO_MERGE,
    publisher: {
      guardLimit: guard,
      pause: () => new DisposableStack(),
      offer: (name, collections) => offered.set(name, collections?.get("ServiceEntry")?.size ?? 0),
    },
  });
  const receive = { address: "a", insecure: true, from: [], tokens: {}, merge: "refuse" } as const;
  sources.configure({ receive: { ...receive, collections: [] }, pull: [] });
  return { sources, offered };
}

function connect(sources: Sources, name: string): SourceConnection {
  const connected = sources.connect({ name, address: "127.0.0.1", end: () => {} });
  assert(typeof connected.refused !== "string", "the source is admitted");
  return connected as SourceConnection;
}

Deno.test("sources: a flood of names locks out no source and evicts no set", async () => {
  const { sources, offered } = registry({ guard: 0.5 });
  await using _ = sources;
  const sender = connect(sources, "giver");
  await sender.take([push(["a/x"])], SIGNAL);
  sender[Symbol.dispose]();
  // A held source keeps its slot even though its latest set is empty.
  const many = Array.from({ length: 30 }, (_, i) => `b/${i}`);
  const emptied = connect(sources, "emptied");
  await emptied.take([push(many)], SIGNAL);
  await emptied.take([push([], many)], SIGNAL);
  emptied[Symbol.dispose]();
  for (let i = 0; i < 2 * EVICTION_SIZE; i++) connect(sources, `try-${i}`)[Symbol.dispose]();
  const known = sources.status();
  assertEquals(known.length, EVICTION_SIZE);
  assert(["giver", "emptied"].every((name) => known.some((one) => one.name === name)));
  assertEquals([offered.get("giver"), offered.get("emptied")], [1, 30]);
});

fullTest(
  "sources: enforces the limit on sources that are connected or have resources",
  async () => {
    const { sources } = registry();
    await using _ = sources;
    for (let i = 0; i < MAX_SOURCES; i++) connect(sources, `edge-${i}`);
    const more = sources.connect({ name: "more", address: "127.0.0.1", end: () => {} });
    assertMatch(String(more.refused), /too many sources; the limit is 10000$/);
  },
);

Deno.test("sources: rejects a push over the set size limit and accepts a smaller one", async () => {
  const { sources, offered } = registry({ maxSetBytes: 1000 });
  await using _ = sources;
  const edge = connect(sources, "edge");
  assertEquals(await edge.take([push(["a/1", "a/2", "a/3"])], SIGNAL), { ok: true });
  const refused = await edge.take([push(["a/4", "a/5", "a/6"])], SIGNAL);
  assert(!refused.ok);
  assertMatch(refused.message, /would total \d+ bytes; the limit is 1000/);
  assertMatch(sources.status()[0]!.refused!.message, /the limit is 1000/);
  assertEquals(offered.get("edge"), 3, "no part of the push is applied");
  assertEquals(await edge.take([push([], ["a/3"])], SIGNAL), { ok: true });
  assertEquals(offered.get("edge"), 2);
  assertEquals(sources.status()[0]!.refused, undefined);
});
