import { assertEquals } from "@std/assert";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import { keyOf } from "../../../../lib/base/model/blocks.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { withoutLosersRules } from "../../../../lib/kubernetes/sink/judge/lost_hosts.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { desiredOf, entry, indexOf, planOf, stored } from "../objects.ts";

function rule(name) {
  return convertManifest(
    {
      apiVersion: "networking.istio.io/v1",
      kind: "DestinationRule",
      metadata: { name, namespace: "shop" },
      spec: { host: `${name}.example.org` },
    },
    { namespace: "default", domain: "svc.cluster.local" },
  ).resource;
}

function writtenBeside(rival) {
  const rules = Collection.of(MCP_RESOURCE_TYPE_URL, [rule("foreign"), rule("pos")]);
  const desired = desiredOf([entry("shop/pos")]).set("DestinationRule", rules);
  const live = [stored(rival, "other"), stored(entry("shop/foreign"), "other")];
  const plan = planOf([], live, { desired });
  const input = { objects: indexOf(live), owner: "edge", clusterDomain: "svc.cluster.local" };
  return withoutLosersRules(plan, input).writes.map(keyOf);
}

Deno.test("lost hosts: an edge writes no rule for the host of an entry that has taken its name", () => {
  assertEquals(writtenBeside(entry("shop/pos", { exportTo: ["."] })), [
    "DestinationRule shop/foreign",
  ]);
  assertEquals(writtenBeside(entry("shop/pos", { hosts: ["till.example.org"] })), [
    "DestinationRule shop/foreign",
    "DestinationRule shop/pos",
  ]);
});

Deno.test("lost hosts: an edge with an identical entry keeps its rights to rules", () => {
  assertEquals(writtenBeside(entry("shop/pos")), [
    "DestinationRule shop/foreign",
    "DestinationRule shop/pos",
  ]);
});
