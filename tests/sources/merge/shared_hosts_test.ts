/** Hosts that several sites serve: equal names, isolation, ownership and withdrawal. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { Origins } from "../../../lib/sources/merge/origins.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import { Withdrawals } from "../../../lib/sources/merge/withdrawals.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import fc from "../../fast_check.ts";
import { plain, recordOf } from "../../app/health/site.ts";
import { decoded, entries, entry } from "./entries.ts";
import { owners, served, shared } from "./unions.ts";
import { readService } from "../../../lib/core/view/read_service.ts";

const OTHER_PORT = { ports: [{ number: 81, protocol: "HTTP", name: "http" }] };
const pos = (address, spec = {}) => shared("n/pos", [address], spec);
const withEndpoints = (name, ...endpoints) => shared(name, [], { endpoints });
const entryOf = (union) => [...union.collections.get("ServiceEntry")][0];
const rulesOf = (union) => union.findings().map(({ rule }) => rule);

function unionOf(sites, sameName = true, presenceOf = undefined): Union {
  const union = new Union({ merge: "endpoints", presenceOf });
  union.setMerge("endpoints", sameName);
  for (const [name, entry] of Object.entries(sites)) union.set(name, entries(entry));
  return union;
}

function withRule(entry, name, subset) {
  const body = specCodec("DestinationRule").pack({ host: "h", subsets: [{ name: subset }] });
  const rule = encodeResource({ namespace: "n", name, labels: {}, annotations: {} }, body);
  return entries(entry).set("DestinationRule", Collection.of(MCP_RESOURCE_TYPE_URL, [rule]));
}

Deno.test("same name: merges only if asked, and then is no conflict", () => {
  const union = unionOf({ a: pos("1"), b: pos("2") }, false);
  assertEquals(served(union), ["n/pos a: 1"]);
  union.setMerge("endpoints", true);
  assertEquals(served(union), ["n/pos a: 1@a 2@b"]);
  assertEquals([...union.findings(), ...union.overlaps(), ...union.hidden("b")], []);
  assertEquals(union.predict("c", "ServiceEntry", pos("3")), undefined);
  union.setMerge("endpoints", false);
  assertEquals(served(union), ["n/pos a: 1"]);
});

Deno.test("same name: a site that differs is told why, and does not succeed the owner", () => {
  for (const name of ["n/pos", "n/other"]) {
    const union = unionOf({ a: pos("1"), b: shared(name, ["2"], OTHER_PORT), c: pos("3") });
    assertMatch([...union.hidden("b")][0].cause.reason, /ports differ \(80.* and 81/);
    union.set("a", undefined);
    assertEquals(served(union), ["n/pos c: 3"]);
  }
});

Deno.test("shared host: the owner's new ports need more than half of the sites", () => {
  const union = unionOf({ a: pos("1"), b: pos("2"), c: pos("3"), d: pos("4") });
  const changed = pos("1", OTHER_PORT);
  const predict = (agreeing) =>
    union.predict(
      "a",
      "ServiceEntry",
      changed,
      { blocked: (one) => new Map(agreeing.includes(one) ? [[changed.name, changed]] : []) },
    );
  assertMatch(predict("b").cause.reason, /only 2 of its 4 sites/);
  assertEquals(predict("bc"), undefined);
  assertEquals(union.predict("a", "ServiceEntry", withEndpoints("n/pos")), undefined);
});

Deno.test("shared host: only the owner's rules are served, and equal ones are no conflict", () => {
  const union = unionOf({});
  union.set("a", withRule(pos("1"), "pos", "v1"));
  union.set("b", withRule(pos("2"), "pos-b", "v1"));
  assertEquals(rulesOf(union), []);
  union.set("c", withRule(pos("3"), "extra", "v2"));
  assertEquals(owners(union, "DestinationRule"), ["n/pos a"]);
  assertMatch([...union.hidden("c")][0].cause.reason, /decides its rules/);
  assertEquals(rulesOf(union), ["receive/contested-host"]);
  union.set("a", undefined);
  assertEquals(owners(union, "DestinationRule"), ["n/pos-b b"]);
});

Deno.test("shared host: a confined site cannot forge a source, displace or outweigh another", () => {
  const forged = { address: "1", weight: 9e6, locality: "x", labels: { "pinnace-source": "c" } };
  const union = unionOf({
    a: withEndpoints("n/a", forged),
    b: withEndpoints("n/b", { address: "1", locality: "eu" }, { address: "2", weight: 3 }),
  }, false);
  const shares = () => decoded(entryOf(union)).endpoints.map((one) => one.locality + one.weight);
  assertEquals(shares(), ["x9000000", "3"]);
  assert(union.allow("a", [], true));
  assertEquals(served(union), ["n/a a: 1@a 1@b 2@b"]);
  assertEquals(shares(), ["x1000", "eu500", "1500"]);
});

Deno.test("shared host: local endpoints keep their share for direct clients, and after a restore", () => {
  const service = plain("a", [1]);
  const local = convertService(service).resource;
  const remote = shared(local.name, [], {
    ...decoded(local),
    endpoints: [{ address: "10.9.9.9", weight: 7 }],
  });
  const merged = entryOf(unionOf({ "": local, b: remote }));
  const { endpoints } = readService(merged, recordOf(service), undefined);
  assertEquals(endpoints.map(({ weight }) => weight), [1000, 1000]);
  assertEquals(entryOf(unionOf({ "": merged, b: remote })).version, merged.version);
});

Deno.test("shared host: reports equal addresses if they are private and on one network", () => {
  const twice = (address, network) =>
    unionOf({ a: pos(address), b: withEndpoints("n/pos", { address, network }) });
  assertEquals(rulesOf(twice("192.168.1.10", "")), ["receive/same-address"]);
  assertEquals(rulesOf(twice("192.168.1.10", "b")), []);
  assertEquals(rulesOf(twice("203.0.113.1", "")), []);
});

Deno.test("same name: after any changes, a site is either served or told", async () => {
  const step = fc.record({
    site: fc.constantFrom(..."abcd"),
    name: fc.constantFrom("n/pos", "n/pos", "n/other", undefined),
    spec: fc.constantFrom({}, {}, OTHER_PORT, { hosts: ["h", "i"] }, { hosts: ["i"] }),
    subset: fc.constantFrom("v1", "v2"),
  });
  await fc.assert(fc.property(fc.array(step, { minLength: 20, maxLength: 30 }), (steps) => {
    const union = unionOf({});
    const origins = new Origins(union);
    const present = new Set();
    for (const { site, name, spec, subset } of steps) {
      union.set(site, name && withRule(shared(name, [site], spec), "pos", subset));
      present[name ? "add" : "delete"](site);
      const addresses = [...union.collections.get("ServiceEntry")]
        .flatMap((one) => decoded(one).endpoints.map(({ address }) => address));
      const untold = [...present].filter((one) =>
        ![...union.hidden(one)].some(({ kind }) => kind === "ServiceEntry")
      );
      assertEquals(addresses.sort(), untold.sort());
      const origin = origins.current().get("DestinationRule")?.get("n/pos")?.version;
      assertEquals(origin, union.owner("DestinationRule", "n/pos"));
    }
  }));
});

Deno.test("withdrawals: follow connections, endpoints and the setting", async () => {
  const clock = new FakeClock();
  const gone = {};
  using withdrawals = new Withdrawals({
    clock,
    sites: () => [..."abc"].map((name) => ({ name, disconnectedAt: gone[name] })),
    isConnected: (name) => !(name in gone),
    union: () => union,
    refresh: () => current = withdrawals.filter(entryOf(union)),
    onChanged: () => {},
  });
  const sites = { a: pos("1"), b: pos("2"), c: pos("2") };
  const union = unionOf(sites, true, (site) => withdrawals.presenceOf(site));
  const pinned = entryOf(union);
  let current = pinned;
  const addresses = (entry) => decoded(entry).endpoints.map(({ address }) => address);
  const after = async (ms) => {
    withdrawals.update();
    await clock.advance(ms);
    return [...addresses(current), ...rulesOf(withdrawals)].join(" ").replaceAll("receive/", "");
  };
  withdrawals.configure(5000);
  gone.a = clock.now();
  assertEquals(await after(4500), "1 2");
  assertEquals(await after(500), "2 withdrawn");
  union.set("a", entries(pos("9")));
  assertEquals(addresses(withdrawals.filter(pinned)), ["2"]);
  const renamed = entry("n/renamed", decoded(pos("9")));
  union.set("a", entries(renamed));
  assertEquals(addresses(withdrawals.filter(pinned)), ["2"], "a pin has the old name");
  union.set("a", entries(pos("9")));
  gone.b = clock.now();
  assertEquals(await after(5000), "2 withdrawn", "c has the endpoint of b too");
  union.set("c", entries(withEndpoints("n/pos")));
  assertEquals(await after(500), "9 2", "the last endpoints stay");
  delete gone.b;
  assertEquals(await after(500), "2 withdrawn");
  withdrawals.configure(undefined);
  assertEquals(await after(500), "9 2");
  assertEquals(clock.sleeping, 0);
  withdrawals.configure(5000);
  gone.a = gone.c = clock.now();
  assertEquals(await after(5000), "9 2 withdrawal-suspended");
});

Deno.test("lost host: its routes are not served until it returns", () => {
  const routes = Object.entries({ split: "v1", plain: "" }).map(([name, subset]) => {
    const http = [{ route: [{ destination: { host: "h", subset } }] }];
    const body = specCodec("VirtualService").pack({ hosts: ["h"], http });
    return encodeResource({ namespace: "n", name, labels: {}, annotations: {} }, body);
  });
  const union = new Union({ merge: "refuse" });
  union.set(
    "a",
    entries(pos("1")).set("VirtualService", Collection.of(MCP_RESOURCE_TYPE_URL, routes)),
  );
  union.set("", entries(shared("hq/pos", ["2"])));
  assertEquals(owners(union, "VirtualService"), []);
  union.set("", entries());
  assertEquals(owners(union, "VirtualService").sort(), ["n/plain a", "n/split a"]);
});
