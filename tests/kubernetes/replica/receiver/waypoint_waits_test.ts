/** In ambient mode, a new service with TLS gets its endpoints only once it has a waypoint. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { PROBE_LIFETIME, PROBE_NAME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import { fullTest } from "../../../scale.ts";
import type { Json } from "../../../comparison/memory_api.ts";
import {
  blocksOf,
  ENTRY,
  entry,
  HOST,
  LIMIT,
  rule,
  served,
  TLS,
} from "../../../comparison/tls_service.ts";
import { start } from "./ambient_mesh.ts";

const PAY = [entry("10.1.0.1"), rule(TLS)];
const WAITING = { [ENTRY]: "deferred" };

for (const mode of ["separate", "merge"] as const) {
  const title = `waypoint waits, ${mode}`;

  for (const [resolution, address] of [["STATIC", "10.1.0.1"], ["DNS", "origin.pay.test"]]) {
    Deno.test(`${title}: a new ${resolution} entry is a placeholder until it is bound`, async () => {
      await using rig = await start(mode);
      const { world, istiod } = rig;
      const site = await world.connect("a", [
        entry(address, "pay", [HOST], { resolution }),
        rule(TLS),
      ]);
      assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
      assertEquals((await rig.entries()).map(({ spec }) => spec.resolution), ["STATIC"]);
      assertMatch(site.blocks.get(ENTRY)!.remedy, /istioctl waypoint apply --namespace shop /);

      await istiod.addWaypoint();
      assertEquals([await served(world), blocksOf(site)], [[address], {}]);
      const [{ spec, metadata }] = await rig.entries();
      assertEquals(
        [spec.resolution, metadata.annotations["pinnace/awaits-waypoint"]],
        [resolution, undefined],
      );
    });
  }

  Deno.test(`${title}: a mesh without ambient mode is asked once, and keeps no probe`, async () => {
    await using rig = await start(mode, false);
    const site = await rig.world.connect("a", PAY);
    await rig.world.publish(site, [entry("10.1.0.2"), rule(TLS)]);
    assertEquals([await served(rig.world), blocksOf(site)], [["10.1.0.2"], {}]);
    await rig.world.time.sleep(PROBE_LIFETIME);
    assertEquals([rig.istiod.probes, (await rig.entries()).length], [1, 1]);
  });

  fullTest(
    `${title}: nothing waits without TLS, with mutual TLS, or with the label none`,
    async () => {
      const labels = { "istio.io/use-waypoint": "none" };
      const files = [
        [entry("10.1.0.1"), rule(LIMIT)],
        [entry("10.1.0.1"), rule({ tls: { mode: "ISTIO_MUTUAL" } })],
        [{ ...entry("10.1.0.1"), labels }, rule(TLS)],
      ];
      for (const file of files) {
        await using rig = await start(mode);
        await rig.world.connect("b", [
          entry("10.2.0.1", "bank", ["bank.test"]),
          rule(TLS, "bank", "bank.test"),
        ]);
        const site = await rig.world.connect("a", file);
        assertEquals([await served(rig.world), blocksOf(site)], [["10.1.0.1"], {}]);
      }
    },
  );

  fullTest(
    `${title}: the label none, or the end of its TLS, serves an entry that waits`,
    async () => {
      const labels = { "istio.io/use-waypoint": "none" };
      for (const file of [[{ ...entry("10.1.0.1"), labels }, rule(TLS)], [entry("10.1.0.1")]]) {
        await using rig = await start(mode);
        const site = await rig.world.connect("a", PAY);
        assertEquals(await served(rig.world), []);
        await rig.world.publish(site, file);
        assertEquals([await served(rig.world), blocksOf(site)], [["10.1.0.1"], {}]);
      }
    },
  );

  fullTest(
    `${title}: a served entry stays when the mesh gains ambient mode, and a new one waits`,
    async () => {
      await using rig = await start(mode, false);
      const { world, istiod } = rig;
      const site = await world.connect("a", PAY);
      await world.time.sleep(PROBE_LIFETIME + 10_000);
      istiod.isAmbient = true;
      const bank = [entry("10.2.0.1", "bank", ["bank.test"]), rule(TLS, "bank", "bank.test")];
      await world.publish(site, [...PAY, ...bank]);
      await world.publish(site, [entry("10.1.0.2", "new"), rule(TLS, "new"), ...bank]);
      assertEquals([await served(world), await served(world, "bank.test")], [["10.1.0.2"], []]);
      assertEquals(blocksOf(site), { "ServiceEntry shop/bank": "deferred" });
    },
  );

  fullTest(
    `${title}: edits, a rename and a restart while istiod is down release nothing`,
    async () => {
      await using rig = await start(mode);
      const { world, istiod } = rig;
      const site = await world.connect("a", PAY);
      await served(world);
      istiod.isAmbient = false;
      const seen: Json[] = [];
      world.receiver.onWrite = (objects) =>
        seen.push(...objects.flatMap(({ spec }) => spec.endpoints ?? spec.address ?? []));
      const invalid = entry("10.1.0.3", "pay", [HOST], { exportTo: ["not a namespace"] });
      await world.publish(site, [invalid, rule(TLS)]);
      await served(world);
      assertEquals(blocksOf(site)[ENTRY], "rejected");
      await world.publish(site, [entry("10.1.0.4"), rule({ tls: { mode: "MUTUAL" } })]);
      await served(world);
      const renamed = [entry("10.1.0.2", "new"), rule(TLS, "new")];
      await world.publish(site, renamed);
      await served(world);

      await world.receiver.process.stop();
      site.leave();
      await world.receiver.start();
      const bank = [entry("10.2.0.1", "bank", ["bank.test"]), rule(TLS, "bank", "bank.test")];
      const again = await world.connect("a", [...renamed, ...bank]);
      await served(world);
      assertEquals([seen, Object.values(blocksOf(again))], [[], ["deferred", "deferred"]]);
    },
  );

  fullTest(`${title}: a split waits with its entry, and a second site with the first`, async () => {
    await using rig = await start(mode);
    const { world, istiod } = rig;
    const endpoints = [{ address: "10.1.0.1", labels: { version: "v1" } }];
    const file = [
      entry("", "pay", [HOST], { endpoints }),
      rule(TLS, "pay", HOST, { subsets: [{ name: "v1", labels: { version: "v1" } }] }),
      {
        kind: "VirtualService",
        name: "shop/pay",
        spec: { hosts: [HOST], http: [{ route: [{ destination: { host: HOST, subset: "v1" } }] }] },
      },
    ];
    const sites = [await world.connect("a", file), await world.connect("b", file)];
    assertEquals([await served(world), sites.map(blocksOf)], [[], [WAITING, WAITING]]);

    await istiod.addWaypoint();
    assertEquals(
      [[...new Set(await served(world))], sites.map(blocksOf)],
      [["10.1.0.1"], [{}, {}]],
    );
  });

  fullTest(`${title}: a waypoint that cannot see the rule is not enough`, async () => {
    await using rig = await start(mode);
    const { world, istiod } = rig;
    await istiod.addWaypoint("egress/waypoint");
    const file = (
      ...exportTo: string[]
    ) => [entry("10.1.0.1"), rule(TLS, "pay", HOST, { exportTo })];
    const site = await world.connect("a", file("."));
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
    assertEquals(site.blocks.get(ENTRY)!.remedy, "add egress to the service's `exportTo`");

    await world.publish(site, file(".", "egress"));
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], {}]);
  });

  fullTest(`${title}: a probe that cannot be stored is repeated`, async () => {
    await using rig = await start(mode);
    const { world } = rig;
    world.receiver.refusing = "ServiceEntry";
    const site = await world.connect("a", PAY);
    assertEquals([await served(world), blocksOf(site)], [[], { [ENTRY]: "unwritable" }]);
    world.receiver.refusing = undefined;
    assertEquals([await served(world), blocksOf(site)], [[], WAITING]);
    assert(rig.istiod.probes > 0);
  });

  fullTest(`${title}: an admission policy that denies the probe holds nothing`, async () => {
    await using rig = await start(mode, false);
    rig.world.receiver.deniedText = PROBE_NAME;
    const site = await rig.world.connect("a", PAY);
    assertEquals([await served(rig.world), blocksOf(site)], [["10.1.0.1"], {}]);
  });
}
