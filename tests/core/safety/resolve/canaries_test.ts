/** While a change is blocked, a canary gets no more traffic than either configuration gives it. */
import { assertEquals } from "@std/assert";
import { type BlockCause, keyOf } from "../../../../lib/base/model/blocks.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { resolveSet } from "../../../../lib/core/safety/resolve/resolve_set.ts";
import { Collection, type Collections } from "../../../../lib/core/snapshot/collection.ts";
import { objectsOf, type Release, trafficOf } from "../stages/releases.ts";

const ROUTE = keyOf({ kind: "VirtualService", name: "shop/orders" });
const ENTRY = keyOf({ kind: "ServiceEntry", name: "shop/orders" });
const CANARY = keyOf({ kind: "WorkloadEntry", name: "shop/vm-2" });

const PLAIN: Release = { endpoints: { 1: "v1" } };
const SPLIT: Release = { endpoints: { 1: "v1", 2: "v2" }, split: { v1: 90, v2: 10 } };

function collectionsOf(release: Release): Collections {
  const byKind = Map.groupBy(objectsOf(release), ({ kind }) => kind);
  return new Map(Array.from(byKind, ([kind, objects]) => {
    const resources = objects.map(({ resource }) => resource);
    return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, resources)];
  }));
}

/** Returns each address's percentage of the requests while one object's change is blocked. */
function trafficWhileBlocked(
  from: Release,
  to: Release,
  blocked: string,
  code: BlockCause["code"] = "rejected",
): Record<string, number> {
  const cause = { code, reason: "a reason", remedy: "a remedy" };
  const { served } = resolveSet(collectionsOf(from), collectionsOf(to), new Set([blocked]), cause);
  const objects = [...served].flatMap(([kind, collection]) =>
    Array.from(collection, (resource) => ({ kind, resource }))
  );
  return trafficOf(objects);
}

for (const hasWorkloads of [false, true]) {
  const form = hasWorkloads ? "WorkloadEntries" : "inline endpoints";
  const plain = { ...PLAIN, hasWorkloads };
  const split = { ...SPLIT, hasWorkloads };

  Deno.test(`canaries, ${form}: only the main version grows while a first split is blocked`, () => {
    const grown = { ...split, endpoints: { ...split.endpoints, 3: "v1" } };
    assertEquals(trafficWhileBlocked(plain, grown, ROUTE), { "10.0.0.1": 50, "10.0.0.3": 50 });
  });

  Deno.test(`canaries, ${form}: none waits for a split that has lost a conflict`, () => {
    const traffic = trafficWhileBlocked(plain, split, ROUTE, "conflict");
    assertEquals(traffic, { "10.0.0.1": 50, "10.0.0.2": 50 });
  });

  Deno.test(`canaries, ${form}: a version that has traffic already may grow`, () => {
    const mixed = { ...split, split: undefined };
    const grown = { ...split, endpoints: { ...split.endpoints, 3: "v1", 4: "v2" } };
    assertEquals(Object.values(trafficWhileBlocked(mixed, grown, ROUTE)), [25, 25, 25, 25]);
  });
}

Deno.test("canaries: a split stays while the removal of its canary is blocked", () => {
  const [from, to] = [SPLIT, PLAIN].map((release) => ({ ...release, hasWorkloads: true }));
  assertEquals(trafficWhileBlocked(from!, to!, CANARY), { "10.0.0.1": 90, "10.0.0.2": 10 });
});

Deno.test("canaries: a split goes with a canary that its blocked entry can drop", () => {
  assertEquals(trafficWhileBlocked(SPLIT, PLAIN, ENTRY), { "10.0.0.1": 100 });
});
