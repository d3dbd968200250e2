import { assertEquals } from "@std/assert";
import type { ReceiveSettings } from "../../../lib/base/model/settings.ts";
import { expectedSources } from "../../../lib/sources/ingest/expected_sources.ts";
import { SYNC_SILENCE, SyncProgress } from "../../../lib/sources/ingest/sync_progress.ts";
import { Warmup } from "../../../lib/sources/ingest/warmup.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { type Bench, bench, PULL, RECEIVE, SIGNAL, sync, TYPE } from "./sources_bench.ts";
import { StateFile, WARMUP_STATE } from "../../../lib/core/store/state_file.ts";

const rule = (source: string, site?: string) => ({ source, namespaces: [], ...(site && { site }) });
const rules = (more: Partial<ReceiveSettings>) => ({ receive: { ...RECEIVE, ...more }, pull: [] });

async function start(
  b: Bench,
  settings: Partial<ReceiveSettings>,
  stored: { marker?: string[]; resources?: number } = {},
) {
  const state = {
    reason: undefined as string | undefined,
    marker: stored.marker as readonly string[] | undefined,
    published: Promise.resolve(),
  };
  const warmup = new Warmup({
    clock: b.clock,
    sources: b.sources,
    marker: {
      load: () => Promise.resolve(state.marker),
      save: (names) => Promise.resolve(void (state.marker = names)),
    },
    publisher: { flushed: () => state.published },
    withhold: (reason) => state.reason = reason,
  });
  await warmup.load(stored.resources ?? 0);
  warmup.configure(rules(settings));
  return Object.assign(state, {
    warmup,
    async sync(name: string) {
      await sync(b, name, `${name}/x`);
      warmup.synced(name);
      await settle();
    },
    [Symbol.dispose]: () => warmup[Symbol.dispose](),
  });
}

Deno.test("warm-up: derives the expected sources from the configuration", () => {
  const cases: [Partial<ReceiveSettings>, string[]][] = [
    [{}, ["the first source"]],
    [{ from: [rule("edge-*")] }, ["the first source"]],
    [{ from: [rule("a"), rule("e-*")], tokens: { a: "f", "e-1": "f", barred: "f" } }, ["a", "e-1"]],
    [{ from: [rule("a", "fra"), rule("b", "fra"), rule("m-*", "muc")] }, ["fra", "muc"]],
    [{ from: [rule("a"), rule("b")], expect: ["b"] }, ["b"]],
    [{ expect: [] }, []],
    [{ warmup: 0 }, []],
  ];
  for (const [settings, labels] of cases) {
    assertEquals(expectedSources(rules(settings)).map(({ label }) => label), labels);
  }
  const pull = [PULL, { ...PULL, url: "xds://127.0.0.1:2", warmup: "unlimited" as const }];
  assertEquals(expectedSources({ pull }).map(({ limit }) => limit), [60_000, Infinity]);
  const [first] = expectedSources(rules({}));
  assertEquals(first!.isMetBy({ name: PULL.url }), false);
});

Deno.test("warm-up: ends when every expected source is synced and published", async () => {
  await using b = bench();
  using w = await start(b, { expect: ["a", "b"] });
  await w.sync("a");
  await w.sync("other");
  assertEquals(w.reason, "warming up: waiting for b to sync (at most 60 s after the start)");
  assertEquals(w.marker, ["a", "other"]);
  const publishing = Promise.withResolvers<void>();
  w.published = publishing.promise;
  await w.sync("b");
  assertEquals(typeof w.reason, "string");
  publishing.resolve();
  await settle();
  assertEquals([w.reason, w.marker, w.warmup.alerts()], [undefined, undefined, []]);
});

Deno.test("warm-up: a timeout serves and alerts until the source syncs", async () => {
  await using b = bench();
  using w = await start(b, { expect: ["a"] });
  await b.clock.advance(59_999);
  assertEquals([typeof w.reason, w.warmup.alerts()], ["string", []]);
  await b.clock.advance(1);
  assertEquals(w.reason, undefined);
  assertEquals(w.warmup.alerts().map(({ kind, subject }) => [kind, subject]), [[
    "warmupExpired",
    "a",
  ]]);
  await w.sync("a");
  assertEquals(w.warmup.alerts(), []);
});

Deno.test("warm-up: a configuration change ends an unlimited warm-up permanently", async () => {
  await using b = bench();
  using w = await start(b, { expect: ["a"], warmup: "unlimited" });
  await b.clock.advance(3 * 86_400_000);
  assertEquals(w.reason, "warming up: waiting for a to sync (no time limit)");
  for (const expect of [[], ["b"]]) {
    w.warmup.configure(rules({ expect }));
    await settle();
    assertEquals([w.reason, w.warmup.alerts()], [undefined, []]);
  }
});

Deno.test("warm-up: is skipped with stored state, unless the marker shows it is partial", async () => {
  await using b = bench();
  using local = await start(b, {}, { resources: 1 });
  await sync(b, "a");
  using received = await start(b, { expect: ["a", "b"] });
  assertEquals([local.reason, received.reason], [undefined, undefined]);
  using partial = await start(
    b,
    { expect: ["a", "lost"] },
    { resources: 1, marker: ["a", "lost"] },
  );
  assertEquals(
    partial.reason,
    "warming up: waiting for lost to sync (at most 60 s after the start)",
  );
});

Deno.test("warm-up: serves on a full disk, but keeps the marker until the source is saved", async () => {
  await using b = bench();
  using w = await start(b, {});
  b.disk.failing = new Error("disk full");
  await w.sync("a");
  await b.clock.advance(250);
  assertEquals([w.reason, w.marker], [undefined, []]);
  b.disk.failing = undefined;
  await b.clock.advance(30_000);
  await b.clock.advance(100);
  assertEquals(w.marker, undefined);
});

Deno.test("warm-up marker: a failed write is retried, and a damaged file still counts", async () => {
  const root = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(root, { recursive: true }) };
  const marker = new StateFile<string>(WARMUP_STATE, `${root}/store`, { files: disk });
  await marker.save(["a"]);
  assertEquals(await marker.check(), false);
  await Deno.mkdir(`${root}/store`);
  await marker.reopen({ signal: SIGNAL });
  assertEquals([await marker.check(), await marker.load()], [true, ["a"]]);
  await Deno.writeTextFile(`${root}/store/warmup`, "[\0");
  assertEquals(await marker.load(), []);
  await marker.save(undefined);
  assertEquals(await marker.load(), undefined);
});

Deno.test("sync progress: silence covers only minor kinds of an idle third-party source", async () => {
  const other = "networking.istio.io/v1/Gateway";
  const cases = [
    { accepted: [TYPE, other], answersAll: true, expected: [1, 1] },
    { accepted: [TYPE], expected: [0, 1] },
    { accepted: [TYPE], answersAll: true, expected: [0, 0] },
    { accepted: [TYPE], isReceiving: () => true, expected: [0, 0] },
    { accepted: [other], expected: [0, 0] },
    { accepted: [TYPE], rejected: other, expected: [0, 0] },
  ];
  for (const { accepted, rejected, answersAll = false, isReceiving, expected } of cases) {
    const clock = new FakeClock();
    let calls = 0;
    using progress = new SyncProgress({
      types: [TYPE, other],
      answersAll,
      isReceiving,
      clock,
      signal: SIGNAL,
      onSynced: () => calls++,
    });
    for (const type of accepted) progress.accepted(type);
    if (rejected) progress.rejected(rejected);
    const atOnce = calls;
    await clock.advance(SYNC_SILENCE);
    assertEquals([atOnce, calls], expected);
  }
});
