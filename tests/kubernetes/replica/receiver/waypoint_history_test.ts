/** In ambient mode, whether an entry waits for a waypoint depends on how it has been served. */
import { assertEquals, assertMatch } from "@std/assert";
import { PROBE_LIFETIME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import type { IstioObject, SiteStream } from "../../../comparison/streams.ts";
import {
  addressesIn,
  blocksOf,
  ENTRY,
  entry,
  HOST,
  LIMIT,
  RULE,
  rule,
  served,
  TLS,
} from "../../../comparison/tls_service.ts";
import type { World } from "../../../comparison/world.ts";
import { fullTest } from "../../../scale.ts";
import { ENTRIES, start } from "./ambient_mesh.ts";

const ADDRESS = "10.1.0.1";
const PLAIN = [entry(ADDRESS)];
const PAY = [entry(ADDRESS), rule(TLS)];
const BANK = [entry("10.2.0.1", "bank", ["bank.test"]), rule(TLS, "bank", "bank.test")];
const WAITING = { [ENTRY]: "deferred" };

function split(trafficPolicy: object | undefined): IstioObject[] {
  const labels = { version: "v1" };
  const route = [{ destination: { host: HOST, subset: "v1" } }];
  return [
    entry("", "pay", [HOST], { endpoints: [{ address: ADDRESS, labels }] }),
    rule(trafficPolicy, "pay", HOST, { subsets: [{ name: "v1", labels }] }),
    { kind: "VirtualService", name: "shop/pay", spec: { hosts: [HOST], http: [{ route }] } },
  ];
}

const BY_NAME = entry("origin.pay.test", "pay", [HOST], { resolution: "DNS" });
const onPort = (number: number, targetPort?: number): IstioObject =>
  entry(ADDRESS, "pay", [HOST], {
    ports: [{ number, name: "http", protocol: "HTTP", targetPort }],
  });

/** The files before and after a service gains TLS. */
const GAINS: Record<string, [IstioObject[], IstioObject[]]> = {
  "a new rule": [PLAIN, PAY],
  "an edited rule": [[...PLAIN, rule(LIMIT)], PAY],
  "a wildcard rule": [PLAIN, [...PLAIN, rule(TLS, "pay", "*.pay.test")]],
  "another target port": [PLAIN, [onPort(80, 443), rule(TLS)]],
  "another port": [PLAIN, [onPort(8080), rule(TLS)]],
  "DNS endpoints": [[BY_NAME], [BY_NAME, rule(TLS)]],
  "a split": [split(undefined), split(TLS)],
};

async function restart(world: World, site: SiteStream, file: IstioObject[]): Promise<SiteStream> {
  await world.receiver.process.stop();
  site.leave();
  await world.receiver.start();
  return await world.connect("a", file);
}

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/istio-system/leases";
const LEADER = "istio-status-leader";

async function addLeaderLease({ cluster }: World): Promise<void> {
  const json = JSON.stringify({ metadata: { name: LEADER }, spec: {} });
  await cluster.send({ method: "POST", path: LEASES, json });
}

/** Records the addresses of the host after each write. */
function observe({ receiver }: World): Set<string> {
  const seen = new Set<string>();
  receiver.onWrite = (objects) => seen.add(addressesIn(objects).join());
  return seen;
}

for (const mode of ["separate", "merge"] as const) {
  const title = `waypoint history, ${mode}`;

  /** Serves `file` for good in a mesh with sidecars, which then gains ambient mode. */
  const established = async (file: IstioObject[]) => {
    const rig = await start(mode, false);
    const site = await rig.world.connect("a", file);
    await rig.world.time.sleep(PROBE_LIFETIME + 10_000);
    await rig.istiod.lead();
    await rig.world.connect("b", BANK);
    assertEquals(await served(rig.world, "bank.test"), []);
    return { ...rig, site };
  };

  Deno.test(`${title}: an istiod that leads late makes a new entry wait`, async () => {
    await using rig = await start(mode, false);
    const { world, istiod } = rig;
    const site = await world.connect("a", PAY);
    assertEquals(await served(world), [ADDRESS]);
    await istiod.lead();
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
    await istiod.addWaypoint();
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
  });

  fullTest(`${title}: silence is no answer while the leader's Lease exists`, async () => {
    await using rig = await start(mode, false);
    const { world, istiod } = rig;
    await addLeaderLease(world);
    const seen = observe(world);
    const site = await world.connect("a", [...PAY, entry("10.3.0.1", "other", ["other.test"])]);
    await world.time.sleep(2 * PROBE_LIFETIME);
    assertEquals([await served(world, "other.test"), blocksOf(site)], [["10.3.0.1"], WAITING]);
    assertMatch(site.blocks.get(ENTRY)!.reason, /no istiod reports waypoints/);
    await istiod.lead();
    assertEquals([await served(world), blocksOf(site), [...seen]], [[], WAITING, [""]]);
    await istiod.addWaypoint();
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
  });

  fullTest(`${title}: deleting the Lease of a former ambient mode ends the wait`, async () => {
    await using rig = await start(mode, false);
    const { world } = rig;
    const site = await world.connect("a", PLAIN);
    await addLeaderLease(world);
    await world.publish(site, [entry("10.1.0.2"), rule(TLS)]);
    assertEquals([await served(world), blocksOf(site)[RULE]], [["10.1.0.2"], "deferred"]);
    await world.cluster.send({ method: "DELETE", path: `${LEASES}/${LEADER}`, json: "{}" });
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.2"], {}]);
  });

  fullTest(`${title}: a late answer spares the entries that are older than the probe`, async () => {
    await using rig = await start(mode, false);
    const { world, istiod } = rig;
    const site = await world.connect("a", PAY);
    await world.time.sleep(PROBE_LIFETIME + 10_000);
    await world.publish(site, [...PAY, ...BANK]);
    assertEquals(await served(world, "bank.test"), ["10.2.0.1"]);
    await restart(world, site, [...PAY, ...BANK]);
    await istiod.lead();
    assertEquals([await served(world), await served(world, "bank.test")], [[ADDRESS], []]);
  });

  fullTest(`${title}: the next process deletes the probe of an earlier one`, async () => {
    await using rig = await start(mode, false);
    const { world } = rig;
    const site = await world.connect("a", PAY);
    await served(world);
    await restart(world, site, PAY);
    await world.time.sleep(PROBE_LIFETIME + 10_000);
    assertEquals((await rig.entries()).map(({ metadata }) => metadata.name), ["pay"]);
  });

  fullTest(`${title}: a late answer also counts for an entry that has gained TLS`, async () => {
    await using rig = await start(mode, false);
    const { world, istiod } = rig;
    const site = await world.connect("a", PLAIN);
    const seen = observe(world);
    await world.publish(site, PAY);
    assertEquals([await served(world), blocksOf(site), [...seen]], [[ADDRESS], {}, [ADDRESS]]);
    await istiod.lead();
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
  });

  Deno.test(`${title}: a served entry that someone deletes is restored as it was`, async () => {
    await using rig = await established(PAY);
    const { world, site } = rig;
    const stored = async () =>
      (await rig.entries()).filter(({ metadata }) => metadata.name === "pay")
        .map(({ spec, metadata }) => [spec, metadata.annotations]);
    const before = await stored();
    await world.cluster.send({ method: "DELETE", path: `${ENTRIES}/pay`, json: "{}" });
    assertEquals([await served(world), blocksOf(site), await stored()], [[ADDRESS], {}, before]);
  });

  fullTest(`${title}: a served entry stays across a restart and the loss of its rule`, async () => {
    await using rig = await established(PAY);
    const { world } = rig;
    const site = await restart(world, rig.site, PAY);
    await served(world);
    const path = `${ENTRIES.replace("serviceentries", "destinationrules")}/pay`;
    await world.cluster.send({ method: "DELETE", path, json: "{}" });
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
  });

  fullTest(`${title}: an entry that its site removes and adds again is new`, async () => {
    await using rig = await established([...PAY, entry("10.3.0.1", "other", ["other.test"])]);
    const { world, site } = rig;
    const other = entry("10.3.0.1", "other", ["other.test"]);
    await world.publish(site, [other]);
    await world.time.sleep(120_000);
    await world.publish(site, [...PAY, other]);
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
  });

  fullTest(`${title}: a placeholder that someone deletes still waits`, async () => {
    await using rig = await start(mode);
    const site = await rig.world.connect("a", PAY);
    await served(rig.world);
    await rig.world.cluster.send({ method: "DELETE", path: `${ENTRIES}/pay`, json: "{}" });
    assertEquals([await served(rig.world), blocksOf(site)], [[], WAITING]);
  });

  for (const [name, [before, after]] of Object.entries(GAINS)) {
    const test = name === "a new rule" ? Deno.test : fullTest;
    test(`${title}: an entry that gains TLS waits, with ${name}`, async () => {
      await using rig = await start(mode);
      const { world, istiod } = rig;
      const site = await world.connect("a", before);
      const addresses = await served(world);
      await world.publish(site, after);
      assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
      const again = await restart(world, site, after);
      assertEquals([await served(world), blocksOf(again)], [[], WAITING]);
      await istiod.addWaypoint();
      assertEquals([await served(world), blocksOf(again)], [addresses, {}]);
    });
  }

  fullTest(`${title}: the probe delays a served entry's TLS, but not its endpoints`, async () => {
    await using rig = await start(mode, false);
    const { world } = rig;
    const site = await world.connect("a", PLAIN);
    await served(world);
    site.publish([entry("10.1.0.2"), rule(TLS)]);
    await world.time.sleep(500);
    const objects = await world.receiver.objects();
    assertEquals(addressesIn(objects), ["10.1.0.2"]);
    assertEquals(objects.filter(({ kind }) => kind === "DestinationRule"), []);
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.2"], {}]);
  });

  fullTest(`${title}: an entry that moves under a rule with TLS waits`, async () => {
    await using rig = await start(mode);
    const { world } = rig;
    const rules = [rule({ portLevelSettings: [{ port: { number: 8080 }, ...TLS }] })];
    const site = await world.connect("a", [...PLAIN, ...rules]);
    assertEquals(await served(world), [ADDRESS]);
    await world.publish(site, [onPort(8080), ...rules]);
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
  });

  fullTest(`${title}: reverting the edit that added TLS serves the entry again`, async () => {
    await using rig = await start(mode);
    const { world } = rig;
    const site = await world.connect("a", PLAIN);
    await world.publish(site, PAY);
    assertEquals(await served(world), []);
    await world.publish(site, PLAIN);
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
  });

  fullTest(
    `${title}: with a waypoint or the label none, gaining TLS costs no endpoint`,
    async () => {
      const labelled = [
        { ...entry(ADDRESS), labels: { "istio.io/use-waypoint": "none" } },
        rule(TLS),
      ];
      for (const file of [PAY, labelled]) {
        await using rig = await start(mode);
        const { world, istiod } = rig;
        const site = await world.connect("a", PLAIN);
        await world.connect("b", BANK);
        await served(world);
        if (file === PAY) await istiod.addWaypoint();
        const seen = observe(world);
        await world.publish(site, file);
        assertEquals([await served(world), blocksOf(site), [...seen]], [[ADDRESS], {}, [ADDRESS]]);
      }
    },
  );

  fullTest(`${title}: a rule that the cluster denies ends no service`, async () => {
    await using rig = await start(mode);
    const { world } = rig;
    const site = await world.connect("a", PLAIN);
    world.receiver.deniedText = "SIMPLE";
    await world.publish(site, PAY);
    assertEquals([await served(world), blocksOf(site)], [[ADDRESS], { [RULE]: "rejected" }]);
    world.receiver.deniedText = undefined;
    await world.time.sleep(300_000);
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
  });

  fullTest(
    `${title}: an entry whose own edit is refused waits too once it has the rule`,
    async () => {
      await using rig = await start(mode);
      const { world, istiod } = rig;
      const site = await world.connect("a", PLAIN);
      const invalid = entry(ADDRESS, "pay", [HOST], { exportTo: ["not a namespace"] });
      await world.publish(site, [invalid, rule(TLS)]);
      assertEquals(await served(world), []);
      await istiod.addWaypoint();
      await world.publish(site, PAY);
      assertEquals([await served(world), blocksOf(site)], [[ADDRESS], {}]);
    },
  );
}

for (const resolution of ["STATIC", "DNS"]) {
  fullTest(
    `waypoint history: a shared ${resolution} host that gains TLS waits at all sites`,
    async () => {
      await using rig = await start("merge");
      const { world, istiod } = rig;
      const addresses = resolution === "DNS" ? ["a.test", "b.test"] : ["10.1.0.1", "10.1.0.2"];
      const files = addresses.map((one) => [entry(one, "pay", [HOST], { resolution })]);
      const sites = [await world.connect("a", files[0]), await world.connect("b", files[1])];
      assertEquals(await served(world), addresses);
      for (const [at, site] of sites.entries()) {
        await world.publish(site, [...files[at], rule(TLS)]);
      }
      assertEquals([await served(world), sites.map(blocksOf)], [[], [WAITING, WAITING]]);
      await istiod.addWaypoint();
      assertEquals([await served(world), sites.map(blocksOf)], [addresses, [{}, {}]]);
    },
  );
}

fullTest(
  "waypoint history: a site that is offline keeps no endpoint in an entry that waits",
  async () => {
    await using rig = await start("merge");
    const { world, istiod } = rig;
    const addresses = ["10.1.0.1", "10.1.0.2", "10.1.0.3"];
    const sites: SiteStream[] = [];
    for (const [at, one] of addresses.entries()) {
      sites.push(
        await world.connect(`s${at}`, [entry(one)]),
      );
    }
    await served(world);
    sites.pop()!.leave();
    for (const [at, site] of sites.entries()) {
      await world.publish(site, [
        entry(addresses[at]),
        rule(TLS),
      ]);
    }
    assertEquals([await served(world), sites.map(blocksOf)], [[], [WAITING, WAITING]]);
    await istiod.addWaypoint();
    assertEquals(
      [(await served(world)).slice(0, 2), sites.map(blocksOf)],
      [addresses.slice(0, 2), [
        {},
        {},
      ]],
    );
  },
);
