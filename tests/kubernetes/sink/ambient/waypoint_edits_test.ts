/** No write leaves a host with TLS with endpoints, but without the waypoint that encrypts. */
import { assertEquals, assertMatch } from "@std/assert";
import { PROBE_LIFETIME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import type { IstioObject } from "../../../comparison/streams.ts";
import {
  addressesIn,
  blocksOf,
  ENTRY,
  entry,
  HOST,
  rule,
  served,
  TLS,
} from "../../../comparison/tls_service.ts";
import { fullTest } from "../../../scale.ts";
import { ENTRIES, start } from "../../replica/receiver/ambient_mesh.ts";

type Rig = Awaited<ReturnType<typeof start>>;

const ADDRESS = "10.1.0.1";
const USE = "istio.io/use-waypoint";
const USE_NAMESPACE = "istio.io/use-waypoint-namespace";
const WAITING = { [ENTRY]: "deferred" };

function pay(name = "shop/pay", labels = {}, address = ADDRESS): IstioObject[] {
  return [{ ...entry(address), name, labels }, { ...rule(TLS), name }];
}

function ruleIn(namespace: string, more = {}): IstioObject {
  return { ...rule(TLS, "pay", HOST, more), name: `${namespace}/pay` };
}

/** Only `shop` has a default waypoint. */
async function startWithWaypoints(mode: "separate" | "merge"): Promise<Rig> {
  const rig = await start(mode);
  await rig.istiod.addWaypoint();
  await rig.istiod.addWaypoint("shop/second", []);
  await rig.istiod.addWaypoint("bank/own", []);
  return rig;
}

/** Collects the entries that have endpoints and no waypoint after any write. */
function observeLeaks({ world, istiod, entries }: Rig): Set<string> {
  const leaks = new Set<string>();
  world.receiver.onWrite = async (objects) => {
    const workloads = objects.filter(({ kind }) => kind === "WorkloadEntry");
    for (const { metadata, spec } of await entries()) {
      const name = `${metadata.namespace}/${metadata.name}`;
      const addresses = addressesIn([{ kind: "ServiceEntry", name, spec }, ...workloads]);
      if (addresses.length > 0 && !istiod.waypointOf(metadata).exists) leaks.add(name);
    }
  };
  return leaks;
}

const LOSSES: Record<string, [IstioObject[], IstioObject[]]> = {
  "a move": [pay(), pay("bank/pay")],
  "a mistyped label": [pay(), pay("shop/pay", { [USE]: "wayponit" })],
  "a rename with a mistyped label": [pay(), pay("shop/new", { [USE]: "wayponit" })],
  "a mistyped namespace of the waypoint": [
    pay("shop/pay", { [USE]: "second" }),
    pay("shop/pay", { [USE]: "second", [USE_NAMESPACE]: "shpo" }),
  ],
  "a removed label": [pay("bank/pay", { [USE]: "own" }), pay("bank/pay")],
};

const CHANGES: Record<string, [IstioObject[], IstioObject[]]> = {
  "a move": [pay("bank/pay", { [USE]: "own" }), pay()],
  "a new label": [pay(), pay("shop/pay", { [USE]: "second" })],
  "a removed label": [pay("shop/pay", { [USE]: "second" }), pay()],
  "a removed label that named the default": [pay("shop/pay", { [USE]: "waypoint" }), pay()],
};

for (const mode of ["separate", "merge"] as const) {
  const title = `waypoint edits, ${mode}`;

  for (const [name, [before, after]] of Object.entries(LOSSES)) {
    const test = name === "a move" ? Deno.test : fullTest;
    test(`${title}: ${name} waits, although istiod reports late`, async () => {
      await using rig = await startWithWaypoints(mode);
      const { world, istiod } = rig;
      const leaks = observeLeaks(rig);
      const site = await world.connect("a", before);
      assertEquals(await served(world), [ADDRESS]);
      const waiting = { [`ServiceEntry ${after[0]!.name}`]: "deferred" };
      istiod.isAmbient = false;
      await world.publish(site, after);
      assertEquals([await served(world), blocksOf(site)], [[], waiting]);
      await istiod.lead();
      assertEquals([await served(world), blocksOf(site)], [[], waiting]);
      await world.publish(site, before);
      assertEquals([await served(world), blocksOf(site), [...leaks]], [[ADDRESS], {}, []]);
    });
  }

  for (const [name, [before, after]] of Object.entries(CHANGES)) {
    fullTest(`${title}: ${name} is served through the new waypoint`, async () => {
      await using rig = await startWithWaypoints(mode);
      const site = await rig.world.connect("a", before);
      await served(rig.world);
      await rig.world.publish(site, after);
      assertEquals([await served(rig.world), blocksOf(site)], [[ADDRESS], {}]);
      assertEquals((await rig.entries())[0].metadata.labels[USE], after[0]!.labels![USE]);
    });
  }

  fullTest(`${title}: an edit while the receiver was down waits too`, async () => {
    await using rig = await startWithWaypoints(mode);
    const { world } = rig;
    const leaks = observeLeaks(rig);
    const site = await world.connect("a", pay());
    await served(world);
    await world.receiver.process.stop();
    site.leave();
    await world.receiver.start();
    await world.connect("a", pay("bank/pay"));
    assertEquals([await served(world), [...leaks]], [[], []]);
  });

  fullTest(`${title}: edits that keep the waypoint, or are denied, cost no endpoint`, async () => {
    await using rig = await startWithWaypoints(mode);
    const { world } = rig;
    const site = await world.connect("a", pay());
    await served(world);
    const counts = new Set<number>();
    world.receiver.onWrite = (objects) => counts.add(addressesIn(objects).length);
    world.receiver.deniedText = "bank";
    for (const file of [pay("shop/pay", { [USE]: "waypoint" }), pay("bank/pay")]) {
      await world.publish(site, file);
      assertEquals(await served(world), [ADDRESS]);
    }
    assertEquals([...counts], [1]);
  });

  fullTest(`${title}: a label that someone has added by hand stays, and is no edit`, async () => {
    await using rig = await startWithWaypoints(mode);
    const { world, istiod } = rig;
    const site = await world.connect("a", pay());
    await served(world);
    await world.cluster.send({
      method: "PATCH",
      path: `${ENTRIES}/pay`,
      headers: { "content-type": "application/merge-patch+json" },
      json: JSON.stringify({ metadata: { labels: { [USE]: "second" } } }),
    });
    await istiod.lead();
    await world.publish(site, pay("shop/pay", { team: "a" }));
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
    assertEquals((await rig.entries())[0].metadata.labels[USE], "second");
  });

  fullTest(`${title}: an edit that hides the rule from the waypoint waits`, async () => {
    await using rig = await start(mode);
    const { world, istiod } = rig;
    await istiod.addWaypoint("egress/waypoint");
    const site = await world.connect("a", pay());
    const hidden = [entry(ADDRESS), ruleIn("shop", { exportTo: ["."] })];
    for (const file of [hidden, [entry(ADDRESS), ruleIn("web")]]) {
      assertEquals(await served(world), [ADDRESS]);
      await world.publish(site, file);
      assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
      assertMatch(site.blocks.get(ENTRY)!.remedy!, /^add egress to|^put the rule in shop too$/);
      await world.publish(site, pay());
    }
  });

  const RULES = {
    "the root namespace": ruleIn("istio-system"),
    "the root namespace, for a wildcard": ruleIn("istio-system", { host: "*.pay.test" }),
    "the waypoint's namespace": ruleIn("egress", { exportTo: ["."] }),
  };
  for (const [name, elsewhere] of Object.entries(RULES)) {
    fullTest(`${title}: a rule in ${name} makes a new or served entry wait`, async () => {
      for (const before of [[], [entry(ADDRESS)]]) {
        await using rig = await start(mode);
        const { world, istiod } = rig;
        const site = await world.connect("a", before);
        await world.publish(site, [entry(ADDRESS), elsewhere]);
        assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
        await istiod.addWaypoint("egress/waypoint");
        assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
      }
    });
  }

  fullTest(`${title}: a gateway's rule needs no waypoint`, async () => {
    const http = [{ route: [{ destination: { host: HOST } }] }];
    const spec = { hosts: [HOST], gateways: ["istio-system/egress"], http };
    const files: IstioObject[][] = [
      [ruleIn("istio-system", { workloadSelector: { matchLabels: { istio: "egress" } } })],
      [ruleIn("istio-system", { exportTo: ["."] }), {
        kind: "VirtualService",
        name: "shop/a",
        spec,
      }],
    ];
    for (const file of files) {
      await using rig = await start(mode);
      const site = await rig.world.connect("a", [entry(ADDRESS), ...file]);
      assertEquals([await served(rig.world), blocksOf(site)], [[ADDRESS], {}]);
    }
  });

  fullTest(`${title}: a new process keeps what is served under a root rule`, async () => {
    await using rig = await start(mode, false);
    const { world, istiod } = rig;
    const file = [entry(ADDRESS), ruleIn("istio-system")];
    const site = await world.connect("a", file);
    await world.time.sleep(PROBE_LIFETIME + 10_000);
    await world.receiver.process.stop();
    site.leave();
    await istiod.lead();
    await world.receiver.start();
    const bank = [entry("10.2.0.1", "bank", ["bank.test"]), rule(TLS, "bank", "bank.test")];
    await world.connect("a", [...file, ...bank]);
    assertEquals([await served(world), await served(world, "bank.test")], [[ADDRESS], []]);
  });
}

for (const name of ["shop/pay", "shop/other", "bank/pay"]) {
  fullTest(`waypoint edits: a member's entry ${name} counts once its owner leaves`, async () => {
    await using rig = await startWithWaypoints("merge");
    const { world } = rig;
    const leaks = observeLeaks(rig);
    const owner = await world.connect("a", pay());
    await served(world);
    const member = await world.connect("b", pay(name, { [USE]: "wayponit" }, "10.1.0.2"));
    assertEquals(await served(world), [ADDRESS, "10.1.0.2"]);
    await world.publish(owner, []);
    await served(world);
    assertEquals([await served(world), [...leaks]], [[], []]);
    await world.publish(member, pay("shop/pay", {}, "10.1.0.2"));
    assertEquals([await served(world), blocksOf(member)], [["10.1.0.2"], {}]);
  });
}

fullTest("waypoint edits: a shared host waits at all sites, and returns at all", async () => {
  await using rig = await startWithWaypoints("merge");
  const { world } = rig;
  const leaks = observeLeaks(rig);
  const addresses = [ADDRESS, "10.1.0.2"];
  const owner = await world.connect("a", pay());
  await served(world);
  const member = await world.connect("b", pay("shop/pay", {}, addresses[1]));
  await world.publish(owner, pay("shop/pay", { [USE]: "wayponit" }));
  assertEquals(await served(world), []);
  await world.publish(owner, pay("shop/pay", { [USE]: "second" }));
  assertEquals(await served(world), addresses);
  await world.publish(owner, pay("bank/pay"));
  await served(world);
  await world.publish(member, pay("bank/pay", {}, addresses[1]));
  assertEquals(await served(world), []);
  await rig.istiod.addWaypoint("bank/waypoint", ["bank"]);
  assertEquals([await served(world), blocksOf(owner), blocksOf(member)], [addresses, {}, {}]);
  assertEquals([...leaks], []);
});
