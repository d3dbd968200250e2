/** The meaning of an unanswered probe depends on what the account can learn about istiod. */
import { assertEquals, assertMatch } from "@std/assert";
import { PROBE_LIFETIME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import {
  addressesIn,
  blocksOf,
  ENTRY,
  entry,
  rule,
  served,
  TLS,
} from "../../../comparison/tls_service.ts";
import { start } from "../../replica/receiver/ambient_mesh.ts";

const ADDRESS = "10.1.0.1";
const PAY = [entry(ADDRESS), rule(TLS)];
const WAITING = { [ENTRY]: "deferred" };

/** No istiod leads yet, and the account may not look for its Lease. */
async function startNarrow() {
  const rig = await start("separate", false);
  rig.istiod.showsLease = false;
  const seen = new Set<string>();
  rig.world.receiver.onWrite = (objects) => addressesIn(objects).forEach((one) => seen.add(one));
  return { ...rig, seen };
}

Deno.test("probe: the Lease counts in any namespace, and the remedy names it", async () => {
  await using rig = await start("separate", false);
  const { world } = rig;
  await world.cluster.send({
    method: "POST",
    path: "/apis/coordination.k8s.io/v1/namespaces/mesh/leases",
    json: JSON.stringify({ metadata: { name: "istio-status-leader" }, spec: {} }),
  });
  const site = await world.connect("a", PAY);
  assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
  assertMatch(site.blocks.get(ENTRY)!.remedy!, /the Lease mesh\/istio-status-leader$/);
});

Deno.test("probe: a narrow account waits out an election, although an address comes first", async () => {
  await using rig = await startNarrow();
  const { world, istiod, seen } = rig;
  const site = await world.connect("a", []);
  site.publish(PAY);
  await world.time.sleep(30_000);
  assertMatch(site.blocks.get(ENTRY)!.reason, /no istiod has answered/);
  await istiod.allocate();
  await world.time.sleep(20_000);
  await istiod.lead();
  assertEquals([await served(world), blocksOf(site), [...seen]], [[], WAITING, []]);
});

Deno.test("probe: a narrow account waits for an istiod that allocates, but does not lead", async () => {
  await using rig = await startNarrow();
  const { world, istiod, seen } = rig;
  await istiod.allocate();
  const site = await world.connect("a", []);
  site.publish(PAY);
  await world.time.sleep(60_000);
  assertMatch(site.blocks.get(ENTRY)!.remedy!, /the chart's `readIstioLease` does$/);
  await istiod.lead();
  assertEquals([await served(world), blocksOf(site), [...seen]], [[], WAITING, []]);
});

Deno.test("probe: a narrow account serves after an election's time, with only sidecars", async () => {
  await using rig = await startNarrow();
  const { world, istiod, seen } = rig;
  await istiod.allocate();
  (await world.connect("a", [])).publish(PAY);
  await world.time.sleep(80_000);
  assertEquals([...seen], [ADDRESS]);
  await world.time.sleep(2 * PROBE_LIFETIME);
  assertEquals((await rig.entries()).map(({ metadata }) => metadata.name), ["pay"]);
});

Deno.test("probe: without any sign of istiod, a service is served but stays in doubt", async () => {
  await using rig = await startNarrow();
  const { world, istiod, seen } = rig;
  const site = await world.connect("a", []);
  site.publish(PAY);
  await world.time.sleep(80_000);
  assertEquals([[...seen], blocksOf(site)], [[ADDRESS], {}]);
  await world.time.sleep(3 * PROBE_LIFETIME);
  await istiod.lead();
  assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
});
