import { assertEquals } from "@std/assert";
import { changedGroups } from "../../../lib/app/admin/change_text.ts";
import { changesBetween } from "../../../lib/app/admin/events.ts";
import { snapshotOf } from "../../../lib/app/cli/config_snapshot.ts";
import { readConfig } from "../../../lib/app/cli/read_config.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { folder } from "../cli/command.ts";

const orders = (more = "") =>
  `services: [{ name: orders, ports: [80/HTTP], endpoints: [192.0.2.1], ${more} }]\n`;

/** A receiver has only the objects, and no record of a service. */
async function textOf(before: string, after: string, hasRecords = true) {
  await using dir = await folder({ "a.yaml": before, "b.yaml": after });
  const [old, now] = ["a", "b"].map((name) => snapshotOf(readConfig(`${dir.path}/${name}.yaml`)))
    .map((one) => hasRecords ? one : { ...one, services: Collection.empty(one.services.anyType) });
  return changedGroups(changesBetween(old, now))
    .map(({ verb, names, count }) => `${verb} ${count}: ${names.join(", ")}`);
}

Deno.test("change_text: the objects of a service are one change", async () => {
  const moving = orders("toCluster: 20, timeout: 1s");
  for (const hasRecords of [true, false]) {
    for (const [before, after] of [
      [orders(), moving],
      [moving, orders()],
      [orders(), orders("timeout: 1s")],
    ]) {
      assertEquals(await textOf(before, after, hasRecords), ["changed 1: default/orders"]);
    }
    assertEquals(await textOf(moving, "services: []\n", hasRecords), ["removed 1: default/orders"]);
  }
});

Deno.test("change_text: other objects keep their kind", async () => {
  const rule = "{ apiVersion: networking.istio.io/v1, kind: DestinationRule, " +
    "metadata: { name: orders }, spec: { host: a.example } }";
  assertEquals(await textOf("services: []\n", `${orders()}---\n${rule}\n`), [
    "added 2: default/orders, DestinationRule default/orders",
  ]);
});
