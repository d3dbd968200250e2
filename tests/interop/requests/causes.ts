/**
 * Causes each event of `events.ts`, checks what is particular to it, and undoes it.
 *
 * @module
 */
import { assert } from "@std/assert";
import { scaled } from "../../scale.ts";
import { succeeds } from "../enrolment/bench.ts";
import type { ServiceConfig } from "../lib/pinnace.ts";
import { until } from "../lib/wait.ts";
import { type Address, Echo, viaSidecar } from "../tunnel/clients.ts";
import { PRIVATE } from "../tunnel/network.ts";
import { crowd, knock } from "./direct_clients.ts";
import { HOSTS } from "./events.ts";
import { BALANCERS, ctr, kubectl, setDnsRecord } from "./node.ts";
import { execute, KUBECONFIG } from "./programs.ts";
import * as receiver from "./receiver.ts";
import { sleep } from "./traffic.ts";
import {
  BACKENDS,
  ECHO_PORTS,
  endpointOf,
  endpointsOf,
  holderOf,
  HTTP,
  type World,
} from "./world.ts";

export { upgrade } from "./receiver.ts";

/** It takes the pod of `ams`, because the other event of a pair may cut the connections of `fra`. */
export async function deletePod(world: World): Promise<void> {
  using echo = await Echo.open(viaSidecar(ECHO_PORTS.ams));
  await receiver.deletePod(await holderOf(world, "ams"));
  await sleep(20);
  assert(!echo.socket.destroyed, "the replica drained for less than 20 s");
  await echo.roundTrip();
  await until("the connection ends with its pod", () => echo.socket.destroyed);
  await receiver.settle();
}

export async function killContainer(world: World): Promise<void> {
  const id = receiver.containerOf(await holderOf(world, "fra"));
  await ctr("tasks", "kill", "--signal=KILL", id);
}

/** Both addresses keep working. */
export async function changeDns({ ams }: World): Promise<void> {
  const current = await execute("getent", "ahostsv4", receiver.RECEIVER_HOST);
  const at = BALANCERS.findIndex((address) => current.includes(address));
  const next = BALANCERS[(at + 1) % BALANCERS.length]!;
  await setDnsRecord(receiver.RECEIVER_HOST, next);
  const dialled = until("an edge dials the new address", async () => {
    return await ams.network.router.run("conntrack", "--dump", "--orig-dst", next) !== "";
  });
  // Each edge looks the name up every 30 s.
  await Promise.all([dialled, sleep(45)]);
}

export async function stallLink(world: World): Promise<void> {
  const address = await endpointOf(world, "fra");
  await using _ = await world.fra.silence();
  const stall = sleep(30);
  await sleep(10);
  const outcome = await knock(address);
  await stall;
  assert(outcome !== "accepted", "the site's port accepts connections after 10 s of silence");
}

export async function forgetTunnel({ fra }: World): Promise<void> {
  await fra.network.router.run("conntrack", "--flush");
}

/** As in a power cut, the receiver gets no last packet. At full size, it outlasts the tunnel. */
export async function loseSite({ fra }: World): Promise<void> {
  {
    await using _ = await fra.silence();
    await fra.killEdge();
    await sleep(scaled(90, 25));
  }
  await fra.startEdge();
}

export async function stopEdge({ fra }: World): Promise<void> {
  await fra.stopEdge();
  await sleep(20);
  await fra.startEdge();
}

export async function restartEdge({ fra }: World): Promise<void> {
  await fra.stopEdge();
  await fra.startEdge();
}

export async function reload(world: World): Promise<void> {
  await world.ams.publish([{ name: "added", ports: ["8081/HTTP"], endpoints: [PRIVATE] }]);
  await until("the added service answers", async () => {
    const { hostname, port } = await endpointOf(world, "added");
    const response = await fetch(`http://${hostname}:${port}`, {
      signal: AbortSignal.timeout(5000),
    });
    return await response.text() === "ams:8081";
  });
  await world.ams.publish([]);
  await withdrawn(world, "added");
}

/** The port shows the recovery, because the sidecar keeps an ejected endpoint out for longer. */
export async function killBackend(world: World): Promise<void> {
  const address = await endpointOf(world, "failover");
  world.primary.signal("SIGKILL");
  await sleep(8);
  const outcome = await knock(address);
  world.primary = world.fra.startBackend("primary", BACKENDS.primary);
  await world.primary.expect("it listens", () => world.primary.text.length > 0);
  assert(outcome === "refused", `a connection to the dead backend's port was ${outcome}`);
  await accepts(address, 5000);
}

/** There are more clients than the site may have connections. */
export async function hangBackend(world: World): Promise<void> {
  await using backend = world.fra.startBackend("hung", BACKENDS.hung);
  await backend.expect("it listens", () => backend.text.length > 0);
  const address = await endpointOf(world, "hung");
  await accepts(address, 5000);
  using _ = await crowd(address, 2500, "GET /3600 HTTP/1.1\r\nhost: hung\r\n\r\n");
  await othersConnect();
}

/** The backend sends without end, so every buffer on the way fills. */
export async function stallReaders(world: World): Promise<void> {
  const address = await endpointOf(world, "flood");
  using _ = await crowd(address, 1000, "");
  await othersConnect();
  const bytes = await receiver.memoryAt(address.hostname);
  assert(bytes < receiver.MEMORY_LIMIT, `the pod and its sockets hold ${bytes} bytes`);
}

export async function stopApi({ api }: World): Promise<void> {
  await api.kill();
  await sleep(60);
  await api.start();
}

export async function restartApi({ api }: World): Promise<void> {
  await api.kill();
  await api.start();
}

/** For a minute, every answer that needs etcd takes at least 7 s. */
export async function slowApi({ api }: World): Promise<void> {
  api.storage.roundTrip = 7000;
  await sleep(60);
  api.storage.roundTrip = 0;
  await api.ready();
}

export async function freezeApi({ api }: World): Promise<void> {
  api.process.signal("SIGSTOP");
  await sleep(90);
  api.process.signal("SIGCONT");
  await api.ready();
}

export async function cutDuringOutage(world: World): Promise<void> {
  await Promise.all([stopApi(world), sleep(10).then(() => forgetTunnel(world))]);
}

/** An invited site may have 2,000 objects. The sidecar does not import these, to save CPU time. */
export async function pushMany({ ams }: World): Promise<void> {
  const services = Array.from({ length: 1900 }, (_, at): ServiceConfig => {
    return { name: `many-${at}`, ports: [HTTP], endpoints: [PRIVATE], exportTo: ["."] };
  });
  await ams.publish(services);
  await until("the cluster has every service", async () => {
    const names = await kubectl("get", "serviceentries", "--namespace=shop", "--output=name");
    return names.match(/many-/g)?.length === services.length;
  }, { deadline: 300_000, every: 5000 });
}

export async function revoke(world: World): Promise<void> {
  using echo = await Echo.open(viaSidecar(ECHO_PORTS.fra));
  await succeeds("revoke", "fra", "--kubeconfig", KUBECONFIG);
  await until("the site's connection ends", () => echo.socket.destroyed, { deadline: 15_000 });
  await withdrawn(world, "fra");
}

export async function uninstall(world: World): Promise<void> {
  const addresses = (await receiver.pods()).map(({ status }) => `"${status.podIP}"`);
  await receiver.uninstall();
  const output = '--output=jsonpath={range .items[*]}{.spec}{"\\n"}{end}';
  const specs = await kubectl("get", "serviceentries,workloadentries", "--namespace=shop", output);
  const stale = specs.split("\n").filter((spec) => addresses.some((one) => spec.includes(one)));
  assert(stale.length === 0, `${stale.length} objects keep a dead pod's address: ${stale[0]}`);
  for (const host of HOSTS) await withdrawn(world, host);
}

/** The requests alone would not show a lack of slots, because the sidecar reuses its connections. */
async function othersConnect(): Promise<void> {
  for (let round = 0; round < 20; round++) {
    using echo = await Echo.open(viaSidecar(ECHO_PORTS.fra)).catch((cause) => {
      throw new Error("a new connection to another service of the site failed", { cause });
    });
    await echo.roundTrip();
    await sleep(1);
  }
}

async function accepts(address: Address, deadline: number): Promise<void> {
  await until(
    "the backend's port accepts connections",
    async () => await knock(address) === "accepted",
    { deadline },
  );
}

async function withdrawn(world: World, name: string): Promise<void> {
  await until(`${name} has no endpoint`, async () => (await endpointsOf(world, name)).length === 0);
}
