import { assertEquals } from "@std/assert";
import { expectedSources } from "../../../lib/sources/ingest/expected_sources.ts";
import { settle } from "../../base/util/fake_clock.ts";
import { type Bench, bench, many, RECEIVE, restarted, sync, take, TYPE } from "./sources_bench.ts";

const SITE = "site://fra";
const siteOf = (source: string, site = "fra") => ({
  ...RECEIVE,
  from: [{ source, namespaces: [], site }],
});
const receive = siteOf("*");
const served = (b: Bench) =>
  Object.fromEntries(b.effect.keys().map((name) => [name, b.names(name).sort()]));

Deno.test("sites: the standby takes over with its whole set, and stays active", async () => {
  await using b = bench({ receive });
  const one = await sync(b, "one", "a/both", "a/old");
  await sync(b, "two", "a/both", "a/new");
  assertEquals(served(b), { [SITE]: ["a/both", "a/old"] });
  one[Symbol.dispose]();
  assertEquals(served(b), { [SITE]: ["a/both", "a/new"] });
  await sync(b, "one", "a/both", "a/old");
  assertEquals(served(b), { [SITE]: ["a/both", "a/new"] });
  const { state, activeMember } = b.sources.status().find(({ name }) => name === SITE)!;
  assertEquals([state, activeMember], ["connected", "two"]);
});

Deno.test("sites: a member takes over only after it has synced", async () => {
  await using b = bench({ receive });
  (await sync(b, "one", "a/old"))[Symbol.dispose]();
  const two = b.connect("two", { resumes: true });
  two.requested!([TYPE, "istio/networking/v1alpha3/gateways"]);
  await take(two, "a/new");
  assertEquals(served(b), { [SITE]: ["a/old"] });
});

Deno.test("sites: the guard holds a failover to an empty member, across a restart", async () => {
  await using first = bench({ receive });
  (await sync(first, "one", ...many(30)))[Symbol.dispose]();
  await sync(first, "two");
  await using second = await restarted(first, receive);
  assertEquals(second.names(SITE).length, 30);
  second.confirm();
  assertEquals(served(second), { [SITE]: [] });
});

Deno.test("sites: shutdown causes no failover, and a restart serves the last ACKed set", async () => {
  await using first = bench({ receive });
  const one = await sync(first, "one", "a/first");
  await sync(first, "two", "a/standby");
  await take(one, "a/second");
  first.sources.stop();
  one[Symbol.dispose]();
  await settle();
  await using second = await restarted(first, receive);
  assertEquals(served(second), { [SITE]: ["a/second"] });
});

Deno.test("sites: grouping, renaming and dissolving lose nothing and need no confirmation", async () => {
  await using b = bench();
  const all = many(30).sort();
  for (const name of ["one", "two"]) (await sync(b, name, ...all))[Symbol.dispose]();
  b.sources.configure({ receive, pull: [] });
  assertEquals(served(b), { [SITE]: all });
  b.sources.configure({ receive: siteOf("*", "muc"), pull: [] });
  assertEquals(served(b), { "site://muc": all });
  b.sources.configure({ receive: RECEIVE, pull: [] });
  assertEquals(served(b), { one: all, two: all });
  await settle();
  assertEquals([b.held, [...b.disk.sources.keys()]], [[], ["one", "two"]]);
});

Deno.test("sites: the guard holds the loss from grouping unrelated sources", async () => {
  await using b = bench();
  await sync(b, "small", "b/only");
  await sync(b, "large", ...many(30));
  b.sources.configure({ receive, pull: [] });
  assertEquals([b.names(SITE).length, b.held.map(({ part }) => part)], [31, [SITE]]);
});

Deno.test("sites: a revoked member fails over, and removing the site is guarded", async () => {
  await using b = bench({ receive });
  await sync(b, "one", ...many(30));
  await sync(b, "two", ...many(31));
  b.sources.configure({ receive: siteOf("two"), pull: [] });
  assertEquals(b.names(SITE).length, 31);
  b.sources.configure({ pull: [] });
  assertEquals(b.names(SITE).length, 31);
  b.confirm();
  assertEquals([served(b), b.sources.status()], [{}, []]);
});

Deno.test("sites: a site expires with its last member", async () => {
  await using b = bench({ receive: { ...receive, keep: 1000 } });
  (await sync(b, "one", "a/x"))[Symbol.dispose]();
  await b.clock.advance(500);
  (await sync(b, "two", "a/x"))[Symbol.dispose]();
  await b.clock.advance(500);
  assertEquals(served(b), { [SITE]: ["a/x"] });
  await b.clock.advance(500);
  assertEquals(served(b), {});
});

Deno.test("sites: forgetting a site removes its members, unless one is connected", async () => {
  await using b = bench({ receive });
  (await sync(b, "one", ...many(30)))[Symbol.dispose]();
  const two = await sync(b, "two", ...many(30));
  assertEquals((await b.sources.forget(SITE)).ok, false);
  two[Symbol.dispose]();
  assertEquals((await b.sources.forget(SITE)).ok, true);
  assertEquals([served(b), b.disk.sources.size], [{}, 0]);
});

Deno.test("sites: no source may use a site's name", async () => {
  await using b = bench({ receive });
  const answer = b.sources.connect({ name: SITE, address: "127.0.0.1", end: () => {} });
  assertEquals(answer.refused, "the name site://fra is reserved for a site");
});

Deno.test("forget: the retry of a failed save does not restore the file", async () => {
  await using b = bench();
  b.disk.failing = new Error("disk full");
  (await sync(b, "edge", "a/x"))[Symbol.dispose]();
  b.disk.failing = undefined;
  await b.sources.forget("edge");
  await b.clock.advance(60_000);
  assertEquals(b.disk.sources.size, 0);
});

Deno.test("forget: reports when removing the last member also removes the site", async () => {
  await using b = bench({ receive });
  const members = [await sync(b, "one", ...many(30)), await sync(b, "two", "a/x")];
  for (const member of members.reverse()) member[Symbol.dispose]();
  assertEquals(await b.sources.forget("one"), {
    ok: true,
    message: "forgot one; site://fra keeps its resources",
  });
  assertEquals(await b.sources.forget("two"), {
    ok: true,
    message: "forgot two, and with it site://fra (resources: 30)",
  });
});

Deno.test("sites: `expect` accepts a site with or without its scheme", () => {
  const expectations = expectedSources({
    receive: { ...receive, expect: ["fra", SITE, "site://muc"] },
    pull: [],
  });
  assertEquals(expectations.map(({ isMetBy }) => isMetBy({ name: "one", site: "fra" })), [
    true,
    true,
    false,
  ]);
});
