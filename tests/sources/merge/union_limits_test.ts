/** Tests how namespace limits affect host conflicts and endpoint merging. */
import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { Union } from "../../../lib/sources/merge/union.ts";
import { entries, entry } from "./entries.ts";
import { at, createUnion, formattedFindings, owners, served, shared } from "./unions.ts";

Deno.test("union: a limited source loses a host to a later entry outside its namespaces", () => {
  const union = createUnion({ edge: [entry("b/x", { hosts: ["h"] })] });
  union.allow("edge", ["b", "b-*"]);
  union.set("hub", entries(entry("shop/y", { hosts: ["h"] })));
  assertEquals(owners(union), ["shop/y hub"]);
  assertEquals(formattedFindings(union), [
    'error: b/x: b/x from source "edge" is not served: its host "h" belongs to shop/y from ' +
    'source "hub", and source "edge" may not write to namespace shop; change the host, or allow ' +
    "the source to write to that namespace (`pinnace grant`, or receive.from: namespaces) [receive/contested-host]",
  ]);
  union.set("edge", entries(entry("b/x", { hosts: ["h"] }), entry("b/z")));
  union.set("edge", entries(entry("b-1/x", { hosts: ["h"] })));
  assertEquals(owners(union), ["shop/y hub"]);
  union.set("hub", entries(entry("b-2/y", { hosts: ["h"] })));
  assertEquals(owners(union), ["b-2/y hub"], "a site owns the host, wherever its entry moves");
  union.set("hub", entries());
  assertEquals(owners(union), ["b-1/x edge"], "a released host goes to the other claimant");
  union.set("hub", entries(entry("b-2/y", { hosts: ["h"], ...at("10.0.0.1") })));
  assertEquals(
    owners(union),
    ["b-1/x edge"],
    "within its namespaces, a limited source keeps the host",
  );
});

Deno.test("union: the first claim wins between sources limited to disjoint namespaces", () => {
  const union = createUnion({ b: [entry("b/x", { hosts: ["h"] })] });
  union.allow("b", ["b"]);
  union.allow("a", ["a"]);
  union.set("a", entries(entry("a/x", { hosts: ["h"] })));
  assertEquals(owners(union), ["b/x b"]);
  union.allow("a", ["a", "b"]);
  assertEquals(owners(union), ["a/x a"], "a source that may write to both namespaces wins");
});

Deno.test("union: a limited source that stops blocking outside entries wins the host", () => {
  const union = createUnion({
    "": [entry("n/own", { hosts: ["taken"] })],
    m: [entry("m/x", { hosts: ["h", "j"] })],
    u: [entry("u/x", { hosts: ["h", "k"] })],
  });
  for (const part of ["m", "u"]) union.allow(part, ["m", "u"]);
  // These two entries are not served.
  union.set("e", entries(entry("e/x", { hosts: ["k", "taken"] })));
  union.set("f", entries(entry("f/x", { hosts: ["j", "taken"] })));
  assertEquals(owners(union), ["m/x m", "n/own "]);
  union.set("e", undefined);
  assertEquals(owners(union), ["n/own ", "u/x u"]);
});

Deno.test("union: an entry that changes as it starts to block an outside entry ranks last", () => {
  const union = createUnion({
    "": [entry("n/own", { hosts: ["taken"] })],
    p: [entry("p/x", { hosts: ["h"] }), entry("e/x", { hosts: ["other"] })],
    d: [entry("p/y", { hosts: ["h"] })],
    e: [entry("e/x", { hosts: ["h", "taken"] })],
  });
  union.allow("p", ["p"]);
  assertEquals(owners(union), ["e/x p", "n/own ", "p/x p"]);
  union.set("p", entries(entry("p/x", { hosts: ["h"], ...at("10.0.0.1") })));
  assertEquals(owners(union), ["n/own ", "p/y d"]);
});

Deno.test("union: limits can be set at any time and outlast the removal of a source", () => {
  const union = new Union({ merge: "refuse" });
  union.allow("edge", ["b"]);
  union.set("edge", entries(entry("b/x", { hosts: ["h"] })));
  union.set("hub", entries(entry("shop/y", { hosts: ["h"] })));
  assertEquals(owners(union), ["shop/y hub"]);
  union.set("hub", undefined);
  union.set("edge", undefined);
  union.set("edge", entries(entry("b/x", { hosts: ["h"] })));
  union.set("hub", entries(entry("shop/y", { hosts: ["h"] })));
  assertEquals(owners(union), ["shop/y hub"]);
  union.allow("edge", []);
  assertEquals(owners(union), ["shop/y hub"], "the current owner keeps the host");
  union.set("hub", undefined);
  union.set("hub", entries(entry("shop/y", { hosts: ["h"] })));
  assertEquals(owners(union), ["b/x edge"]);
  union.allow("edge", ["b"]);
  assertEquals(owners(union), ["shop/y hub"]);
  const { collections } = union;
  union.allow("edge", ["b"]);
  union.allow("nobody", ["b"]);
  assertStrictEquals(union.collections, collections);
});

Deno.test("union: cannot restrict the local configuration", () => {
  const union = new Union({ merge: "refuse" });
  assertThrows(() => union.allow("", ["b"]), TypeError, "the local configuration");
  union.allow("", []);
});

Deno.test("endpoint merge: a limited source cannot add endpoints outside its namespaces", () => {
  const local = shared("shop/orders", ["10.0.0.1"]);
  const union = createUnion({ "": [local] }, "endpoints");
  union.allow("edge", ["b"]);
  union.set("edge", entries(shared("b/x", ["10.6.6.6"])));
  assertEquals(served(union), ["shop/orders : 10.0.0.1"]);
  assertEquals(union.findings().map(({ message }) => message), [
    'b/x from source "edge" is not served: its host "h" belongs to shop/orders from the local ' +
    'configuration, and source "edge" may not write to namespace shop',
  ]);
  union.allow("edge", ["b", "sh*"]);
  assertEquals(served(union), ["shop/orders : 10.0.0.1@local 10.6.6.6@edge"]);
  assertEquals(union.findings(), []);
  union.allow("edge", ["b"]);
  assertEquals(served(union), ["shop/orders : 10.0.0.1"]);
});
