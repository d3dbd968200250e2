import { assert, assertEquals } from "@std/assert";
import { DnsCache } from "../../../../lib/core/net/dns/dns_cache.ts";
import { SharedLookups } from "../../../../lib/core/net/dns/shared_lookups.ts";
import { FakeClock, settle } from "../../../base/util/fake_clock.ts";

/** A DNS cache with a fake resolver and clock. */
class CacheHarness implements AsyncDisposable {
  readonly clock = new FakeClock();
  /** The result for each name. An Error is thrown, and the lookup of an absent name hangs. */
  readonly zone = new Map<string, readonly string[] | Error>();
  readonly queries: { readonly host: string; readonly at: number }[] = [];
  readonly changes: string[][] = [];
  readonly failed: string[] = [];
  tried = 0;
  readonly hanging = new Map<string, PromiseWithResolvers<readonly string[]>>();
  random = 0.5;
  readonly cache: DnsCache;

  constructor(most?: number) {
    this.cache = new DnsCache({
      resolve: (host) => this.#resolve(host),
      clock: this.clock,
      random: () => this.random,
      onChange: (names) => this.changes.push([...names].sort()),
      onFailure: (host) => this.failed.push(host),
      onTried: () => this.tried++,
      ...(most === undefined ? {} : { most }),
    });
  }

  /** Returns the times at which `host` was looked up, in milliseconds since the start. */
  times(host: string): number[] {
    return this.queries.filter((one) => one.host === host).map(({ at }) => at - 1_000_000);
  }

  async [Symbol.asyncDispose]() {
    await this.cache[Symbol.asyncDispose]();
    assertEquals(this.clock.sleeping, 0);
  }

  async #resolve(host: string): Promise<readonly string[]> {
    this.queries.push({ host, at: this.clock.now() });
    const known = this.zone.get(host);
    if (known instanceof Error) throw known;
    if (known !== undefined) return known;
    const hanging = Promise.withResolvers<readonly string[]>();
    this.hanging.set(host, hanging);
    return await hanging.promise;
  }
}

Deno.test("DNS cache: resolves a new name immediately, and sorts and deduplicates addresses", async () => {
  await using harness = new CacheHarness();
  harness.zone.set("a.example", [
    "192.0.2.9",
    "2001:db8::1",
    "192.0.2.10",
    "192.0.2.9",
    "fe80::1%eth0",
  ]);
  assertEquals(harness.cache.get("a.example"), undefined);
  assertEquals(harness.cache.setNames(["a.example"]), 0);
  await settle();
  assertEquals(harness.cache.get("a.example"), ["192.0.2.10", "192.0.2.9", "2001:db8::1"]);
  assertEquals(
    [harness.cache.get("b.example"), harness.cache.status("b.example")],
    [undefined, undefined],
  );
  assertEquals(harness.changes, [["a.example"]]);
});

Deno.test("DNS cache: refreshes every 30 s and reports each change once", async () => {
  await using harness = new CacheHarness();
  for (const name of ["a", "b", "c"]) harness.zone.set(name, ["192.0.2.1"]);
  harness.cache.setNames(["a", "b", "c"]);
  await settle();
  harness.zone.set("a", ["192.0.2.2"]);
  harness.zone.set("c", ["192.0.2.3", "192.0.2.4"]);
  await harness.clock.advance(29_999);
  assertEquals(harness.changes, [["a", "b", "c"]]);
  await harness.clock.advance(500);
  assertEquals(harness.changes, [["a", "b", "c"], ["a", "c"]]);
  await harness.clock.advance(90_000);
  assertEquals(harness.changes.length, 2);
  for (const name of ["a", "b", "c"]) assertEquals(harness.times(name).length, 5);
});

Deno.test("DNS cache: jitters the refresh interval by 10%", async () => {
  for (const [random, least, most] of [[0, 27_000, 27_500], [1, 33_000, 33_500]] as const) {
    await using harness = new CacheHarness();
    harness.random = random;
    harness.zone.set("a", ["192.0.2.1"]);
    harness.cache.setNames(["a"]);
    await harness.clock.advance(40_000);
    const [, again] = harness.times("a");
    assert(again! >= least && again! <= most, `${again}`);
  }
});

Deno.test("DNS cache: retries a failed name with backoff and keeps its last addresses", async () => {
  await using harness = new CacheHarness();
  harness.random = 0; // no jitter: the full delay
  harness.zone.set("a", ["192.0.2.1"]);
  harness.cache.setNames(["a", "b"]);
  harness.zone.set("b", new Error("ENOTFOUND"));
  await settle();
  assertEquals(harness.cache.status("b"), { failure: "ENOTFOUND" });
  harness.zone.set("a", new Error("EAI_AGAIN"));
  await harness.clock.advance(27_500);
  assertEquals(harness.cache.status("a"), { addresses: ["192.0.2.1"], failure: "EAI_AGAIN" });
  const times = harness.times("b");
  const gaps = times.slice(1).map((at, i) => Math.round((at - times[i]!) / 1000));
  assertEquals(gaps, [1, 2, 4, 8]);
  harness.zone.set("b", []);
  await harness.clock.advance(200_000);
  assertEquals(harness.cache.status("b"), { failure: "the name resolves to no address" });
  const later = harness.times("b").slice(-2);
  assertEquals(Math.round((later[1]! - later[0]!) / 1000), 30);
  assertEquals(harness.changes, [["a"]]);
  harness.zone.set("b", ["192.0.2.7"]);
  await harness.clock.advance(31_000);
  assertEquals(harness.changes, [["a"], ["b"]]);
  assertEquals(harness.cache.status("b"), { addresses: ["192.0.2.7"] });
});

Deno.test("DNS cache: reports a failing name once per outage and lists the reason", async () => {
  await using harness = new CacheHarness();
  harness.zone.set("a.example", ["192.0.2.1"]).set("b.example", new Error("no such name"));
  harness.cache.setNames(["a.example", "b.example"]);
  await settle();
  assertEquals(harness.cache.failing(), [["b.example", { failure: "no such name" }]]);
  await harness.clock.advance(5000);
  assertEquals(harness.failed, ["b.example"]);
  harness.zone.set("b.example", ["192.0.2.2"]);
  await harness.clock.advance(60_000);
  assertEquals([harness.cache.failing(), harness.failed], [[], ["b.example"]]);
  harness.zone.set("b.example", new Error("gone"));
  await harness.clock.advance(40_000);
  const status = { addresses: ["192.0.2.2"], failure: "gone" };
  assertEquals([harness.cache.failing(), harness.failed.length], [[["b.example", status]], 2]);
});

Deno.test("DNS cache: forgets a removed name, even during its lookup", async () => {
  await using harness = new CacheHarness();
  harness.zone.set("a", ["192.0.2.1"]);
  harness.cache.setNames(["a", "hangs"]);
  await settle();
  harness.cache.setNames(["b"]);
  harness.zone.set("b", ["192.0.2.2"]);
  harness.hanging.get("hangs")!.resolve(["192.0.2.3"]);
  await harness.clock.advance(100_000);
  assertEquals([harness.cache.get("a"), harness.cache.get("hangs")], [undefined, undefined]);
  assertEquals(harness.times("a").length, 1);
  assertEquals(harness.changes, [["b"]]);
});

Deno.test("DNS cache: over the limit, keeps known names and counts the skipped ones", async () => {
  await using harness = new CacheHarness(3);
  for (const name of ["a", "b", "c", "d", "e"]) harness.zone.set(name, ["192.0.2.1"]);
  assertEquals(harness.cache.setNames(["a", "b"]), 0);
  await settle();
  assertEquals(harness.cache.setNames(["e", "d", "c", "b"]), 1);
  await harness.clock.advance(1000);
  assertEquals(["a", "b", "c", "d", "e"].filter((name) => harness.cache.get(name)), [
    "b",
    "d",
    "e",
  ]);
});

Deno.test("DNS cache: limits concurrent lookups, and hanging names do not block others", async () => {
  await using harness = new CacheHarness();
  const hanging = Array.from({ length: 20 }, (_, i) => `hangs-${i}`);
  harness.zone.set("good", ["192.0.2.1"]);
  harness.cache.setNames([...hanging, "good"]);
  await settle();
  assertEquals(harness.queries.length, 8);
  await harness.clock.advance(10_000);
  assertEquals(harness.cache.get("good"), ["192.0.2.1"]);
  assertEquals(harness.hanging.size, 20);
  await harness.clock.advance(100_000);
  for (const name of hanging) assertEquals(harness.times(name).length, 1);
  assert(harness.times("good").length >= 4);
});

Deno.test("DNS cache: caps hanging lookups and eventually tries every name", async () => {
  await using harness = new CacheHarness();
  const hanging = Array.from({ length: 300 }, (_, i) => `hangs-${i}`);
  harness.cache.setNames(hanging);
  let most = 0;
  for (
    let seconds = 0;
    seconds < 600 && new Set(harness.queries.map((a) => a.host)).size < 300;
    seconds++
  ) {
    await harness.clock.advance(1000);
    most = Math.max(most, harness.hanging.size);
    if (seconds % 20 !== 19) continue;
    const given = [...harness.hanging.values()];
    harness.hanging.clear();
    for (const { reject } of given) reject(new Error("EAI_AGAIN"));
    await settle();
  }
  assertEquals(most, 72);
  for (const name of hanging) assert(harness.times(name).length >= 1, name);
});

Deno.test("DNS cache: reports 10,000 names in a few batches", async () => {
  await using harness = new CacheHarness();
  const names = Array.from({ length: 10_000 }, (_, i) => `s${i}.example`);
  for (const name of names) harness.zone.set(name, ["192.0.2.1"]);
  assertEquals(harness.cache.setNames(names), 0);
  for (let i = 0; i < 40 && harness.changes.flat().length < names.length; i++) {
    await harness.clock.advance(250);
  }
  assertEquals(harness.changes.flat().length, names.length);
  assert(harness.changes.length <= 40, `${harness.changes.length} batches`);
});

Deno.test("DNS cache: neither resolves nor reports after disposal", async () => {
  const harness = new CacheHarness();
  harness.cache.setNames(["hangs"]);
  await settle();
  await harness.cache[Symbol.asyncDispose]();
  harness.hanging.get("hangs")!.resolve(["192.0.2.1"]);
  harness.cache.setNames(["a"]);
  await harness.clock.advance(100_000);
  assertEquals([harness.queries.length, harness.changes], [1, []]);
});

Deno.test("DNS cache: resolves an IP address to itself through shared lookups", async () => {
  const clock = new FakeClock();
  const lookups = new SharedLookups(() => Promise.reject(new Error("not asked for")), clock);
  const changes: string[] = [];
  await using cache = new DnsCache({
    resolve: (host) => lookups.find(host),
    clock,
    random: Math.random,
    onChange: (names) => changes.push(...names),
  });
  cache.setNames(["192.0.2.1", "2001:db8::1"]);
  await settle();
  assertEquals(
    [cache.get("192.0.2.1"), cache.get("2001:db8::1")],
    [["192.0.2.1"], ["2001:db8::1"]],
  );
  assertEquals(changes, ["192.0.2.1", "2001:db8::1"]);
});

Deno.test("DNS cache: a name is pending until its first result, for at most 5 s", async () => {
  await using harness = new CacheHarness();
  const pending = () => ["found", "lost", "hangs"].filter((name) => harness.cache.pending(name));
  harness.zone.set("found", ["192.0.2.1"]);
  harness.cache.setNames(["found", "hangs"]);
  assertEquals(pending(), ["found", "hangs"]);
  await harness.clock.advance(300);
  assertEquals([pending(), harness.changes.length, harness.tried], [["hangs"], 1, 0]);
  harness.zone.set("lost", new Error("ENOTFOUND"));
  harness.cache.setNames(["found", "hangs", "lost"]);
  assertEquals(pending(), ["lost", "hangs"]);
  await harness.clock.advance(300);
  assertEquals([pending(), harness.changes.length, harness.tried], [["hangs"], 1, 1]);
  await harness.clock.advance(4300);
  assertEquals(pending(), ["hangs"]);
  await harness.clock.advance(500);
  assertEquals([pending(), harness.changes.length, harness.tried], [[], 1, 2]);
  harness.hanging.get("hangs")!.resolve(["192.0.2.2"]);
  await harness.clock.advance(300);
  assertEquals([harness.changes.at(-1), harness.tried], [["hangs"], 2]);
});
