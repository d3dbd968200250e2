import { assertEquals } from "@std/assert";
import type { SourceSet, StoredSource } from "../../../lib/sources/ingest/received.ts";
import { sourceFileName } from "../../../lib/sources/ingest/store/source_file_name.ts";
import { applyPush, emptySet, initialVersions } from "../../../lib/sources/ingest/source_set.ts";
import { FileSourceStore } from "../../../lib/sources/ingest/store/source_store.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { settle } from "../../base/util/fake_clock.ts";
import { bench, many, PULL, push, RECEIVE, restarted, sync, take, TYPE } from "./sources_bench.ts";
import { Holds } from "../../../lib/core/publish/holds.ts";

Deno.test("held sets: a hold from accumulated removals can be confirmed after a restart", async () => {
  await using first = bench();
  const edge = await sync(first, "edge", ...many(40));
  for (const count of [25, 19]) await take(edge, ...many(count));
  await using second = await restarted(first);
  assertEquals(second.names("edge").length, 25);
  assertEquals(second.held.map(({ id }) => id), [first.held[0]!.id]);
  second.confirm();
  await settle();
  await using third = await restarted(second);
  assertEquals([third.names("edge").length, third.held], [19, []]);
});

Deno.test("held sets: a source resumes from the held set, and a repair clears the hold", async () => {
  await using first = bench();
  await take(await sync(first, "edge", ...many(30)), "a/svc-0");
  await using second = await restarted(first);
  const edge = second.connect("edge");
  assertEquals(edge.initialVersions(TYPE), { "a/svc-0": "a/svc-0@1" });
  await take(edge, ...many(30));
  await using third = await restarted(second);
  assertEquals([third.names("edge").length, third.held], [30, []]);
});

Deno.test("held sets: a held push is not acknowledged unless it is saved", async () => {
  await using b = bench({ pull: [PULL] });
  const server = await sync(b, PULL.url, ...many(30));
  b.disk.failing = new Error("disk full");
  assertEquals(await take(server), {
    ok: false,
    message: "the push is held but not saved: disk full",
  });
});

Deno.test("held sets: the held removal of an unconfigured source survives a restart", async () => {
  const receive = { ...RECEIVE, from: [{ source: "other", namespaces: [] }] };
  await using first = bench();
  await take(await sync(first, "edge", ...many(25)), ...many(15));
  first.sources.configure({ receive, pull: [] });
  await settle();
  await using second = await restarted(first, receive);
  assertEquals(second.names("edge").length, 15);
  second.confirm();
  await settle();
  assertEquals([second.effect.size, second.disk.sources.size], [0, 0]);
});

Deno.test("held sets: the file keeps both sets, and has format 3 only during a hold", async () => {
  const folder = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }) };
  const setOf = (count: number) => applyPush(emptySet(), push(...many(count)));
  const content = (set?: SourceSet) =>
    set && [set.collections.get("ServiceEntry")?.version, initialVersions(set, TYPE)];
  const plain = (one: StoredSource) => ({ ...one, set: content(one.set), held: content(one.held) });
  const steps = [
    {},
    { held: setOf(2) },
    { held: setOf(1) },
    { held: emptySet() },
    {},
    { leaving: true },
    { site: "fra" },
  ];
  await using store = await FileSourceStore.open(folder, { files: disk });
  for (const step of steps) {
    const source: StoredSource = { name: "edge", firstSeen: 1, set: setOf(5), ...step };
    await store.save(source);
    await using reader = await FileSourceStore.open(folder, { files: disk });
    assertEquals((await reader.load()).map(plain), [plain(source)]);
    const text = await Deno.readTextFile(`${folder}/received/${sourceFileName("edge")}`);
    assertEquals(text.split("\n")[0], `pinnace-source ${source.held ? 3 : 2} -`);
  }
});

Deno.test("held sets: removing the receive key holds the removal of a source of any size", async () => {
  await using b = bench();
  await sync(b, "edge", "a/only");
  b.sources.configure({ pull: [] });
  assertEquals([b.names("edge"), b.held.length], [["a/only"], 1]);
  b.sources.configure({ receive: RECEIVE, pull: [] });
  assertEquals([b.names("edge"), b.held.length], [["a/only"], 0]);
});

Deno.test("held sets: a held source blocks no other, and is served once confirmed", async () => {
  await using b = bench();
  await take(await sync(b, "edge", ...many(40)), ...many(5));
  await sync(b, "other", "b/new");
  const holds = new Holds({ holds: () => [] }, [b.sources]);
  assertEquals([b.names("edge").length, b.names("other")], [40, ["b/new"]]);
  assertEquals(holds.alerts().map(({ kind, subject }) => [kind, subject]), [["held", "edge"]]);
  assertEquals(holds.confirm(b.held[0]!.id), { ok: true });
  assertEquals([b.names("edge").length, b.held], [5, []]);
});

Deno.test("held sets: forgetting a source whose empty set is held removes its resources", async () => {
  await using b = bench();
  const edge = await sync(b, "edge", ...many(40));
  await take(edge);
  edge[Symbol.dispose]();
  assertEquals(b.held.length, 1);
  await b.sources.forget("edge");
  assertEquals([[...b.effect.keys()], b.held], [[], []]);
});
