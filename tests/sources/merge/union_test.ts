import { assertEquals, assertMatch, assertStrictEquals, assertThrows } from "@std/assert";
import { formatFinding } from "../../../lib/base/model/finding.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { resource } from "../../core/snapshot/snapshots.ts";
import { decoded, entries, entry } from "./entries.ts";
import { at, createUnion, formattedFindings, owners } from "./unions.ts";

Deno.test("union: has every kind, and reuses the collection of a kind's only source", () => {
  const union = new Union({ merge: "refuse" });
  assertEquals([...union.collections.keys()], KINDS.map(({ kind }) => kind));
  const local = entries(entry("n/a"));
  const gateways = Collection.of(MCP_RESOURCE_TYPE_URL, [resource("n/g", "g")]);
  union.set("", local);
  union.set("edge", new Map([["Gateway", gateways], ["ServiceEntry", NOTHING]]));
  assertStrictEquals(union.collections.get("ServiceEntry"), local.get("ServiceEntry"));
  assertStrictEquals(union.collections.get("Gateway"), gateways);
  const newer = entries(entry("n/a"), entry("n/b"));
  union.set("", newer);
  assertStrictEquals(union.collections.get("ServiceEntry"), newer.get("ServiceEntry"));
});

const NOTHING = Collection.empty(MCP_RESOURCE_TYPE_URL);

Deno.test("union: returns the same collections and map while nothing changes", () => {
  const union = createUnion({ "": [entry("n/a")], edge: [entry("n/b")] });
  const { collections } = union;
  union.set("edge", entries(entry("n/b")));
  union.set("other", entries());
  union.set("unheard of", undefined);
  assertStrictEquals(union.collections, collections);
  union.set("other", entries(entry("n/a", at("10.0.0.9"))));
  assertStrictEquals(union.collections, collections, "an ignored entry changes nothing");
  union.set("edge", undefined);
  assertStrictEquals(union.collections.get("Gateway"), collections.get("Gateway"));
  assertEquals(owners(union), ["n/a "]);
});

Deno.test("union: removing a source that contributed nothing keeps the same collection", () => {
  const [x, y] = [entry("n/x"), entry("n/y")];
  const union = createUnion({ a: [x], b: [y], c: [x] });
  union.set("b", undefined);
  const collection = union.collections.get("ServiceEntry");
  union.set("c", undefined);
  assertStrictEquals(union.collections.get("ServiceEntry"), collection);
});

Deno.test("union: throws on an unknown kind and changes nothing", () => {
  const union = createUnion({ "": [entry("n/a")] });
  assertThrows(() => union.set("edge", new Map([["Ingress", NOTHING]])), TypeError, "Ingress");
  assertEquals(owners(union), ["n/a "]);
});

Deno.test("union: the first source owns a name until it releases it to the next", () => {
  const union = createUnion({
    b: [entry("n/x", at("10.0.0.2"))],
    a: [entry("n/x", at("10.0.0.1"))],
  });
  union.set("c", entries(entry("n/x", at("10.0.0.3"))));
  assertEquals(owners(union), ["n/x b"]);
  union.set("b", entries(entry("n/x", at("10.0.0.4"))));
  assertEquals(owners(union), ["n/x b"], "the owner may update the entry");
  union.set("b", entries());
  assertEquals(owners(union), ["n/x a"]);
  union.set("b", entries(entry("n/x")));
  assertEquals(owners(union), ["n/x a"], "a released name is not reclaimed");
  union.set("a", undefined);
  assertEquals(owners(union), ["n/x b"], "b still ranks before c");
  assertEquals(decoded(union.collections.get("ServiceEntry")!.get("n/x")).endpoints, []);
});

Deno.test("union: names conflict within a kind but not across kinds", () => {
  const of = (text: string) => Collection.of(MCP_RESOURCE_TYPE_URL, [resource("n/x", text)]);
  const union = new Union({ merge: "refuse" });
  union.set("a", new Map([["Gateway", of("1")], ["Sidecar", of("1")]]));
  union.set("b", new Map([["Gateway", of("2")], ["VirtualService", of("2")]]));
  assertEquals(owners(union, "Gateway"), ["n/x a"]);
  assertEquals(owners(union, "VirtualService"), ["n/x b"]);
  assertEquals(union.findings().length, 1);
});

Deno.test("union: a name conflict finding gives the winner, the losers and a remedy", () => {
  const union = createUnion({ a: [entry("n/x")], b: [entry("n/x", at("10.0.0.1"))] });
  union.set("c", entries(entry("n/x", at("10.0.0.2"))));
  assertEquals(formattedFindings(union), [
    'warning: n/x: ServiceEntry n/x is served from source "a", which claimed it first; the same ' +
    'name from sources "b", "c" is ignored; rename one of the resources, or allow only one ' +
    "source to write to the namespace (`pinnace grant`, or receive.from: namespaces) [receive/contested-name]",
  ]);
  union.set("b", undefined);
  union.set("c", entries());
  assertEquals(formattedFindings(union), []);
});

Deno.test("union: reports a name conflict with identical content as a warning", () => {
  const union = createUnion({ a: [entry("n/x")], b: [entry("n/x")] });
  assertMatch(formattedFindings(union).join(), /^warning: .*identical.*"a".*"b".*served once/);
});

Deno.test("union: a local resource overrides a source's resource of the same name", () => {
  const union = createUnion({ edge: [entry("n/x"), entry("n/y")] });
  union.set("", entries(entry("n/x", at("10.0.0.1"))));
  assertEquals(owners(union), ["n/x ", "n/y edge"]);
  assertMatch(
    formattedFindings(union).join(),
    /n\/x from the local configuration overrides the same name from source "edge"/,
  );
  union.set("", entries());
  assertEquals(owners(union), ["n/x edge", "n/y edge"]);
});

Deno.test("union: after a restart, the served version wins a name until a source changes", () => {
  const [ofA, ofB] = [entry("n/x", at("10.0.0.1")), entry("n/x", at("10.0.0.2"))];
  const start = () => {
    const union = new Union({ merge: "refuse", served: entries(ofB) });
    union.set("a", entries(ofA));
    return union;
  };
  const restored = start();
  restored.set("b", entries(ofB));
  assertEquals(owners(restored), ["n/x b"]);
  const unmatched = start();
  unmatched.set("b", entries(entry("n/x", at("10.0.0.3"))));
  assertEquals(owners(unmatched), ["n/x a"], "without a match, source order decides");
  const settled = start();
  settled.finishRestore();
  settled.set("b", entries(ofB));
  assertEquals(owners(settled), ["n/x a"]);
  const changed = start();
  changed.set("a", entries(ofA, entry("n/y")));
  changed.set("b", entries(ofB));
  assertEquals(owners(changed), ["n/x a", "n/y a"]);
});

Deno.test("union: after a restart, the previously served entry wins a host", () => {
  const [x, y] = [entry("n/x", { hosts: ["h"] }), entry("n/y", { hosts: ["h"] })];
  const union = new Union({ merge: "refuse", served: entries(y) });
  union.set("a", entries(x));
  union.set("b", entries(y));
  assertEquals(owners(union), ["n/y b"]);
  union.set("a", entries(x, entry("n/z")));
  assertEquals(owners(union), ["n/y b", "n/z a"], "the entry keeps the host");
});

Deno.test("union: after a restart, an unchanged entry ranks before a changed one", () => {
  const [x, y] = [entry("n/x", { hosts: ["h1"] }), entry("n/y", { hosts: ["h2"] })];
  const union = new Union({ merge: "refuse", served: entries(x, y) });
  union.set("a", entries(entry("n/x", { hosts: ["h1", "h2"] })));
  union.set("b", entries(y));
  assertEquals(owners(union), ["n/y b"]);
});

Deno.test("union: the first entry wins a host, regardless of namespace or case", () => {
  const union = createUnion({
    a: [entry("n/x", { hosts: ["Shop.example.com", "other"] })],
    b: [entry("m/y", { hosts: ["more", "shop.EXAMPLE.com"] })],
  });
  assertEquals(owners(union), ["n/x a"]);
  assertEquals(union.owner("ServiceEntry", "m/y"), undefined);
  assertEquals(formattedFindings(union), [
    'error: m/y: m/y from source "b" is not served: its host "shop.example.com" belongs to n/x ' +
    'from source "a"; change the host of one entry, or merge their endpoints ' +
    "(receive.merge: endpoints) [receive/contested-host]",
  ]);
  union.set("a", entries(entry("n/x", { hosts: ["other"] })));
  assertEquals(owners(union), ["m/y b", "n/x a"]);
  assertEquals(formattedFindings(union), []);
});

Deno.test("union: wildcard hosts conflict only with the same wildcard", () => {
  const union = createUnion({
    a: [entry("n/x", { hosts: ["*.example.com"] })],
    b: [entry("n/y", { hosts: ["shop.example.com"] })],
  });
  assertEquals(owners(union), ["n/x a", "n/y b"]);
  union.set("c", entries(entry("n/z", { hosts: ["*.EXAMPLE.com"] })));
  assertEquals(owners(union), ["n/x a", "n/y b"]);
  assertEquals(union.findings().map(({ subject }) => subject), ["n/z"]);
});

Deno.test("union: equal hosts within one source do not conflict", () => {
  const twins = [entry("n/x", { hosts: ["h"] }), entry("n/y", { hosts: ["h"] })];
  const union = createUnion({ a: twins, b: [entry("n/b")] });
  assertEquals(owners(union), ["n/b b", "n/x a", "n/y a"]);
  assertEquals(formattedFindings(union), []);
});

Deno.test("union: an entry that claims another entry's host loses all of its hosts", () => {
  const union = createUnion({
    a: [entry("n/x", { hosts: ["h1"] })],
    b: [entry("n/y", { hosts: ["h2"] })],
  });
  union.set("a", entries(entry("n/x", { hosts: ["h1", "h2"] })));
  assertEquals(owners(union), ["n/y b"], "b claimed h2 before a");
});

Deno.test("union: an entry that adds an unowned host keeps its existing host", () => {
  const union = createUnion({
    "": [entry("n/own", { hosts: ["h3"] })],
    a: [entry("n/v", { hosts: ["other"] })],
    b: [entry("n/x", { hosts: ["h1"] })],
    c: [entry("n/w", { hosts: ["h2", "h3"] })],
  });
  union.set("a", entries(entry("n/v", { hosts: ["h1"] })));
  union.set("b", entries(entry("n/x", { hosts: ["h1", "h2"] })));
  assertEquals(owners(union), ["n/own ", "n/x b"]);
});

Deno.test("union: an entry that loses a name conflict claims no host", () => {
  const union = createUnion({
    a: [entry("n/x", { hosts: ["h1"] })],
    b: [entry("n/x", { hosts: ["h2"] })],
    c: [entry("n/y", { hosts: ["h2"] })],
  });
  assertEquals(owners(union), ["n/x a", "n/y c"]);
  union.set("a", undefined);
  assertEquals(owners(union), ["n/y c"], "the current owner keeps the host");
});

Deno.test("union: a local entry takes its hosts from a source's entry", () => {
  const union = createUnion({ edge: [entry("n/x", { hosts: ["h"] })] });
  union.set("", entries(entry("n/own", { hosts: ["h"] })));
  assertEquals(owners(union), ["n/own "]);
  assertMatch(
    formattedFindings(union).join(),
    /n\/x from source "edge" .*"h" belongs to n\/own from the local conf/,
  );
});

Deno.test("union: serves an undecodable ServiceEntry unchanged, without claiming hosts", () => {
  const broken = resource("n/broken", "not a message");
  const union = createUnion({ a: [broken], b: [entry("n/y"), resource("n/empty", "")] });
  assertEquals(owners(union), ["n/broken a", "n/empty b", "n/y b"]);
  assertStrictEquals(union.collections.get("ServiceEntry")!.get("n/broken"), broken);
});

Deno.test("union: limits the findings and counts the omitted ones", () => {
  const names = Array.from({ length: 60 }, (_, i) => `n/name-${i}`);
  const hosts = Array.from({ length: 70 }, (_, i) => i);
  const ofHosts = (part: string) =>
    hosts.map((i) => entry(`n/${part}-${i}`, { hosts: [`host-${i}`] }));
  const union = createUnion({
    a: [...names.map((name) => entry(name)), ...ofHosts("a")],
    b: [...names.map((name) => entry(name, at("10.0.0.1"))), ...ofHosts("b")],
  });
  const found = union.findings();
  assertEquals(found.length, 102);
  assertEquals(found.filter(({ subject }) => subject === undefined).map(formatFinding), [
    "warning: 10 more names come from several sources [receive/contested-name]",
    "error: 20 more entries are not served due to host conflicts [receive/contested-host]",
  ]);
});
