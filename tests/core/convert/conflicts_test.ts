import { assertEquals } from "@std/assert";
import { ConflictFinder } from "../../../lib/core/convert/conflict_finder.ts";
import { type Claims, conflicts } from "../../../lib/core/convert/conflicts.ts";
import { service } from "./service.ts";
import fc from "../../fast_check.ts";
import { fullTest, runs } from "../../scale.ts";
import { assertLinearCost } from "../../cpu_time.ts";

function rulesAndServices(...services: Parameters<typeof conflicts>[0]) {
  return conflicts(services).map(({ rule, what, claimants }) => [rule, what, ...claimants]);
}

Deno.test("conflicts: finds none between unrelated services", () => {
  assertEquals(rulesAndServices(service({ name: "a" }), service({ name: "b" })), []);
});

Deno.test("conflicts: detects a duplicate name within a namespace", () => {
  const [a, b] = [service({ hosts: ["a.example.com"] }), service({ hosts: ["b.example.com"] })];
  assertEquals(rulesAndServices(a, b), [["pinnace/same-name", "default/orders", 0, 1]]);
  assertEquals(rulesAndServices(a, { ...b, namespace: "shop" }), []);
});

Deno.test("conflicts: detects a duplicate host within a namespace, ignoring case", () => {
  const a = service({ name: "a", hosts: ["x.example.com", "api.example.com"] });
  const b = service({ name: "b", hosts: ["API.example.com"] });
  assertEquals(rulesAndServices(a, b, service({ name: "c" })), [
    ["pinnace/same-host", "api.example.com", 0, 1],
  ]);
  assertEquals(rulesAndServices(a, { ...b, namespace: "shop" }), []);
});

Deno.test("conflicts: detects an alias that matches another alias or host", () => {
  const a = service({ name: "a", aliases: ["pay"] });
  const b = service({ name: "b", namespace: "shop", aliases: ["Pay"] });
  const c = service({ name: "c", hosts: ["pay"] });
  assertEquals(rulesAndServices(a, b), [["pinnace/same-alias", "pay", 0, 1]]);
  assertEquals(rulesAndServices(c, a), [["pinnace/same-alias", "pay", 0, 1]]);
  assertEquals(rulesAndServices(service({ aliases: ["x"], hosts: ["x"] })), []);
});

Deno.test("conflicts: lists each claimant once", () => {
  const services = Array.from({ length: 4 }, () => service({ aliases: ["a", "a"] }));
  const found = rulesAndServices(...services);
  assertEquals(found.map(([rule]) => rule), [
    "pinnace/same-name",
    "pinnace/same-host",
    "pinnace/same-alias",
  ]);
  for (const [, , ...indexes] of found) assertEquals(indexes, [0, 1, 2, 3]);
});

fullTest("conflicts: checks distinct or identical services in linear time", () => {
  const claims = (i: number, alias: string) => ({
    name: `s${i}`,
    namespace: "default",
    hosts: [`s${i}.example.com`],
    ports: [{ name: "http", number: 80, protocol: "HTTP" }],
    aliases: [alias],
  });
  assertLinearCost(100_000, (length) => {
    const unlike = Array.from({ length }, (_, i) => claims(i, `a${i}`));
    const alike = Array.from({ length }, () => claims(0, "a"));
    return () => {
      assertEquals(conflicts(unlike), []);
      assertEquals(conflicts(alike).length, 3);
    };
  });
});

Deno.test("conflicts: a finder that has seen other lists gives the same result", async () => {
  const names = fc.constantFrom("a", "b", "c", "d", "e");
  const hosts = fc.subarray(["x", "X", "y", "z", "v", "w"], { maxLength: 1 });
  const claims = fc.tuple(names, fc.constantFrom("m", "n"), hosts, hosts, fc.nat(3)).map(
    ([name, namespace, hosts, aliases, form]): Claims =>
      form === 0
        ? { kind: "ServiceEntry", name: `${namespace}/${name}`, hosts }
        : service({ name, namespace, hosts, aliases: form === 1 ? aliases : [] }),
  );
  const lists = fc.array(fc.array(fc.nat(7), { maxLength: 5 }), { minLength: 5 });
  const pools = fc.array(claims, { minLength: 8, maxLength: 8 });
  const property = fc.property(pools, lists, (pool, lists) => {
    const finder = new ConflictFinder();
    for (const list of lists.map((picks) => picks.map((pick) => pool[pick]!))) {
      assertEquals(finder.find(list), conflicts(list));
    }
  });
  await fc.assert(property, runs(1000));
});
