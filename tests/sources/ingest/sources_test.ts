import { assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { SourceConnection } from "../../../lib/sources/ingest/source_connection.ts";
import type { Restored } from "../../../lib/sources/ingest/sources.ts";
import { MAX_SOURCES } from "../../../lib/sources/ingest/store/source_store.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { settle } from "../../base/util/fake_clock.ts";
import { resource } from "../../core/snapshot/snapshots.ts";
import { Bench, bench, many, PULL, push, RECEIVE, SIGNAL, take, TYPE } from "./sources_bench.ts";
import { fullTest } from "../../scale.ts";

Deno.test("sources: saves and applies a push, and sends its versions on the next stream", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  assertEquals(edge.initialVersions(TYPE), {});
  assertEquals(await take(edge, "a/x", "a/y"), { ok: true });
  assertEquals(b.names("edge"), ["a/x", "a/y"]);
  assertEquals([...b.disk.sources.keys()], ["edge"]);
  edge[Symbol.dispose]();
  assertEquals(b.connect("edge").initialVersions(TYPE), { "a/x": "a/x@1", "a/y": "a/y@1" });
});

Deno.test("sources: keeps a disconnected source's resources as stale, across a restart", async () => {
  await using b = bench();
  const edge = b.connect("edge", { instance: "edge-1" });
  await take(edge, "a/x");
  assertEquals(b.sources.status()[0]?.state, "connected");
  assertEquals(b.sources.areAllConnected, true);
  edge[Symbol.dispose]();
  assertEquals(b.sources.status()[0]?.state, "stale");
  assertEquals(b.sources.areAllConnected, false);
  await using next = new Bench(b.disk);
  await next.sources.load({ served: new Map(), origins: new Map() });
  next.sources.configure({ receive: RECEIVE, pull: [] });
  assertEquals(next.names("edge"), ["a/x"]);
  assertEquals(next.sources.status().map(({ name, state }) => [name, state]), [["edge", "stale"]]);
  assertEquals(next.connect("edge").initialVersions(TYPE), { "a/x": "a/x@1" });
});

Deno.test("sources: a second stream from the same source replaces the first", async () => {
  await using b = bench();
  const ended: string[] = [];
  const first = b.connect("edge", { end: (reason) => ended.push(reason) });
  const second = b.connect("edge");
  assertEquals(ended, ["replaced by a newer stream from the same source"]);
  assertEquals(await take(first, "a/old"), {
    ok: false,
    message: "replaced by a newer stream",
  });
  await take(second, "a/new");
  first[Symbol.dispose]();
  assertEquals(b.names("edge"), ["a/new"]);
  assertEquals(b.sources.status()[0]?.state, "connected");
});

Deno.test("sources: forgets a source that is disconnected for longer than `keep`", async () => {
  await using b = bench({ receive: { ...RECEIVE, keep: 60_000 } });
  const edge = b.connect("edge");
  await take(edge, ...many(40));
  await b.clock.advance(120_000);
  assertEquals(b.names("edge").length, 40, "a connected source does not expire");
  edge[Symbol.dispose]();
  await b.clock.advance(59_000);
  const again = b.connect("edge");
  again[Symbol.dispose]();
  await b.clock.advance(59_000);
  assertEquals(b.names("edge").length, 40, "reconnecting resets the timer");
  await b.clock.advance(1000);
  await settle();
  assertEquals(b.names("edge"), []);
  assertEquals(b.disk.sources.size, 0);
  assertEquals(b.logged.at(-1), "edge forgotten");
});

Deno.test("sources: holds a mass deletion and stores it once confirmed", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  await take(edge, ...many(40));
  assertEquals(await take(edge, "a/svc-0"), { ok: true }, "a valid push is acknowledged");
  assertEquals([b.names("edge").length, b.sources.status()[0]?.held], [40, true]);
  assertEquals(b.sources.status()[0]?.resources, { ServiceEntry: 40 }, "the resources in effect");
  assertEquals(b.disk.sources.get("edge")?.set.collections.get("ServiceEntry")?.size, 40);
  b.confirm();
  await settle();
  assertEquals(b.names("edge"), ["a/svc-0"]);
  assertEquals(b.disk.sources.get("edge")?.set.collections.get("ServiceEntry")?.size, 1);
});

Deno.test("sources: a queued save does not replace the stored set with the held one", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  await take(edge, ...many(40));
  const saves = Promise.withResolvers<void>();
  const { disk } = b;
  const save = disk.save.bind(disk);
  disk.save = async (source) => {
    await saves.promise;
    await save(source);
  };
  const taken = [take(edge, ...many(41)), take(edge, ...many(42)), take(edge, "a/svc-0")];
  saves.resolve();
  assertEquals((await Promise.all(taken)).map(({ ok }) => ok), [true, true, true]);
  const size = () => disk.sources.get("edge")?.set.collections.get("ServiceEntry")?.size;
  assertEquals([size(), b.sources.status()[0]?.held], [42, true]);
  b.confirm();
  await settle();
  assertEquals([size(), b.sources.status()[0]?.held], [1, false]);
});

Deno.test("sources: removing a rule evicts its source unless the guard holds the removal", async () => {
  await using b = bench({ pull: [PULL] });
  await take(b.connect("small"), "a/x");
  await take(b.connect(PULL.url), ...many(40));
  b.sources.configure({
    receive: { ...RECEIVE, from: [{ source: "other", namespaces: [] }] },
    pull: [],
  });
  await settle();
  assertEquals(b.names("small"), [], "a small source is removed at once");
  assertEquals(b.names(PULL.url).length, 40, "a large source needs confirmation");
  b.sources.configure({ pull: [PULL] });
  assertEquals(b.held, [], "restoring the rule clears the hold");
  b.sources.configure({ pull: [] });
  b.confirm();
  await settle();
  assertEquals([b.names(PULL.url), b.disk.sources.size], [[], 0]);
});

Deno.test("sources: rules control admission and the writable namespaces", async () => {
  const from = [
    { source: "spiffe://example.org/edge/*", namespaces: ["a*"] },
    { source: "edge", namespaces: [] },
  ];
  await using b = bench({ receive: { ...RECEIVE, from } });
  const refused = b.sources.connect({ name: "other", address: "127.0.0.1", end: () => {} });
  assertEquals(refused, { refused: "no rule allows source other" });
  assertEquals(b.connect("spiffe://example.org/edge/1").namespaces, ["a*"]);
  assertEquals(b.allowed, ["spiffe://example.org/edge/1: a*"]);
  const edge = b.connect("edge");
  assertEquals(edge.namespaces, []);
  await take(edge, "a/x", "b/x");
  b.sources.configure({
    receive: { ...RECEIVE, from: [{ source: "edge", namespaces: ["b"] }] },
    pull: [],
  });
  assertEquals(b.names("edge"), ["b/x"]);
  assertEquals(edge.namespaces, ["b"]);
  assertEquals(edge.initialVersions(TYPE), { "b/x": "b/x@1" });
});

Deno.test("sources: rules match DNS names case-insensitively, on connect and on reload", async () => {
  const receive = { ...RECEIVE, from: [{ source: "Edge.Example", namespaces: ["a"] }] };
  await using b = bench({ receive });
  const [name, address, end] = ["edge.example", "127.0.0.1", () => {}] as const;
  const byToken = b.sources.connect({ name, address, end, namedBy: "token" });
  assertEquals(byToken, { refused: "no rule allows source edge.example" });
  const edge = b.sources.connect({ name, address, end, namedBy: "dns" }) as SourceConnection;
  await take(edge, "a/x", "b/y");
  const from = [{ source: "*.EXAMPLE", namespaces: ["b"] }, ...receive.from];
  b.sources.configure({ receive: { ...receive, from }, pull: [] });
  assertEquals(edge.namespaces, ["b"]);
});

Deno.test("sources: a failing or hanging disk does not block a source for long", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  b.disk.failing = new Error("disk full");
  const message = "the push is served but not saved: disk full";
  assertEquals(await take(edge, "a/x"), { ok: false, message });
  assertEquals(b.names("edge"), ["a/x"]);
  assertEquals(b.sources.status()[0]?.saveError, "disk full");
  assertEquals(b.logged.at(-1), "edge saveFailed");
  b.disk.failing = undefined;
  await take(edge, "a/x", "a/y");
  assertEquals(b.sources.status()[0]?.saveError, undefined);
  b.disk.hanging = true;
  const taken = take(edge, "a/z");
  await b.clock.advance(2000);
  assertEquals((await taken).ok, false);
  assertEquals(b.names("edge"), ["a/z"]);
});

Deno.test("sources: a pulled source stays stale and emits no events until it responds", async () => {
  await using b = bench({ pull: [PULL] });
  const { url: name } = PULL;
  for (let attempt = 0; attempt < 3; attempt++) {
    const tried = b.sources.connect({ name, address: "::1", tentative: true, end: () => {} });
    (tried as SourceConnection)[Symbol.dispose]();
  }
  assertEquals([b.logged, b.sources.status()[0]?.state], [[], "stale"]);
  const answering = b.sources.connect({ name, address: "::1", tentative: true, end: () => {} });
  await take(answering as SourceConnection, "a/x");
  assertEquals(b.logged, [`${name} connected`, `${name} pushed`]);
  assertEquals(b.sources.status()[0]?.state, "connected");
});

Deno.test("sources: acknowledges a push only once it is saved, and retries the save", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  b.disk.failing = new Error("disk full");
  assertEquals((await take(edge, "a/x")).ok, false);
  const again = b.connect("edge");
  assertEquals(again.initialVersions(TYPE), { "a/x": "a/x@1" }, "the unsaved push is in effect");
  assertEquals((await take(again, "a/x")).ok, false, "the disk is still full");
  b.disk.failing = undefined;
  assertEquals(await take(again, "a/x"), { ok: true });
  assertEquals(b.disk.sources.size, 1);
  b.disk.failing = new Error("disk full");
  await take(again, "a/y");
  b.disk.failing = undefined;
  await b.clock.advance(30_000);
  await settle();
  assertEquals(b.sources.status()[0]?.saveError, undefined);
  const stored = b.disk.sources.get("edge")?.set.collections.get("ServiceEntry");
  assertEquals(Array.from(stored ?? [], ({ name }) => name), ["a/y"], "saved without another push");
});

Deno.test("sources: retries a failed save on disposal", async () => {
  const b = bench();
  b.disk.failing = new Error("disk full");
  await take(b.connect("edge"), "a/x");
  b.disk.failing = undefined;
  await b[Symbol.asyncDispose]();
  assertEquals([...b.disk.sources.keys()], ["edge"]);
});

Deno.test("sources: a source that returns during its removal is saved afterwards", async () => {
  await using b = bench({ pull: [PULL] });
  await take(b.connect(PULL.url), "a/x");
  const removed = Promise.withResolvers<void>();
  const { disk } = b;
  const remove = disk.remove.bind(disk);
  disk.remove = async (name) => {
    await removed.promise;
    await remove(name);
  };
  b.sources.configure({ pull: [] });
  b.sources.configure({ pull: [PULL] });
  const taken = take(b.connect(PULL.url), "a/y");
  await settle();
  removed.resolve();
  assertEquals(await taken, { ok: true });
  assertEquals([b.names(PULL.url), disk.sources.size], [["a/y"], 1]);
});

Deno.test("sources: a forgotten source emits no further events and does not expire again", async () => {
  await using b = bench({ receive: { ...RECEIVE, keep: 60_000 } });
  const edge = b.connect("edge");
  await take(edge, "a/x");
  edge[Symbol.dispose]();
  await b.clock.advance(60_000);
  await settle();
  await take(b.connect("edge"), "a/y");
  await b.clock.advance(120_000);
  assertEquals(b.logged.filter((line) => line === "edge forgotten").length, 1);
  assertEquals(b.names("edge"), ["a/y"]);
});

Deno.test("sources: shows a rejection in the status until a push is accepted", async () => {
  await using b = bench();
  const edge = b.connect("edge");
  const head = { type: TYPE, nonce: "1", version: "1", incremental: false };
  edge.refused({ kind: "refused", head, findings: [], message: "a/x: no ports" });
  assertEquals(b.sources.status()[0]?.refused?.message, "a/x: no ports");
  await take(edge, "a/x");
  assertEquals(b.sources.status()[0]?.refused, undefined);
});

/** Builds the restored state from a map of resource names to their sources. */
function restored(owners: Readonly<Record<string, string>>): Restored {
  const names = Object.keys(owners);
  const entries = names.map((name) => ({
    name,
    version: owners[name]!,
    bytes: new Uint8Array(0),
  }));
  return {
    served: new Map([[
      "ServiceEntry",
      Collection.of(MCP_RESOURCE_TYPE_URL, names.map((name) => resource(name, "x"))),
    ]]),
    origins: new Map([["ServiceEntry", Collection.of("pinnace/Origin", entries)]]),
  };
}

Deno.test("sources: recovers a lost set from the snapshot until the source resends it", async () => {
  await using b = bench();
  await b.sources.load(restored({ "a/x": "edge", "a/y": "edge", "b/z": "other" }));
  assertEquals([b.names("edge"), b.names("other")], [["a/x", "a/y"], ["b/z"]]);
  await settle();
  assertEquals(
    [...b.disk.sources.keys()].sort(),
    ["edge", "other"],
    "the recovered sets are saved",
  );
  const edge = b.connect("edge");
  assertEquals(
    edge.initialVersions(TYPE),
    { "a/x": "", "a/y": "" },
    "empty versions make the source resend everything",
  );
  await take(edge, "a/y");
  assertEquals(b.names("edge"), ["a/y"]);
});

Deno.test("sources: drops a resource that its source removed just before a kill", async () => {
  await using b = bench();
  await take(b.connect("edge"), "a/x");
  await using next = new Bench(b.disk);
  await next.sources.load(restored({ "a/x": "edge", "a/gone": "edge" }));
  assertEquals(next.names("edge"), ["a/x"]);
});

Deno.test("sources: a restart offers the previously served resources first, then the rest", async () => {
  await using b = bench();
  await take(b.connect("first"), "a/contested", "a/x");
  await take(b.connect("second"), "a/contested", "a/y");
  await using next = new Bench(b.disk);
  await next.sources.load(restored({ "a/contested": "second", "a/x": "first", "a/y": "second" }));
  assertEquals(next.offers.slice(0, 2), ["first: a/x", "second: a/contested a/y"]);
  assertEquals(next.names("first"), ["a/contested", "a/x"]);
});

Deno.test("sources: a restart first offers an entry that was renamed since the snapshot", async () => {
  await using b = bench();
  await take(b.connect("rival"), "a/copy");
  await take(b.connect("owner"), "a/new");
  await using next = new Bench(b.disk);
  await next.sources.load(restored({ "a/old": "owner" }));
  assertEquals(next.offers, ["rival: ", "owner: a/old", "rival: a/copy", "owner: a/new"]);
});

Deno.test("sources: keeps the source order when the clock moves back between starts", async () => {
  await using b = bench();
  await b.clock.advance(86_400_000);
  await take(b.connect("old"), "a/x");
  await using setBack = new Bench(b.disk);
  await setBack.sources.load(restored({}));
  setBack.sources.configure({ receive: RECEIVE, pull: [] });
  await take(setBack.connect("new"), "a/y");
  await using next = new Bench(b.disk);
  await next.sources.load(restored({}));
  assertEquals(next.sources.status().map(({ name }) => name), ["old", "new"]);
});

Deno.test("sources: requests everything at once only from a source that can resume", async () => {
  await using b = bench();
  assertEquals(b.connect("galley", { instance: "galley-a" }).cautious, true);
  assertEquals(b.connect("edge", { instance: "edge-1", resumes: true }).cautious, false);
});

Deno.test("sources: an authenticated name always requires authentication, across restarts", async () => {
  await using b = bench();
  const connectAs = (bench: Bench, namedBy: string) =>
    bench.sources.connect({ name: "edge.example", address: "::1", namedBy, end: () => {} });
  await take(connectAs(b, "instance") as SourceConnection, "a/x");
  await take(connectAs(b, "dns") as SourceConnection, "a/y");
  await using next = new Bench(b.disk);
  await next.sources.load({ served: new Map(), origins: new Map() });
  next.sources.configure({ receive: RECEIVE, pull: [] });
  for (const each of [b, next]) {
    assertEquals(
      connectAs(each, "instance").refused,
      "edge.example has authenticated before and must present a certificate or token",
    );
  }
  await take(connectAs(next, "uri") as SourceConnection, "a/z");
  assertEquals(next.names("edge.example"), ["a/z"]);
});

fullTest("sources: limits the number of sources", async () => {
  await using b = bench();
  for (let n = 0; n < MAX_SOURCES; n++) b.connect(`edge-${n}`);
  const more = b.sources.connect({ name: "more", address: "127.0.0.1", end: () => {} });
  assertEquals(typeof more.refused, "string");
});

Deno.test("sources: a rejection stays in the status until its own kind is accepted", async () => {
  await using b = bench();
  const source = b.connect("edge");
  const { head } = push();
  const refused = () => b.sources.status()[0]!.refused?.message;
  source.refused({ kind: "refused", head, findings: [], message: "forbidden" });
  const gateways = { ...head, type: "istio/networking/v1alpha3/gateways" };
  await source.take([{ ...push(), head: gateways, kindName: "Gateway" }], SIGNAL);
  assertEquals(refused(), "forbidden");
  await take(source, "a/x");
  assertEquals(refused(), undefined);
});
