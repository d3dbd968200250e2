/** A source that is not confined does not get the host of a Kubernetes Service either. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  blocksOf,
  create,
  ENTRY,
  entry,
  LIMIT,
  RULE,
  rule,
  served,
} from "../../../comparison/tls_service.ts";
import { setPod } from "../../../comparison/pods.ts";
import { World } from "../../../comparison/world.ts";

const HOST = "pay.shop.svc.cluster.local";
const SERVICE = { kind: "Service", name: "shop/pay", spec: {} };
const file = (address: string) => [entry(address, "pay", [HOST]), rule(LIMIT, "pay", HOST)];

for (const mode of ["separate", "merge"] as const) {
  Deno.test(`service clash, ${mode}: a new entry and its rule wait until the Service goes`, async () => {
    await using world = new World("replica", mode);
    const remove = await create(world, SERVICE);
    await world.receiver.start();
    const site = await world.connect("a", file("10.1.0.1"));
    await served(world);
    assertEquals(await world.receiver.objects(), []);
    assertEquals(blocksOf(site), { [ENTRY]: "conflict", [RULE]: ENTRY });
    assertMatch(site.blocks.get(ENTRY)!.reason, /Kubernetes Service shop\/pay/);

    await remove();
    assertEquals([await served(world, HOST), blocksOf(site)], [["10.1.0.1"], {}]);
  });

  Deno.test(`service clash, ${mode}: a served entry stays and changes, but is blocked`, async () => {
    await using world = new World("replica", mode);
    await world.receiver.start();
    const site = await world.connect("a", file("10.1.0.1"));
    await create(world, SERVICE);
    await world.publish(site, file("10.1.0.2"));
    assertEquals(
      [await served(world, HOST), blocksOf(site)],
      [["10.1.0.2"], {
        [ENTRY]: "conflict",
      }],
    );
  });

  Deno.test(`service clash, ${mode}: an entry with a Service's name but its own host is served`, async () => {
    await using world = new World("replica", mode);
    await create(world, SERVICE);
    await world.receiver.start();
    const site = await world.connect("a", [entry("10.1.0.1")]);
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], {}]);
  });
}

const WITH_PORT = { ...SERVICE, spec: { ports: [{ name: "http", port: 80 }] } };
const SITE = { source: "*", confined: true, namespaces: ["shop"], endpointRanges: ["10.1.0.0/24"] };
const LIMITED = { source: "*", namespaces: ["shop"] };

/** The objects of `toCluster`, as far as they name the Service's host. */
function moving(share: number | string) {
  const annotations = { "pinnace-to-cluster": `${share}` };
  const spec = { hosts: [HOST], http: [{ route: [{ destination: { host: HOST } }] }] };
  return [
    { ...entry("10.1.0.1", "pay", [HOST]), annotations },
    { kind: "VirtualService", name: "shop/pay", spec },
  ];
}

const warningsOf = ({ blocks }) =>
  blocks.altered.map(({ reason, remedy }) => `${reason}; ${remedy}`).join("\n");

for (const mode of ["separate", "merge"] as const) {
  const allowed = {
    "a source without grants": {},
    "a site with the grant": { from: [{ ...SITE, hosts: [HOST] }] },
    "a limited source with the grant": { from: [{ ...LIMITED, hosts: [HOST] }] },
  };
  for (const [source, settings] of Object.entries(allowed)) {
    Deno.test(`service clash, ${mode}: with toCluster, there is none for ${source}`, async () => {
      await using world = new World("replica", mode, settings);
      await create(world, WITH_PORT);
      await setPod(world, "pay", true);
      await world.receiver.start();
      const site = await world.connect("a", moving(5));
      assertEquals(
        [await served(world, HOST), blocksOf(site), warningsOf(site)],
        [["10.1.0.1"], {}, ""],
      );
      const { findings } = JSON.parse(await world.receiver.process.admin("GET", "/api/v1/status"));
      assertEquals(findings.filter(({ rule }) => rule === "kubernetes/service-host"), []);
    });
  }

  Deno.test(`service clash, ${mode}: without the grant, the key takes no Service's traffic`, async () => {
    for (const objects of [file("10.1.0.1"), moving(0), moving(50), moving("x")]) {
      await using world = new World("replica", mode, { from: [SITE] });
      await create(world, WITH_PORT);
      await world.receiver.start();
      const site = await world.connect("a", objects);
      await served(world);
      assertEquals(await world.receiver.objects(), []);
      assertMatch(
        site.blocks.get(ENTRY)!.remedy,
        /another name or host; or, to move it .*hosts: \["pay\.shop/,
      );
    }
  });

  Deno.test(`service clash, ${mode}: a limited source needs the grant too`, async () => {
    await using world = new World("replica", mode, { from: [LIMITED] });
    await create(world, WITH_PORT);
    await world.receiver.start();
    const site = await world.connect("a", moving(0));
    await served(world);
    assertEquals([await world.receiver.objects(), blocksOf(site)[ENTRY]], [[], "conflict"]);
  });

  Deno.test(`service clash, ${mode}: beside a Service, the key without the grant is refused`, async () => {
    await using world = new World("replica", mode, { from: [LIMITED] });
    await world.receiver.start();
    const site = await world.connect("a", [entry("10.1.0.1", "pay", [HOST])]);
    await create(world, WITH_PORT);
    await world.publish(site, moving(0));
    assertEquals([await served(world, HOST), blocksOf(site)[ENTRY]], [["10.1.0.1"], "rejected"]);
  });

  Deno.test(`service clash, ${mode}: without the grant, a move waits, and the machines stay`, async () => {
    await using world = new World("replica", mode, { from: [SITE] });
    await world.receiver.start();
    const site = await world.connect("a", [entry("10.1.0.1", "pay", [HOST])]);
    const machinesHost = "pay-pinnace-machines.shop.svc.cluster.local";
    const machines = entry("10.1.0.1", "pay-pinnace-machines", [machinesHost]);
    const [own, route] = moving(0);
    const spec = { hosts: [HOST], http: [{ route: [{ destination: { host: machinesHost } }] }] };
    await world.publish(site, [own, machines, { ...route, spec }]);
    assertEquals([await served(world, HOST), warningsOf(site)], [["10.1.0.1"], ""]);
    assertEquals(blocksOf(site), {
      [ENTRY]: "rejected",
      [`${ENTRY}-pinnace-machines`]: ENTRY,
      "VirtualService shop/pay": ENTRY,
    });
    assertMatch(site.blocks.get(ENTRY)!.reason, /`toCluster` needs a grant for pay\.shop/);
    const replaced = { ...own, spec: entry("10.1.0.2", "pay", [HOST]).spec };
    await world.publish(site, [replaced, machines, { ...route, spec }]);
    assertEquals(await served(world, HOST), ["10.1.0.2"]);
    await create(world, WITH_PORT);
    await served(world);
    assertEquals(await world.receiver.objects(), []);
  });

  Deno.test(`service clash, ${mode}: warns of a Service that is missing`, async () => {
    await using world = new World("replica", mode, allowed["a site with the grant"]);
    await world.receiver.start();
    const site = await world.connect("a", moving(0));
    const warnings = async (): Promise<string> => {
      assertEquals([await served(world, HOST), blocksOf(site)], [["10.1.0.1"], {}]);
      return warningsOf(site);
    };
    assertEquals(await warnings(), "");
    await world.publish(site, moving(5));
    assertMatch(await warnings(), /is 5, but there is no Kubernetes Service shop\/pay/);
    await setPod(world, "pay", true);
    await create(world, { ...SERVICE, spec: { ports: [{ port: 80, name: "web" }] } });
    assertEquals(await warnings(), "");
  });
}
