/** After an outage of the API server, a replica delays what istiod might see only in part. */
import { assertEquals } from "@std/assert";
import { RECOVERY_TIME } from "../../lib/kubernetes/sink/live/recovery.ts";
import { jsonResponse } from "./memory_api.ts";
import { type Cluster, memoryCluster } from "./replica.ts";
import type { IstioObject } from "./streams.ts";
import { World } from "./world.ts";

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
