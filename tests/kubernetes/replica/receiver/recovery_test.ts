/** After an outage of the API server, a replica delays what istiod might see only in part. */
import { assertEquals } from "@std/assert";
import { RECOVERY_TIME } from "../../../../lib/kubernetes/sink/live/recovery.ts";
import {
  describeServed,
  plainEntry,
  primaryService,
  switchRoute,
} from "../../../primary_objects.ts";
import { jsonResponse } from "../../../comparison/memory_api.ts";
import { type Cluster, memoryCluster } from "../../../comparison/replica.ts";
import type { IstioObject } from "../../../comparison/streams.ts";
import { World } from "../../../comparison/world.ts";

/** Milliseconds. */
const OUTAGE = 20_000;

function entry(name: string): IstioObject {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const endpoints = [{ address: "10.1.0.1" }];
  const spec = { hosts: ["pos.test"], ports, resolution: "STATIC", endpoints };
  return { kind: "ServiceEntry", name, spec };
}

Deno.test("replica: a service changes its namespace only once istiod has recovered", async () => {
  const memory = memoryCluster(["depot"]);
  let isDown = false;
  const unavailable = () => Promise.resolve(jsonResponse(503, { message: "it restarts" }));
  const cluster: Cluster = {
    ...memory,
    send: (request, forward) => isDown ? unavailable() : memory.send(request, forward),
  };
  await using world = new World("replica", "separate", {}, cluster);
  const { receiver, time } = world;
  const served = async (): Promise<string[]> => (await receiver.objects()).map(({ name }) => name);
  await receiver.start();
  await world.connect("a", [entry("shop/pos")]);

  isDown = true;
  await time.sleep(OUTAGE);
  isDown = false;
  await time.sleep(OUTAGE);
  const site = await world.connect("a", [entry("depot/pos")]);
  assertEquals(await served(), ["shop/pos"]);
  assertEquals(site.blocks.get("ServiceEntry depot/pos")?.code, "deferred");

  await time.sleep(RECOVERY_TIME);
  assertEquals([await served(), site.blocks.listed], [["depot/pos"], []]);
});

const [A, B] = ["10.0.0.1", "10.0.0.2"];

/** The objects before and after the outage, and what is served during the recovery and after it. */
const SWITCHES = {
  "a switch": [primaryService(A, 1), primaryService(B, 2), `${B} at 52`, `${B} at 2`],
  "a replaced endpoint": [
    [plainEntry(A)],
    [plainEntry(B), switchRoute(99)],
    `${B} at 50`,
    `${B} at 99`,
  ],
  "no switch": [primaryService(A, 1), primaryService(A, 1), `${A} at 1`, `${A} at 1`],
  "a new service": [[], primaryService(A, 1), `${A} at 1`, `${A} at 1`],
} as const;

for (const [title, [before, after, during, final]] of Object.entries(SWITCHES)) {
  Deno.test(`replica: the route after an outage with ${title}`, async () => {
    await using world = new World("replica", "separate");
    const { receiver, time, cluster } = world;
    const served = async () => describeServed(await receiver.objects());
    await receiver.start();
    await world.connect("a", before);
    const { send } = cluster;
    cluster.send = () => Promise.reject(new Deno.errors.ConnectionRefused("refused"));
    await time.sleep(5 * OUTAGE);
    cluster.send = send;

    await time.sleep(3100);
    const site = await world.connect("a", after);
    assertEquals([await served(), site.blocks.listed], [during, []]);
    // A new stream must not change the route a third time.
    site.leave();
    await time.sleep(1000);
    await world.connect("a", after);
    await time.sleep(RECOVERY_TIME - 10_000);
    assertEquals(await served(), during);
    await time.sleep(10_000);
    assertEquals(await served(), final);
  });
}
