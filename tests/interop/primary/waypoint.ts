/**
 * The cases in a cluster: waypoints in ambient mode, the chart's receiver with merging, and an edge
 * that writes to the cluster itself. `primary_test.ts` starts this script in a network namespace of
 * its own.
 *
 * @module
 */
import { assertMatch } from "@std/assert";
import type { AmbientPod } from "../lib/ambient/pod.ts";
import { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { type Publisher, startWorld, type World } from "../waypoint/world.ts";
import { type Route, runCases } from "./cases.ts";
import { serveNames } from "./dns.ts";

function throughWaypoint(
  title: string,
  publisher: Publisher,
  pod: AmbientPod,
  { mesh: { ztunnel } }: World,
): Route {
  return {
    title,
    publish: (services) => publisher.publish(services),
    hostOf: (service) => publisher.hostOf(service),
    async entranceOf(service, servicePort) {
      const name = publisher.hostOf(service);
      await until(
        `${name} has a waypoint`,
        () => ztunnel.waypointOf(`${publisher.namespace}/${name}`),
      );
      const [host, port] = (await pod.entrance(name, servicePort)).split(":");
      return { host: host!, port: Number(port) };
    },
  };
}

async function main(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  await serveNames();
  const world = await startWorld(stack, "receive: { merge: endpoints }\n");
  const { mesh, edge, fra, lis } = world;
  await Promise.all([mesh.addWaypoint("shop"), mesh.addWaypoint("depot")]);
  const pod = await mesh.pod("shop", "web");

  const written = throughWaypoint("the Kubernetes sink", edge, pod, world);
  const received = throughWaypoint("replicas", fra, pod, world);
  const tunnelled = throughWaypoint("replicas with the tunnel", lis, pod, world);
  await runCases([
    { route: received, change: "there and back" },
    { route: tunnelled, change: "there and back", tunnel: "own" },
    { route: written },
    { route: written, protocol: "TLS", change: "edit" },
    { route: received },
    { route: received, endpoints: "names" },
    { route: tunnelled, tunnel: "own" },
    { route: tunnelled, tunnel: "shared" },
  ]);
  for (const { config } of [fra, lis]) {
    const check = async () => {
      assertMatch(await world.machine.run(`pinnace check ${config}`), /has every resource/);
      return true;
    };
    await until("check takes no choice of a primary for a change", check);
  }
}

addEventListener("unhandledrejection", () => Process.killAll());
await main();
Deno.exit();
