import { assertEquals } from "@std/assert";
import { allocateAddress, AUTO_RANGE } from "../../../../lib/base/model/auto_address.ts";
import { entry, handMade, names, planOf, stored } from "../objects.ts";

function db(name: string, address?: string, ...more: string[]) {
  const host = `${name}.shop.svc.cluster.local`;
  const addresses = [address ?? allocateAddress(AUTO_RANGE, "shop", host), ...more];
  const ports = [{ number: 5432, name: "tcp", protocol: "TCP" }];
  return entry(`shop/${name}`, { hosts: [host], addresses, ports });
}

const [OURS, THEIRS] = [db("db-18261"), db("db-6463")];

Deno.test("address collisions: an entry waits for that of any owner, but a written address only warns", () => {
  for (const live of [stored(THEIRS, "other"), handMade(THEIRS)]) {
    const { writes, problems } = planOf([OURS], [live]);
    assertEquals([writes, problems.map(({ rule }) => rule)], [[], ["pinnace/address-collision"]]);
  }
  const { writes, problems } = planOf(
    [db("a", "192.0.2.9")],
    [stored(db("b", "192.0.2.9"), "other")],
  );
  assertEquals([names(writes), problems[0]!.rule], [["shop/a"], "kubernetes/address-conflict"]);
});

Deno.test("address collisions: a service's range waits for another owner's, unless both are served", () => {
  const theirs = stored(db("b", undefined, "10.1.0.0/24"), "other");
  const rulesOf = (ours, ...live) => planOf([ours], live).problems.map(({ rule }) => rule);
  for (const address of ["10.1.0.0/24", "10.1.0.0/16", "10.1.0.9"]) {
    const ours = db("a", undefined, address);
    assertEquals(rulesOf(ours, theirs), ["pinnace/address-collision"]);
    assertEquals(planOf([ours], [theirs, stored(ours, "edge")]).refused, []);
    assertEquals(planOf([db("a", address)], [theirs]).refused, [], "it may be a manifest");
  }
  assertEquals(rulesOf(db("a", undefined, "10.1.1.0/24"), theirs), []);
  const replaced = stored(db("b", undefined, "10.1.0.0/24"), "edge");
  assertEquals(planOf([db("a", undefined, "10.1.0.0/24")], [replaced]).refused, []);
});

Deno.test("address collisions: of two entries that were created at once, the later goes", () => {
  const at = (second: number) => ({
    generation: 1,
    creationTimestamp: `2026-01-01T00:00:0${second}Z`,
  });
  const displaced = (second: number) =>
    names(
      planOf([OURS], [stored(OURS, "edge", at(second)), stored(THEIRS, "other", at(2))]).displaced,
    );
  assertEquals([displaced(1), displaced(3)], [[], ["shop/db-18261"]]);
});
