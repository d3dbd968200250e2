/** Neither kind of receiver serves a new entry before the rule that makes its callers encrypt. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { keyOf } from "../../lib/base/model/blocks.ts";
import { fullTest } from "../scale.ts";
import { memoryCluster } from "./replica.ts";
import type { IstioObject, SiteStream } from "./streams.ts";
import { confinement, rule, SIMPLE, watchPlaintext, WITH_FILE } from "./tls_rules.ts";
import { blocksOf, ENTRY, entry, HOST, REACTION_TIME, RULE, served } from "./tls_service.ts";
import { World } from "./world.ts";

const ROUTE: IstioObject = {
  kind: "VirtualService",
  name: "shop/pay",
  spec: { hosts: [HOST], http: [{ route: [{ destination: { host: HOST } }], timeout: "5s" }] },
};

/** A change of grants ends every stream, so the site connects again. */
async function grantFiles(
  world: World,
  hosts: string[],
  site: string,
  objects: readonly IstioObject[],
): Promise<SiteStream> {
  world.receiver.process.configure(confinement(hosts, ["DestinationRule.*"]));
  await world.time.sleep(REACTION_TIME);
  return await world.connect(site, objects);
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `${kind}, ${mode}`;

    // With a pattern for its hosts, a site's right to the rule comes from its entry.
    Deno.test(`${title}: a new entry and its route wait until the TLS rule is granted`, async () => {
      await using world = new World(kind, mode, confinement(["*.pay.test"]));
      const plaintext = await watchPlaintext(world);
      const objects = [entry("10.1.0.1"), rule(WITH_FILE), ROUTE];
      const site = await world.connect("a", objects);
      assertEquals(await served(world), []);
      assertEquals(blocksOf(site), {
        [RULE]: "rejected",
        [ENTRY]: RULE,
        "VirtualService shop/pay": RULE,
      });
      assertMatch(site.blocks.get(ENTRY)!.reason, /caCertificates/);
      assertEquals(site.blocks.listed.filter((one) => one.awaitsTls).map(keyOf), [ENTRY]);

      const again = await grantFiles(world, ["*.pay.test"], "a", objects);
      assertEquals([await served(world), blocksOf(again)], [["10.1.0.1"], {}]);
      assertEquals([...plaintext], []);
    });

    fullTest(
      `${title}: a new host waits for a wildcard rule, but not for one without TLS`,
      async () => {
        await using world = new World(kind, mode, confinement(["*.pay.test"]));
        await world.receiver.start();
        const wildcard = (tls: object) => rule(tls, "pay", "*.pay.test");
        const site = await world.connect("a", [entry("10.1.0.1", "pay", ["old.pay.test"])]);
        const edited = entry("10.1.0.1", "pay", ["old.pay.test", HOST]);
        await world.publish(site, [edited, wildcard(WITH_FILE)]);
        assertEquals([await served(world), blocksOf(site)[ENTRY]], [[], RULE]);

        await world.publish(site, [edited, wildcard({ ...WITH_FILE, mode: "DISABLE" })]);
        assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], { [RULE]: "rejected" }]);
      },
    );

    Deno.test(`${title}: a new port is written after the rule that encrypts it`, async () => {
      await using world = new World(kind, mode, confinement(["*.pay.test"]));
      const withPorts = (numbers: number[]): IstioObject[] => {
        const ports = numbers.map((number) => ({ number, name: `p${number}`, protocol: "HTTP" }));
        const portLevelSettings = numbers.map((number) => ({ port: { number }, tls: SIMPLE }));
        const base = entry("10.1.0.1");
        return [
          { ...base, spec: { ...base.spec, ports } },
          { ...rule(SIMPLE), spec: { host: HOST, trafficPolicy: { portLevelSettings } } },
        ];
      };
      const seen = new Set<string>();
      world.receiver.onWrite = (objects) => {
        const specOf = (kind: string) => objects.find((one) => one.kind === kind)?.spec;
        const ports = specOf("ServiceEntry")?.ports.length ?? 0;
        const encrypted = specOf("DestinationRule")?.trafficPolicy.portLevelSettings.length ?? 0;
        if (ports > 0) seen.add(`${ports} served, ${encrypted} encrypted`);
      };
      await world.receiver.start();
      for (const numbers of [[80], [80, 81]]) {
        await world.connect("a", withPorts(numbers));
        assertEquals(await served(world), ["10.1.0.1"]);
      }
      const expected = ["1 served, 1 encrypted", "1 served, 2 encrypted", "2 served, 2 encrypted"];
      assertEquals([...seen], expected);
    });

    fullTest(`${title}: a served entry stays, also after a rename and a restart`, async () => {
      await using world = new World(kind, mode, confinement(["*.pay.test"]));
      await world.receiver.start();
      const site = await world.connect("a", [entry("10.1.0.1")]);
      await world.publish(site, [entry("10.1.0.2"), rule(WITH_FILE)]);
      assertEquals([await served(world), blocksOf(site)], [["10.1.0.2"], { [RULE]: "rejected" }]);

      await world.receiver.process.stop();
      site.leave();
      await world.receiver.start();
      await world.time.sleep(REACTION_TIME);
      const again = await world.connect("a", [entry("10.1.0.3", "new"), rule(WITH_FILE)]);
      assertEquals([await served(world), blocksOf(again)], [["10.1.0.3"], { [RULE]: "rejected" }]);
    });
  }

  for (const name of ["pay", "other"]) {
    fullTest(
      `${kind}: a site with the TLS rule ${name} joins a host once its owner encrypts`,
      async () => {
        await using world = new World(kind, "merge", confinement([HOST]));
        const plaintext = await watchPlaintext(world);
        const owner = await world.connect("a", [entry("10.1.0.1"), rule({ mode: "DISABLE" })]);
        const member = await world.connect("b", [entry("10.2.0.1"), rule(SIMPLE, name)]);
        const awaited = `DestinationRule shop/${name}`;
        assertEquals(await served(world), ["10.1.0.1"]);
        assertEquals(blocksOf(member), { [awaited]: "conflict", [ENTRY]: awaited });

        await world.publish(owner, [entry("10.1.0.1"), rule({ ...SIMPLE, sni: HOST })]);
        assertEquals(await served(world), ["10.1.0.1", "10.2.0.1"]);
        assertEquals([blocksOf(member), [...plaintext]], [{ [awaited]: "conflict" }, ["10.1.0.1"]]);
      },
    );
  }

  fullTest(
    `${kind}: the owner's TLS rule is enough for a site whose own lacks a grant`,
    async () => {
      await using world = new World(kind, "merge", confinement([HOST]));
      await world.receiver.start();
      await world.connect("a", [entry("10.1.0.1"), rule(SIMPLE)]);
      const member = await world.connect("b", [entry("10.2.0.1"), rule(WITH_FILE)]);
      assertEquals(await served(world), ["10.1.0.1", "10.2.0.1"]);
      assertEquals(blocksOf(member), { [RULE]: "rejected" });
    },
  );

  fullTest(`${kind}: an entry that displaces another site's does not wait for ever`, async () => {
    const from = [
      { source: "a", namespaces: ["shop", "bank"] },
      { source: "b", namespaces: ["bank"] },
    ];
    await using world = new World(kind, "separate", { from }, memoryCluster(["bank"]));
    await world.receiver.start();
    await world.connect("b", [{ ...entry("10.2.0.1"), name: "bank/pay" }]);
    assertEquals(await served(world), ["10.2.0.1"]);
    const site = await world.connect("a", [entry("10.1.0.1"), rule(SIMPLE)]);
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], {}]);
  });

  fullTest(`${kind}: the loser of a host does not take over without its TLS rule`, async () => {
    await using world = new World(kind, "separate", confinement([HOST]));
    const plaintext = await watchPlaintext(world);
    const other = entry("10.1.0.9", "first", ["first.shop.svc.cluster.local"]);
    const winner = await world.connect("a", [other, entry("10.1.0.1", "winner")]);
    const objects = [entry("10.2.0.1"), rule(WITH_FILE), ROUTE];
    const loser = await world.connect("b", objects);
    assertEquals(await served(world), ["10.1.0.1"]);
    assert((await world.receiver.objects()).every(({ owner }) => owner !== "b"));
    await world.publish(winner, [other]);
    assertEquals([await served(world), blocksOf(loser)[ENTRY]], [[], RULE]);

    await grantFiles(world, [HOST], "b", objects);
    assertEquals([await served(world), [...plaintext]], [["10.2.0.1"], ["10.1.0.1"]]);
  });
}

for (const kind of ["single", "replica"] as const) {
  const onlyEntries = {
    from: [{ ...confinement(["*.pay.test"]).from[0], kinds: ["ServiceEntry"] }],
  };

  Deno.test(`${kind}: a site that may send only entries has none served without TLS`, async () => {
    await using world = new World(kind, "separate", onlyEntries);
    const plaintext = await watchPlaintext(world);
    const objects = [entry("10.1.0.1"), rule(SIMPLE)];
    const site = await world.connect("a", objects);
    assertEquals(
      [await served(world), blocksOf(site)],
      [[], {
        [RULE]: "rejected",
        [ENTRY]: RULE,
      }],
    );
    assertMatch(site.blocks.get(RULE)!.remedy, /`kinds: \["ServiceEntry", "DestinationRule"\]`/);

    const again = await grantFiles(world, ["*.pay.test"], "a", objects);
    assertEquals([await served(world), blocksOf(again), [...plaintext]], [["10.1.0.1"], {}, []]);
  });

  fullTest(`${kind}: nothing of such a site waits for a rule without TLS`, async () => {
    await using world = new World(kind, "separate", onlyEntries);
    await world.receiver.start();
    const site = await world.connect("a", [entry("10.1.0.1", "pay", ["old.pay.test"])]);
    const edited = entry("10.1.0.1", "pay", ["old.pay.test", HOST]);
    await world.publish(site, [edited, rule({ mode: "DISABLE" })]);
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], { [RULE]: "rejected" }]);
    assertEquals((await world.receiver.objects()).map(keyOf), [ENTRY]);
  });
}
