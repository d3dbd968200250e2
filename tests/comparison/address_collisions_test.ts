/** Both kinds of receiver block the change that would give two services one address and port. */
import { assertEquals, assertMatch } from "@std/assert";
import { allocateAddress, AUTO_RANGE } from "../../lib/base/model/auto_address.ts";
import { file } from "./moving_service.ts";
import { blocksOf, entry, served } from "./tls_service.ts";
import { World } from "./world.ts";

const [OLD, NEW] = ["db-6463", "db-18261"];
const hostOf = (name: string): string => `${name}.shop.svc.cluster.local`;
const ADDRESS = allocateAddress(AUTO_RANGE, "shop", hostOf(OLD));
const BLOCKED = { [`ServiceEntry shop/${NEW}`]: "conflict" };

function db(name: string, endpoint: string, { port = 5432, as = name, ...more } = {}) {
  const ports = [{ number: port, name: "tcp", protocol: "TCP" }];
  return entry(endpoint, as, [hostOf(name)], { ports, addresses: [ADDRESS], ...more });
}

/** Returns the objects that an edge makes of a service that lists `addresses`. */
function listing(name: string, endpoint: string, addresses: string) {
  const own = `ports: [5432/TCP]\nendpoints: [${endpoint}]\naddresses: [${addresses}]`;
  return file(undefined, `name: ${name}\n${own}`);
}

/** Returns the same objects as manifests, or as 0.10.0 sends them. */
function unmarked(objects) {
  return objects.map((one) => ({ ...one, annotations: {} }));
}

const BASE = entry("10.9.0.1", "base", ["base.test"]);

async function endpointsOf(world: World): Promise<string[][]> {
  return [await served(world, hostOf(OLD)), await served(world, hostOf(NEW))];
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `address collisions, ${kind}, ${mode}`;

    Deno.test(`${title}: the newcomer waits until the holder has gone`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const holder = await world.connect("b", [BASE, db(OLD, "10.1.0.1")]);
      const site = await world.connect("a", [db(NEW, "10.2.0.1")]);
      await world.time.sleep(1000);
      assertEquals([await endpointsOf(world), blocksOf(site)], [[["10.1.0.1"], []], BLOCKED]);
      assertMatch(site.blocks.listed[0]!.reason, /5432 are also those of another service/);

      await world.publish(holder, [BASE, db(OLD, "10.1.0.2", { as: "renamed" })]);
      await world.time.sleep(60_000);
      assertEquals([await endpointsOf(world), blocksOf(holder)], [[["10.1.0.2"], []], {}]);

      await world.publish(holder, [BASE]);
      await world.time.sleep(60_000);
      assertEquals([await endpointsOf(world), blocksOf(site)], [[[], ["10.2.0.1"]], {}]);
    });

    Deno.test(`${title}: an edit that adds the port or a caller is blocked`, async () => {
      for (const apart of [{ port: 3306 }, { exportTo: ["other"] }]) {
        await using world = new World(kind, mode);
        await world.receiver.start();
        await world.connect("b", [db(OLD, "10.1.0.1", { exportTo: ["web"] })]);
        const site = await world.connect("a", [db(NEW, "10.2.0.1", apart)]);
        const both = [["10.1.0.1"], ["10.2.0.1"]];
        assertEquals([await endpointsOf(world), blocksOf(site)], [both, {}]);
        await world.publish(site, [db(NEW, "10.2.0.1")]);
        await world.time.sleep(1000);
        assertEquals([await endpointsOf(world), blocksOf(site)], [both, BLOCKED]);
      }
    });

    Deno.test(`${title}: a service without a virtual IP waits for an address that another lists`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      await world.connect("b", listing(OLD, "10.1.0.1", "10.8.0.0/24"));
      const site = await world.connect("a", [BASE]);
      for (const addresses of ["10.8.0.9", "10.8.0.0/16", "auto, 10.8.0.0/24"]) {
        await world.publish(site, [BASE, ...listing(NEW, "10.2.0.1", addresses)]);
        assertEquals([await endpointsOf(world), blocksOf(site)], [[["10.1.0.1"], []], BLOCKED]);
      }
      await world.publish(site, [BASE, ...listing(NEW, "10.2.0.1", "10.8.1.9")]);
      assertEquals([await endpointsOf(world), blocksOf(site)], [[["10.1.0.1"], ["10.2.0.1"]], {}]);
    });

    Deno.test(`${title}: manifests may overlap, and an upgrade keeps an overlap that is served`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const first = await world.connect("b", unmarked(listing(OLD, "10.1.0.1", "10.8.0.0/24")));
      const second = await world.connect("a", unmarked(listing(NEW, "10.2.0.1", "10.8.0.9")));
      assertEquals(await endpointsOf(world), [["10.1.0.1"], ["10.2.0.1"]]);
      await world.publish(first, listing(OLD, "10.1.0.2", "10.8.0.0/24"));
      await world.publish(second, listing(NEW, "10.2.0.2", "10.8.0.9"));
      assertEquals(await endpointsOf(world), [["10.1.0.2"], ["10.2.0.2"]]);
      assertEquals([blocksOf(first), blocksOf(second)], [{}, {}]);
    });

    Deno.test(`${title}: one of two entries in the same push is served`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      const site = await world.connect("a", [db(OLD, "10.1.0.1"), db(NEW, "10.2.0.1")]);
      await world.time.sleep(1000);
      assertEquals((await endpointsOf(world)).flat().length, 1);
      assertEquals(Object.values(blocksOf(site)), ["conflict"]);
    });
  }
}
