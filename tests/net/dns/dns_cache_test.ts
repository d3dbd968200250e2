import { assert, assertEquals } from "@std/assert";
import { DnsCache } from "../../../lib/net/dns/dns_cache.ts";
import { SharedLookups } from "../../../lib/net/dns/shared_lookups.ts";
import { FakeClock, settle } from "../../base/fake_clock.ts";

/** A DNS cache with a fake resolver and clock. */
class Desk implements AsyncDisposable {
  readonly clock = new FakeClock();
  /** The result for each name. An Error is thrown, and the lookup of an absent name hangs. */
  readonly zone = new Map<string, readonly string[] | Error>();
  readonly asked: { readonly host: string; readonly at: number }[] = [];
  readonly told: string[][] = [];
  readonly failed: string[] = [];
  tried = 0;
  readonly hanging = new Map<string, PromiseWithResolvers<readonly string[]>>();
  random = 0.5;
  readonly book: DnsCache;

  constructor(most?: number) {
    this.book = new DnsCache({
      resolve: (host) => this.#resolve(host),
      clock: this.clock,
      random: () => this.random,
      onChange: (names) => this.told.push([...names].sort()),
      onFailure: (host) => this.failed.push(host),
      onTried: () => this.tried++,
      ...(most === undefined ? {} : { most }),
    });
  }

  /** Returns the times at which `host` was looked up, in milliseconds since the start. */
  times(host: string): number[] {
    return this.asked.filter((one) => one.host === host).map(({ at }) => at - 1_000_000);
  }

  async [Symbol.asyncDispose]() {
    await this.book[Symbol.asyncDispose]();
    assertEquals(this.clock.sleeping, 0);
  }

  async #resolve(host: string): Promise<readonly string[]> {
    this.asked.push({ host, at: this.clock.now() });
    const known = this.zone.get(host);
    if (known instanceof Error) throw known;
    if (known !== undefined) return known;
    const hanging = Promise.withResolvers<readonly string[]>();
    this.hanging.set(host, hanging);
    return await hanging.promise;
  }
}

Deno.test("DNS cache: resolves a new name immediately, and sorts and deduplicates addresses", async () => {
  await using desk = new Desk();
  desk.zone.set("a.example", [
    "192.0.2.9",
    "2001:db8::1",
    "192.0.2.10",
    "192.0.2.9",
    "fe80::1%eth0",
  ]);
  assertEquals(desk.book.get("a.example"), undefined);
  assertEquals(desk.book.setNames(["a.example"]), 0);
  await settle();
  assertEquals(desk.book.get("a.example"), ["192.0.2.10", "192.0.2.9", "2001:db8::1"]);
  assertEquals([desk.book.get("b.example"), desk.book.status("b.example")], [undefined, undefined]);
  assertEquals(desk.told, [["a.example"]]);
});

Deno.test("DNS cache: refreshes every 30 s and reports each change once", async () => {
  await using desk = new Desk();
  for (const name of ["a", "b", "c"]) desk.zone.set(name, ["192.0.2.1"]);
  desk.book.setNames(["a", "b", "c"]);
  await settle();
  desk.zone.set("a", ["192.0.2.2"]);
  desk.zone.set("c", ["192.0.2.3", "192.0.2.4"]);
  await desk.clock.advance(29_999);
  assertEquals(desk.told, [["a", "b", "c"]]);
  await desk.clock.advance(500);
  assertEquals(desk.told, [["a", "b", "c"], ["a", "c"]]);
  await desk.clock.advance(90_000);
  assertEquals(desk.told.length, 2);
  for (const name of ["a", "b", "c"]) assertEquals(desk.times(name).length, 5);
});

Deno.test("DNS cache: jitters the refresh interval by 10%", async () => {
  for (const [random, least, most] of [[0, 27_000, 27_500], [1, 33_000, 33_500]] as const) {
    await using desk = new Desk();
    desk.random = random;
    desk.zone.set("a", ["192.0.2.1"]);
    desk.book.setNames(["a"]);
    await desk.clock.advance(40_000);
    const [, again] = desk.times("a");
    assert(again! >= least && again! <= most, `${again}`);
  }
});

Deno.test("DNS cache: retries a failed name with backoff and keeps its last addresses", async () => {
  await using desk = new Desk();
  desk.random = 0; // no jitter: the full delay
  desk.zone.set("a", ["192.0.2.1"]);
  desk.book.setNames(["a", "b"]);
  desk.zone.set("b", new Error("ENOTFOUND"));
  await settle();
  assertEquals(desk.book.status("b"), { failure: "ENOTFOUND" });
  desk.zone.set("a", new Error("EAI_AGAIN"));
  await desk.clock.advance(27_500);
  assertEquals(desk.book.status("a"), { addresses: ["192.0.2.1"], failure: "EAI_AGAIN" });
  const times = desk.times("b");
  const gaps = times.slice(1).map((at, i) => Math.round((at - times[i]!) / 1000));
  assertEquals(gaps, [1, 2, 4, 8]);
  desk.zone.set("b", []);
  await desk.clock.advance(200_000);
  assertEquals(desk.book.status("b"), { failure: "the name resolves to no address" });
  const later = desk.times("b").slice(-2);
  assertEquals(Math.round((later[1]! - later[0]!) / 1000), 30);
  assertEquals(desk.told, [["a"]]);
  desk.zone.set("b", ["192.0.2.7"]);
  await desk.clock.advance(31_000);
  assertEquals(desk.told, [["a"], ["b"]]);
  assertEquals(desk.book.status("b"), { addresses: ["192.0.2.7"] });
});

Deno.test("DNS cache: reports a failing name once per outage and lists the reason", async () => {
  await using desk = new Desk();
  desk.zone.set("a.example", ["192.0.2.1"]).set("b.example", new Error("no such name"));
  desk.book.setNames(["a.example", "b.example"]);
  await settle();
  assertEquals(desk.book.failing(), [["b.example", { failure: "no such name" }]]);
  await desk.clock.advance(5000);
  assertEquals(desk.failed, ["b.example"]);
  desk.zone.set("b.example", ["192.0.2.2"]);
  await desk.clock.advance(60_000);
  assertEquals([desk.book.failing(), desk.failed], [[], ["b.example"]]);
  desk.zone.set("b.example", new Error("gone"));
  await desk.clock.advance(40_000);
  const status = { addresses: ["192.0.2.2"], failure: "gone" };
  assertEquals([desk.book.failing(), desk.failed.length], [[["b.example", status]], 2]);
});

Deno.test("DNS cache: forgets a removed name, even during its lookup", async () => {
  await using desk = new Desk();
  desk.zone.set("a", ["192.0.2.1"]);
  desk.book.setNames(["a", "hangs"]);
  await settle();
  desk.book.setNames(["b"]);
  desk.zone.set("b", ["192.0.2.2"]);
  desk.hanging.get("hangs")!.resolve(["192.0.2.3"]);
  await desk.clock.advance(100_000);
  assertEquals([desk.book.get("a"), desk.book.get("hangs")], [undefined, undefined]);
  assertEquals(desk.times("a").length, 1);
  assertEquals(desk.told, [["b"]]);
});

Deno.test("DNS cache: over the limit, keeps known names and counts the skipped ones", async () => {
  await using desk = new Desk(3);
  for (const name of ["a", "b", "c", "d", "e"]) desk.zone.set(name, ["192.0.2.1"]);
  assertEquals(desk.book.setNames(["a", "b"]), 0);
  await settle();
  assertEquals(desk.book.setNames(["e", "d", "c", "b"]), 1);
  await desk.clock.advance(1000);
  assertEquals(["a", "b", "c", "d", "e"].filter((name) => desk.book.get(name)), ["b", "d", "e"]);
});

Deno.test("DNS cache: limits concurrent lookups, and hanging names do not block others", async () => {
  await using desk = new Desk();
  const hanging = Array.from({ length: 20 }, (_, i) => `hangs-${i}`);
  desk.zone.set("good", ["192.0.2.1"]);
  desk.book.setNames([...hanging, "good"]);
  await settle();
  assertEquals(desk.asked.length, 8);
  await desk.clock.advance(10_000);
  assertEquals(desk.book.get("good"), ["192.0.2.1"]);
  assertEquals(desk.hanging.size, 20);
  await desk.clock.advance(100_000);
  for (const name of hanging) assertEquals(desk.times(name).length, 1);
  assert(desk.times("good").length >= 4);
});

Deno.test("DNS cache: caps hanging lookups and eventually tries every name", async () => {
  await using desk = new Desk();
  const hanging = Array.from({ length: 300 }, (_, i) => `hangs-${i}`);
  desk.book.setNames(hanging);
  let most = 0;
  for (
    let seconds = 0;
    seconds < 600 && new Set(desk.asked.map((a) => a.host)).size < 300;
    seconds++
  ) {
    await desk.clock.advance(1000);
    most = Math.max(most, desk.hanging.size);
    if (seconds % 20 !== 19) continue;
    const given = [...desk.hanging.values()];
    desk.hanging.clear();
    for (const { reject } of given) reject(new Error("EAI_AGAIN"));
    await settle();
  }
  assertEquals(most, 72);
  for (const name of hanging) assert(desk.times(name).length >= 1, name);
});

Deno.test("DNS cache: reports 10,000 names in a few batches", async () => {
  await using desk = new Desk();
  const names = Array.from({ length: 10_000 }, (_, i) => `s${i}.example`);
  for (const name of names) desk.zone.set(name, ["192.0.2.1"]);
  assertEquals(desk.book.setNames(names), 0);
  for (let i = 0; i < 40 && desk.told.flat().length < names.length; i++) {
    await desk.clock.advance(250);
  }
  assertEquals(desk.told.flat().length, names.length);
  assert(desk.told.length <= 40, `${desk.told.length} batches`);
});

Deno.test("DNS cache: neither resolves nor reports after disposal", async () => {
  const desk = new Desk();
  desk.book.setNames(["hangs"]);
  await settle();
  await desk.book[Symbol.asyncDispose]();
  desk.hanging.get("hangs")!.resolve(["192.0.2.1"]);
  desk.book.setNames(["a"]);
  await desk.clock.advance(100_000);
  assertEquals([desk.asked.length, desk.told], [1, []]);
});

Deno.test("DNS cache: resolves an IP address to itself through shared lookups", async () => {
  const clock = new FakeClock();
  const lookUps = new SharedLookups(() => Promise.reject(new Error("not asked for")), clock);
  const told: string[] = [];
  await using book = new DnsCache({
    resolve: (host) => lookUps.find(host),
    clock,
    random: Math.random,
    onChange: (names) => told.push(...names),
  });
  book.setNames(["192.0.2.1", "2001:db8::1"]);
  await settle();
  assertEquals([book.get("192.0.2.1"), book.get("2001:db8::1")], [["192.0.2.1"], ["2001:db8::1"]]);
  assertEquals(told, ["192.0.2.1", "2001:db8::1"]);
});

Deno.test("DNS cache: a name is pending until its first result, for at most 5 s", async () => {
  await using desk = new Desk();
  const pending = () => ["found", "lost", "hangs"].filter((name) => desk.book.pending(name));
  desk.zone.set("found", ["192.0.2.1"]);
  desk.book.setNames(["found", "hangs"]);
  assertEquals(pending(), ["found", "hangs"]);
  await desk.clock.advance(300);
  assertEquals([pending(), desk.told.length, desk.tried], [["hangs"], 1, 0]);
  desk.zone.set("lost", new Error("ENOTFOUND"));
  desk.book.setNames(["found", "hangs", "lost"]);
  assertEquals(pending(), ["lost", "hangs"]);
  await desk.clock.advance(300);
  assertEquals([pending(), desk.told.length, desk.tried], [["hangs"], 1, 1]);
  await desk.clock.advance(4300);
  assertEquals(pending(), ["hangs"]);
  await desk.clock.advance(500);
  assertEquals([pending(), desk.told.length, desk.tried], [[], 1, 2]);
  desk.hanging.get("hangs")!.resolve(["192.0.2.2"]);
  await desk.clock.advance(300);
  assertEquals([desk.told.at(-1), desk.tried], [["hangs"], 2]);
});
