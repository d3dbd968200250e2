/** The switch of a primary, while a write fails or someone else's route has the service's name. */
import { assertEquals, assertMatch } from "@std/assert";
import { keyOf } from "../../../../lib/base/model/blocks.ts";
import {
  describeServed,
  HOST,
  plainEntry,
  primaryService,
  switchRoute,
} from "../../../primary_objects.ts";
import {
  A,
  AT_ONCE,
  B,
  REACTION_TIME,
  ROUTE,
  SWITCH,
  watch,
} from "../../../comparison/primary_switch.ts";
import type { Replica } from "../../../comparison/replica.ts";
import { create } from "../../../comparison/tls_service.ts";
import { World } from "../../../comparison/world.ts";

for (const mode of ["separate", "merge"] as const) {
  Deno.test(`primary order: replica, ${mode}: the route waits while the entry's write fails`, async () => {
    await using world = new World("replica", mode);
    const replica = world.receiver as Replica;
    await replica.start();
    const site = await world.connect("a", primaryService(A, 1));
    const states = await watch(world);
    replica.refusing = "ServiceEntry";
    site.publish(primaryService(B, 2));
    await world.time.sleep(REACTION_TIME);
    assertEquals(states, []);
    replica.refusing = undefined;
    await world.time.sleep(REACTION_TIME);
    assertEquals(states, SWITCH);
  });

  Deno.test(`primary order: replica, ${mode}: the entry switches while the route's write fails`, async () => {
    await using world = new World("replica", mode);
    const replica = world.receiver as Replica;
    await replica.start();
    const site = await world.connect("a", primaryService(A, 1));
    const states = await watch(world);
    replica.refusing = "VirtualService";
    site.publish(primaryService(B, 2));
    await world.time.sleep(AT_ONCE);
    assertEquals(states, [`${B} at 1`]);
    await world.time.sleep(REACTION_TIME);
    assertEquals(site.blocks.listed.map(keyOf), [ROUTE]);
  });
}

Deno.test("primary order: a replacement passes someone else's route with the service's name", async () => {
  for (const [host, remedy] of [[HOST, /hand it over/], ["other.test", /^rename that/]] as const) {
    await using world = new World("replica", "separate");
    await world.receiver.start();
    const spec = { hosts: [host], tcp: [{ route: [{ destination: { host }, weight: 100 }] }] };
    await create(world, { ...switchRoute(1), spec });
    const site = await world.connect("a", [plainEntry(A)]);
    await world.publish(site, [plainEntry(B), switchRoute(99)]);
    await world.time.sleep(REACTION_TIME);
    assertEquals(describeServed(await world.receiver.objects()).split(" ")[0], B);
    assertEquals(site.blocks.listed.map(keyOf), [ROUTE]);
    assertMatch(site.blocks.get(ROUTE)!.remedy, remedy);
  }
});
