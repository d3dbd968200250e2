/** An entry that has waited for its host does not take it over without its TLS. */
import { assertEquals } from "@std/assert";
import { fullTest } from "../scale.ts";
import type { IstioObject } from "./streams.ts";
import { confinement, WITH_FILE } from "./tls_rules.ts";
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
} from "./tls_service.ts";
import { World } from "./world.ts";

const BASE = entry("10.9.0.1", "base", ["base.test"]);
const OLD = entry("10.1.0.1", "old");
const NEW_ADDRESS = "10.2.0.1";
const TO_HTTPS = { ports: [{ number: 80, name: "http", protocol: "HTTP", targetPort: 443 }] };
const PAY = [entry(NEW_ADDRESS, "pay", [HOST], TO_HTTPS), rule(TLS)];

/** Starts the receiver. The result collects each write after which the new address lacks its TLS. */
async function watchTakeover({ receiver }: World): Promise<string[]> {
  const exposing: string[] = [];
  receiver.onWrite = (objects, write) => {
    const rules = objects.filter(({ spec }) => spec.host === HOST);
    const isEncrypted = rules.length > 0 && rules.every(({ spec }) => spec.trafficPolicy.tls);
    if (addressesIn(objects).includes(NEW_ADDRESS) && !isEncrypted) exposing.push(write);
  };
  await receiver.start();
  return exposing;
}

for (const kind of ["single", "replica"] as const) {
  for (const name of ["limit", "pay"]) {
    for (const isOffline of [false, true]) {
      const title = `tls takeovers, ${kind}, ${isOffline ? "offline" : "connected"}`;
      fullTest(`${title}: an entry waits while the last owner's rule ${name} stays`, async () => {
        await using world = new World(kind);
        const exposing = await watchTakeover(world);
        const owner = await world.connect("a", [BASE, OLD]);
        let next = await world.connect("b", PAY);
        await served(world);
        if (isOffline) next.leave();
        const edits: IstioObject[][] = [[OLD, rule(LIMIT, name)], [rule(LIMIT, name)]];
        for (const objects of edits) {
          await world.publish(owner, [BASE, ...objects]);
          await served(world);
        }
        assertEquals(await served(world), []);

        await world.publish(owner, [BASE]);
        if (isOffline) next = await world.connect("b", PAY);
        assertEquals([await served(world), blocksOf(next), exposing], [[NEW_ADDRESS], {}, []]);
      });
    }
  }

  Deno.test(`tls takeovers, ${kind}: an entry takes over if the owner's rule goes too`, async () => {
    await using world = new World(kind);
    const exposing = await watchTakeover(world);
    const owner = await world.connect("a", [BASE, OLD, rule(LIMIT, "limit")]);
    const next = await world.connect("b", PAY);
    await served(world);
    await world.publish(owner, [BASE]);
    assertEquals([await served(world), blocksOf(next), exposing], [[NEW_ADDRESS], {}, []]);
  });

  fullTest(
    `tls takeovers, ${kind}: an entry waits for a rule that was added after it lost`,
    async () => {
      await using world = new World(kind, "separate", confinement([HOST, "base.test"]));
      const exposing = await watchTakeover(world);
      const owner = await world.connect("a", [BASE, OLD]);
      const next = await world.connect("b", [entry(NEW_ADDRESS)]);
      await world.publish(next, [entry(NEW_ADDRESS), rule({ tls: WITH_FILE })]);
      await served(world);
      await world.publish(owner, [BASE]);
      assertEquals([await served(world), blocksOf(next)[ENTRY], exposing], [[], RULE, []]);
    },
  );
}
