/** On both kinds of receiver, a primary's route changes right after its old endpoint has gone. */
import { assert, assertEquals } from "@std/assert";
import { keyOf } from "../../lib/base/model/blocks.ts";
import {
  describeServed,
  HOST,
  type Ledger,
  plainEntry,
  primaryService,
  switchRoute,
} from "../primary_objects.ts";
import { A, AT_ONCE, B, REACTION_TIME, ROUTE, SWITCH, watch } from "./primary_switch.ts";
import type { IstioObject, SiteStream } from "./streams.ts";
import { World } from "./world.ts";

async function assertSwitches(world: World, site: SiteStream, next: IstioObject[]): Promise<void> {
  const states = await watch(world);
  await world.publish(site, next);
  await world.time.sleep(AT_ONCE);
  assertEquals(states, SWITCH);
  await world.time.sleep(REACTION_TIME);
  assertEquals(states, SWITCH);
}

function confinement(hosts: string[], more: object = {}): object {
  return { from: [{ source: "*", confined: true, namespaces: ["shop"], hosts, ...more }] };
}

function tlsRule(port: number): IstioObject {
  const tls = { mode: "SIMPLE", caCertificates: "/etc/ledger/ca.crt" };
  const trafficPolicy = { portLevelSettings: [{ port: { number: port }, tls }] };
  return { kind: "DestinationRule", name: "shop/ledger", spec: { host: HOST, trafficPolicy } };
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `primary order: ${kind}, ${mode}`;

    Deno.test(`${title}: the route follows the entry`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const site = await world.connect("a", primaryService(A, 1));
      await assertSwitches(world, site, primaryService(B, 2));
      assertEquals(site.blocks.size, 0);
    });

    Deno.test(`${title}: the first route of a replaced endpoint follows the entry`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const site = await world.connect("a", [plainEntry(A)]);
      const states = await watch(world);
      await world.publish(site, [plainEntry(B), switchRoute(99)]);
      await world.time.sleep(AT_ONCE);
      assertEquals(states.slice(-2), [B, `${B} at 99`]);
      assertEquals(site.blocks.size, 0);
    });

    Deno.test(`${title}: a switch passes an edit that is invalid`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const site = await world.connect("a", primaryService(A, 1));
      // Istio cannot tell two hosts apart on a TCP port.
      const edit: Ledger = { hosts: [HOST, "other.test"] };
      await world.publish(site, primaryService(A, 1, edit));
      await assertSwitches(world, site, primaryService(B, 2, edit));
      assertEquals(site.blocks.get(ROUTE)?.code, "rejected");
    });

    Deno.test(`${title}: a switch passes a new port that waits for its TLS rule`, async () => {
      await using world = new World(kind, mode, confinement([HOST]));
      await world.receiver.start();
      const site = await world.connect("a", primaryService(A, 1));
      const edit: Ledger = { ports: [5432, 6432] };
      await world.publish(site, [...primaryService(A, 1, edit), tlsRule(6432)]);
      await assertSwitches(world, site, [...primaryService(B, 2, edit), tlsRule(6432)]);
      assertEquals(site.blocks.get("ServiceEntry shop/ledger")?.waitsFor, keyOf(tlsRule(6432)));
    });

    Deno.test(`${title}: a switch passes a hold of the guard`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const others = Array.from(
        { length: 30 },
        (_, at) => plainEntry("10.9.0.1", { name: `s${at}`, hosts: [`s${at}.test`] }),
      );
      const site = await world.connect("a", [...primaryService(A, 1), ...others]);
      await world.publish(site, primaryService(A, 1));
      await assertSwitches(world, site, primaryService(B, 2));
      assert(site.blocks.listed.some(({ code }) => code === "held"));
    });

    Deno.test(`${title}: a route that is not granted stops neither the entry nor a switch`, async () => {
      await using world = new World(kind, mode, confinement([HOST]));
      await world.receiver.start();
      const withGateway = (objects: IstioObject[]): IstioObject[] => [
        objects[0]!,
        { ...objects[1]!, spec: { ...objects[1]!.spec, gateways: ["mesh", "other/public"] } },
      ];
      const site = await world.connect("a", withGateway(primaryService(A, 1)));
      const states = await watch(world);
      assertEquals(describeServed(await world.receiver.objects()), A);
      await world.publish(site, withGateway(primaryService(B, 2)));
      assertEquals(states, [B]);
      assertEquals(site.blocks.listed.map(keyOf), [ROUTE]);
    });

    Deno.test(`${title}: the route waits while the new endpoint is refused`, async () => {
      await using world = new World(
        kind,
        mode,
        confinement([HOST], { endpointRanges: [`${A}/32`] }),
      );
      await world.receiver.start();
      const site = await world.connect("a", primaryService(A, 1));
      const states = await watch(world);
      await world.publish(site, primaryService(B, 2));
      await world.time.sleep(REACTION_TIME);
      assertEquals(states, []);
      assertEquals(site.blocks.get(ROUTE)?.waitsFor, "ServiceEntry shop/ledger");
    });
  }
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`primary order: ${kind}: a member of a shared host may replace its endpoint`, async () => {
    await using world = new World(kind, "merge");
    await world.receiver.start();
    await world.connect("a", [plainEntry(A)]);
    const member = await world.connect("b", [plainEntry("10.0.0.3")]);
    await world.publish(member, [plainEntry(B), switchRoute(99)]);
    await world.time.sleep(REACTION_TIME);
    assertEquals(describeServed(await world.receiver.objects()), `${A},${B}`);
    assertEquals(member.blocks.size, 0);
  });
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`primary order: ${kind}: equal routes of a shared host stay equal through replacements`, async () => {
    const to = (number: number) => ({ destination: { host: HOST, port: { number } } });
    const service = (address: string, weight?: number, { timeout = "3s", port = 5432 } = {}) => {
      const http = [{ match: [{ port: 80 }], route: [to(80)], timeout }];
      const route = weight && [weight, 100 - weight].map((weight) => ({ ...to(port), weight }));
      const spec = {
        hosts: [HOST],
        http,
        ...(route && { tcp: [{ match: [{ port: 5432 }], route }] }),
      };
      return [plainEntry(address, { ports: [80, 5432] }), { ...switchRoute(1), spec }];
    };
    await using world = new World(kind, "merge");
    await world.receiver.start();
    const owner = await world.connect("a", service("10.0.0.3"));
    const member = await world.connect("b", service("10.0.0.4"));
    const blocksAfter = async (site: SiteStream, objects: IstioObject[]): Promise<string[]> => {
      await world.publish(site, objects);
      await world.time.sleep(REACTION_TIME);
      return [...owner.blocks.listed, ...member.blocks.listed].map(keyOf);
    };
    assertEquals(await blocksAfter(member, service("10.0.0.5", 99)), []);
    assertEquals(await blocksAfter(owner, service(A, 99)), []);
    assertEquals(await blocksAfter(member, service(B, 98)), []);
    assertEquals(await blocksAfter(member, service(B)), []);
    assertEquals(describeServed(await world.receiver.objects()), `${A},${B} at 99`);
    assertEquals(await blocksAfter(member, service(B, 98, { timeout: "4s" })), [ROUTE]);
    assertEquals(await blocksAfter(member, service(B, 98, { port: 80 })), [ROUTE]);
    assertEquals(await blocksAfter(owner, service(A, 98, { port: 80 })), []);
  });
}
