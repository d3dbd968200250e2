/** No grant, and no object of someone else, makes a replica skip the pauses of a TLS rule. */
import { assertEquals, assertMatch } from "@std/assert";
import { originatedBy } from "../../../lib/base/model/rule_tls.ts";
import { DEFAULT_STAGE_PAUSE } from "../../../lib/base/model/settings.ts";
import { temporaryName } from "../../../lib/core/safety/stages/objects.ts";
import { memoryCluster } from "../../comparison/replica.ts";
import type { IstioObject } from "../../comparison/streams.ts";
import { confinement, SIMPLE, WITH_FILE } from "../../comparison/tls_rules.ts";
import {
  addressesIn,
  blocksOf,
  create,
  ENTRY,
  entry,
  HOST,
  rule,
  served,
} from "../../comparison/tls_service.ts";
import { World } from "../../comparison/world.ts";

const NEW_HOST = "new.pay.test";
const BASE = entry("10.9.0.1", "base", ["base.pay.test"]);

/** Its backend expects TLS. */
function secure(host: string): IstioObject {
  const ports = [{ number: 80, name: "http", protocol: "HTTP", targetPort: 443 }];
  return entry("10.1.0.1", "pay", [host], { ports });
}

function onPort(number: number, host = HOST, tls: object = SIMPLE): IstioObject {
  return rule({ portLevelSettings: [{ port: { number }, tls }] }, "pay", host);
}

function plaintextOf(entries: IstioObject[], rules: IstioObject[]): string[] {
  return entries.filter(({ kind }) => kind === "ServiceEntry").flatMap(({ spec }) =>
    spec.ports.filter(({ targetPort }) => targetPort === 443)
      .filter(({ number }) =>
        !rules.some((one) => one.spec.host === spec.hosts[0] && originatedBy(one.spec, number))
      )
      .map(({ number }) => `${spec.hosts[0]}:${number}`)
  );
}

/** Starts the receiver. The result collects the calls that leak if istiod sees one kind late. */
async function watchLag({ receiver }: World, sees = (_) => true): Promise<Set<string>> {
  const leaks = new Set<string>();
  const history = [{ objects: [], until: Infinity }];
  receiver.onWrite = (all) => {
    const objects = all.filter(sees);
    const now = history.at(-1).until = performance.now();
    history.push({ objects, until: Infinity });
    for (const late of history.filter(({ until }) => until > now - DEFAULT_STAGE_PAUSE + 10)) {
      const calls = [...plaintextOf(late.objects, objects), ...plaintextOf(objects, late.objects)];
      for (const call of calls) leaks.add(call);
    }
  };
  await receiver.start();
  return leaks;
}

async function ruleNames({ receiver }: World): Promise<string[]> {
  const rules = (await receiver.objects()).filter(({ kind }) => kind === "DestinationRule");
  return rules.map(({ name }) => name).sort();
}

for (const mode of ["separate", "merge"] as const) {
  Deno.test(`TLS stages, ${mode}: a rule that has lost a grant outlasts its old host`, async () => {
    const hosts = ["*.pay.test"];
    await using world = new World("replica", mode, confinement(hosts, ["DestinationRule.*"]));
    const leaks = await watchLag(world);
    const before = [BASE, secure(HOST), onPort(80, HOST, WITH_FILE)];
    await world.connect("a", before);
    await served(world);
    world.receiver.process.configure(confinement(hosts));
    await served(world);
    const site = await world.connect("a", before);
    await served(world);

    await world.publish(site, [BASE, secure(NEW_HOST), onPort(80, NEW_HOST)]);
    assertEquals(await served(world, NEW_HOST), ["10.1.0.1"]);
    assertEquals([[...leaks], blocksOf(site), await ruleNames(world)], [[], {}, ["shop/pay"]]);
  });

  Deno.test(`TLS stages, ${mode}: a stage avoids the names of other people's rules`, async () => {
    await using world = new World("replica", mode);
    const leaks = await watchLag(world);
    const taken = temporaryName("pay", [NEW_HOST]);
    await create(world, rule(undefined, taken, "unrelated.test"));
    const site = await world.connect("a", [secure(HOST), onPort(80)]);
    await served(world);

    await world.publish(site, [secure(NEW_HOST), onPort(80, NEW_HOST)]);
    assertEquals(await served(world, NEW_HOST), ["10.1.0.1"]);
    assertEquals([[...leaks], blocksOf(site)], [[], {}]);
    assertEquals(await ruleNames(world), ["shop/pay", `shop/${taken}`]);
  });

  Deno.test(`TLS stages, ${mode}: a blocked rule for the host takes no pause away`, async () => {
    await using world = new World("replica", mode);
    const leaks = await watchLag(world);
    const subsets = (name: string) =>
      rule(undefined, "subsets", HOST, { subsets: [{ name, labels: { version: "v1" } }] });
    const site = await world.connect("a", [entry("10.1.0.1"), subsets("old")]);
    world.receiver.deniedText = "forbidden";
    const blocked = { "DestinationRule shop/subsets": "rejected" };
    const edits = [[entry("10.1.0.1")], [secure(HOST), onPort(80)], [entry("10.1.0.1")]];
    for (const objects of edits) {
      await world.publish(site, [...objects, subsets("forbidden")]);
      await served(world);
      const live = await world.receiver.objects();
      const { ports } = live.find(({ kind }) => kind === "ServiceEntry").spec;
      assertEquals([ports, blocksOf(site), [...leaks]], [objects[0].spec.ports, blocked, []]);
    }
    assertEquals(await ruleNames(world), ["shop/subsets"]);
  });

  Deno.test(`TLS stages, ${mode}: no rule is written for a move that a webhook denies`, async () => {
    await using world = new World("replica", mode);
    const leaks = await watchLag(world);
    const site = await world.connect("a", [entry("10.1.0.1")]);
    await served(world);
    world.receiver.deniedText = "forbidden";
    const { spec, ...moved } = secure(HOST);
    const denied = { ...moved, spec: { ...spec, subjectAltNames: ["forbidden"] } };
    await world.publish(site, [denied, onPort(80)]);
    await served(world);
    const blocked = { [ENTRY]: "rejected", "DestinationRule shop/pay": ENTRY };
    assertEquals([await ruleNames(world), blocksOf(site)], [[], blocked]);

    world.receiver.deniedText = undefined;
    await served(world);
    assertEquals([await ruleNames(world), blocksOf(site), [...leaks]], [["shop/pay"], {}, []]);
  });

  Deno.test(`TLS stages, ${mode}: a rule precedes an entry that takes a host by rank`, async () => {
    const from = [
      { source: "a", namespaces: ["shop", "bank"] },
      { source: "b", namespaces: ["bank"] },
    ];
    await using world = new World("replica", mode, { from }, memoryCluster(["bank"]));
    const leaks = await watchLag(world);
    await world.connect("b", [{ ...entry("10.2.0.1"), name: "bank/pay" }]);
    assertEquals(await served(world), ["10.2.0.1"]);
    const site = await world.connect("a", [secure(HOST), onPort(80)]);
    assertEquals([await served(world), blocksOf(site), [...leaks]], [["10.1.0.1"], {}, []]);
  });

  Deno.test(`TLS stages, ${mode}: an edit waits for a stage in conflict, but a withdrawal does not`, async () => {
    await using world = new World("replica", mode);
    const leaks = await watchLag(world);
    const at = (...addresses: string[]) => addresses.map((address) => ({ address }));
    const both = { ...secure(HOST).spec, endpoints: at("10.1.0.1", "10.1.0.2") };
    const site = await world.connect("a", [{ ...secure(HOST), spec: both }, rule({ tls: SIMPLE })]);
    await served(world);
    // The stage keeps the TLS of all ports, which this rule would cancel for the new one.
    const remove = await create(world, { ...onPort(80), name: "shop/git" });
    const ports = [{ number: 81, name: "http", protocol: "HTTP" }];
    await world.publish(site, [entry("", "pay", [HOST], { ...both, ports })]);
    await served(world);
    assertMatch(site.blocks.get(ENTRY)!.remedy, /kubectl delete .* git$/);

    await world.publish(site, [entry("10.1.0.2", "pay", [HOST], { ports })]);
    assertEquals(addressesIn(await world.receiver.objects()), ["10.1.0.2"]);
    await remove();
    await served(world);
    assertEquals([blocksOf(site), [...leaks], await ruleNames(world)], [{}, [], []]);
  });
}

for (const mode of ["separate", "merge"] as const) {
  for (const seen of ["old", "new", "other"]) {
    Deno.test(`TLS stages, ${mode}: a service changes its revision, as "${seen}" sees it`, async () => {
      const key = "istio.io/rev";
      await using world = new World("replica", mode, {});
      const leaks = await watchLag(world, ({ revision = seen }) => revision === seen);
      const fileFor = (revision) =>
        [secure(HOST), onPort(80)].map((one) => ({
          ...one,
          labels: revision && { [key]: revision },
        }));
      const site = await world.connect("a", fileFor("old"));
      await served(world);
      for (const revision of ["new", undefined, "old"]) {
        await world.publish(site, fileFor(revision));
        assertEquals([await served(world), [...leaks]], [["10.1.0.1"], []]);
        assertEquals([await ruleNames(world), blocksOf(site)], [["shop/pay"], {}]);
        const live = (await world.receiver.objects()).find(({ spec }) => spec.hosts);
        assertEquals(live.revision, revision);
      }
    });
  }

  Deno.test(`TLS stages, ${mode}: the former callers of a service keep TLS between two writes`, async () => {
    await using world = new World("replica", mode, {});
    const leaks = await watchLag(world, ({ spec }) => spec.exportTo?.includes("web"));
    const fileFor = (caller) =>
      [secure(HOST), onPort(80)]
        .map((one) => ({ ...one, spec: { ...one.spec, exportTo: [".", caller] } }));
    const site = await world.connect("a", fileFor("web"));
    await served(world);
    await world.publish(site, fileFor("bank"));
    assertEquals([await served(world), [...leaks], blocksOf(site)], [["10.1.0.1"], [], {}]);
  });
}
