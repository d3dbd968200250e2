/** Tests that the cost of an update depends on the size of the change, not of the union. */
import { assert, assertEquals } from "@std/assert";
import { formatFinding } from "../../../lib/base/model/finding.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { decoded, entries, entry } from "./entries.ts";
import { at, served, shared } from "./unions.ts";
import { fullTest } from "../../scale.ts";

const CHANGES = 3;

/** Wraps a resource to count the reads of its bytes. */
function counted(one: Resource, count: () => void): Resource {
  const { name, version, bytes } = one;
  return {
    name,
    version,
    get bytes() {
      count();
      return bytes;
    },
  };
}

fullTest(
  "union: a change among 20,000 entries of one host reads only its merge group",
  () => {
    let reads = 0;
    const count = () => void reads++;
    const one = (index: number, address: string) =>
      counted(entry(`b/e-${index}`, { hosts: ["h"], ...at(address) }), count);
    const many = Collection.of(
      MCP_RESOURCE_TYPE_URL,
      Array.from({ length: 20_000 }, (_, index) => one(index, "10.0.0.1")),
    );
    for (const merge of ["refuse", "endpoints"] as const) {
      const union = new Union({ merge });
      union.allow("b", ["a", "b"]);
      union.set("a", entries(entry("a/first", { hosts: ["h"] })));
      union.set("b", new Map([["ServiceEntry", many]]));
      reads = 0;
      let next = many;
      for (let index = 0; index < CHANGES; index++) {
        next = next.patch([one(index, `10.0.1.${index}`)], []);
        union.set("b", new Map([["ServiceEntry", next]]));
      }
      assert(reads < CHANGES * 25_000, `${merge}: ${reads} reads, mostly of lengths`);
      assertEquals(union.collections.get("ServiceEntry")!.size, 1);
    }
  },
);

fullTest("union: a change in one of two sources of 5,000 entries reads few of them", () => {
  let reads = 0;
  const count = () => void reads++;
  // Every tenth host conflicts.
  const many = (part: string) =>
    Collection.of(
      MCP_RESOURCE_TYPE_URL,
      Array.from({ length: 5000 }, (_, i) => {
        const host = i % 10 === 0 ? `shared-${i}` : `${part}-${i}`;
        return counted(entry(`${part}/e-${i}`, { hosts: [host], ...at("10.0.0.1") }), count);
      }),
    );
  const [a, b] = [many("a"), many("b")];
  const union = new Union({ merge: "endpoints" });
  union.set("a", new Map([["ServiceEntry", a]]));
  union.set("b", new Map([["ServiceEntry", b]]));
  assertEquals(union.collections.get("ServiceEntry")!.size, 9500);
  assert(reads >= 10_000, "each entry was decoded once");
  const patch = (resources: readonly Resource[]) => {
    const next = b.patch(resources, []);
    reads = 0;
    union.set("b", new Map([["ServiceEntry", next]]));
    return reads;
  };
  const alone = patch([counted(entry("b/e-1", { hosts: ["b-1"], ...at("10.0.0.2") }), count)]);
  assert(alone < 1500, `${alone} reads; expected one entry and the lengths in its leaf`);
  const shared = patch([
    counted(entry("b/e-10", { hosts: ["shared-10"], ...at("10.0.0.2") }), count),
  ]);
  assert(shared < 3000, `${shared} reads`);
  const merged = decoded(union.collections.get("ServiceEntry")!.get("a/e-10"));
  assertEquals(merged.endpoints.map(({ address }) => address), ["10.0.0.1", "10.0.0.2"]);
});

Deno.test("union: a change in one of many sources does not consult the others", () => {
  const union = new Union({ merge: "refuse" });
  const partOf = (name: string, address: string) =>
    Collection.of(MCP_RESOURCE_TYPE_URL, [entry(`${name}/e`, { hosts: [name], ...at(address) })]);
  const parts = ["a", "b", "c"].map((name) => [name, partOf(name, "10.0.0.1")] as const);
  for (const [name, part] of parts) union.set(name, new Map([["ServiceEntry", part]]));
  assertEquals(union.owner("ServiceEntry", "a/e"), "a");
  parts[0]![1].get = () => {
    throw new Error("source a was consulted");
  };
  union.set("c", new Map([["ServiceEntry", partOf("c", "10.0.0.2")]]));
  assertEquals(union.owner("ServiceEntry", "c/e"), "c");
});

Deno.test("endpoint merge: limits the number and size of merged entries", () => {
  const others = (count: number, address: string) =>
    Array.from({ length: count }, (_, i) => shared(`n/y-${`${i}`.padStart(4, "0")}`, [address]));
  const few = { entries: 3, bytes: 10_000 };
  const union = new Union({ merge: "endpoints", bounds: few });
  union.set("a", entries(shared("n/x", ["10.0.0.1"])));
  union.set("b", entries(...others(5, "10.0.0.2")));
  union.set("c", entries(shared("n/a", ["10.0.0.3"])));
  assertEquals(served(union), ["n/x a: 10.0.0.1@a 10.0.0.2@b"], "b's entries come before c's");
  const [found, ...more] = union.findings();
  assertEquals(more.length, 2);
  assertEquals(
    formatFinding(found!),
    'error: n/y-0003: n/y-0003 from source "b" is not served: its host "h" belongs to n/x from ' +
      'source "a", and that entry has reached the merge limit (3 entries, 10 KiB); put the ' +
      "endpoints in fewer entries, or change the host of some entries [receive/contested-host]",
  );
  union.set("b", entries(...others(2, "10.0.0.2")));
  assertEquals(served(union), ["n/x a: 10.0.0.1@a 10.0.0.2@b 10.0.0.3@c"]);
  assertEquals(union.findings(), []);
  const large = shared(
    "n/y-0000",
    Array.from({ length: 800 }, (_, i) => `10.1.${i >> 8}.${i & 255}`),
  );
  union.set("b", entries(large));
  assertEquals(served(union), ["n/x a: 10.0.0.1@a 10.0.0.3@c"], "a later small entry still fits");
  assertEquals(union.findings().map(({ subject }) => subject), ["n/y-0000"]);
});
