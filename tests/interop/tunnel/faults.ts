/**
 * The steps in which clients, the NAT or replicas fail, or a site loses its access.
 *
 * @module
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { print } from "../../../scripts/script.ts";
import { succeeds } from "../enrolment/bench.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { PORTS } from "./backends.ts";
import { backendsOf, Echo, readOneByte, request, viaSidecar } from "./clients.ts";
import { publishedAddress, servedBy, type World } from "./world.ts";

/** In milliseconds. */
const MAX_OUTAGE = 15_000;

/** Connections to the API server, and the sidecar's idle ones, come and go. */
const OTHER_FILES = 5;

function openFiles({ pid }: Process): number {
  return [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
}

/** These clients dial the pod itself, because the sidecar would absorb their resets. */
export async function badClients(world: World): Promise<void> {
  const { cluster, fra } = world;
  const echoAddress = await publishedAddress(world, "echo");
  const floodAddress = await publishedAddress(world, "flood");
  using long = await Echo.open(viaSidecar(PORTS.echo));
  const ends = [fra.edge, cluster.pods.get(echoAddress.hostname)!.process];
  const before = ends.map(openFiles);

  using stalled = new DisposableStack();
  for (let count = 0; count < 50; count++) stalled.use(await readOneByte(floodAddress));
  let previous = "";
  await until("backpressure stops the backend", async () => {
    const sockets = await fra.machine.run("ss", "-Htni", `sport = :${PORTS.flood}`);
    const sent = sockets.match(/bytes_acked:\d+/g)!;
    const isStill = sent.length === 50 && sent.join() === previous;
    previous = sent.join();
    return isStill;
  }, { every: 500 });

  for (let aborted = 0; aborted < 3000; aborted += 100) {
    const clients = await Promise.all(Array.from({ length: 100 }, () => readOneByte(echoAddress)));
    for (const client of clients) client.close();
    await long.roundTrip();
  }
  await long.roundTrip("x".repeat(2_000_000));
  stalled.dispose();

  await until("only the long connection is left", async () => {
    const sockets = await fra.machine.run(
      "ss",
      "-Htnp",
      `dport = :${PORTS.echo} or dport = :${PORTS.flood}`,
    );
    assertEquals(sockets.match(/pid=/g)?.length, 1);
    const growth = ends.map((end, at) => openFiles(end) - before[at]!);
    assert(growth.every((count) => count <= OTHER_FILES), `more open files: ${growth}`);
    return true;
  });
  await long.roundTrip();
}

/** Asserts that both sites soon serve again after a fault, and that `fra` keeps its port. */
async function resumesAfter(world: World, fault: () => Promise<unknown>): Promise<void> {
  const address = await publishedAddress(world, "echo");
  await fault();
  const began = performance.now();
  for (const site of ["fra", "ams"]) {
    const answer = await until(`${site} answers again`, () => request(site, "", 500), {
      every: 100,
    });
    assertEquals(answer, `${site}:8080`);
  }
  const outage = Math.round(performance.now() - began);
  print(`traffic resumed after ${outage} ms`);
  await servedBy("merged", "ams:8080", "fra:8080");
  assertEquals((await publishedAddress(world, "echo")).port, address.port);
  assert(outage <= MAX_OUTAGE, `the outage took ${outage} ms`);
}

/** The new tunnel reaches another replica, while the configuration stream still seems alive. */
export async function natForgets(world: World): Promise<void> {
  const { cluster, fra } = world;
  const address = await publishedAddress(world, "echo");
  const all = [...cluster.pods.keys()];
  using old = await Echo.open(address);
  await cluster.balanceOver(all.filter((one) => one !== address.hostname));
  await resumesAfter(world, () => fra.router.run("conntrack", "--flush")).finally(() =>
    cluster.balanceOver(all)
  );
  await until("the old connection ends", () => old.socket.destroyed, { deadline: 120_000 });
}

/** The pod's successor gets the same address. */
export async function killTunnelReplica(world: World, { isSilent = false } = {}): Promise<void> {
  const { cluster } = world;
  const { hostname } = await publishedAddress(world, "echo");
  const { process } = cluster.pods.get(hostname)!;
  await resumesAfter(world, async () => {
    if (isSilent) await cluster.cutOff(hostname);
    process.signal("SIGKILL");
    await process.end();
  }).finally(() => cluster.startPod(hostname));
}

/** Restarts the edge so that one replica gets both of its connections, and fails its node. */
export async function loseNode(world: World): Promise<void> {
  const { cluster, fra } = world;
  const before = await publishedAddress(world, "echo");
  const all = [...cluster.pods.keys()];
  const hostname = all.find((address) => address !== before.hostname)!;
  await fra.edge[Symbol.asyncDispose]();
  await cluster.balanceOver([hostname]);
  fra.startEdge();
  await until("the endpoint moves, and keeps its port", async () => {
    assertEquals(await publishedAddress(world, "echo"), { hostname, port: before.port });
    return await fra.command("status", "--wait");
  });
  await servedBy("fra", "fra:8080");
  await cluster.balanceOver(all);
  await killTunnelReplica(world, { isSilent: true });
}

export async function drainReplica(world: World): Promise<void> {
  const address = await publishedAddress(world, "echo");
  const { process } = world.cluster.pods.get(address.hostname)!;
  using echo = await Echo.open(address);
  process.signal("SIGTERM");
  await until(
    "the endpoint moves",
    async () => (await publishedAddress(world, "echo")).hostname !== address.hostname,
  );
  echo.socket.end("last");
  await echo.expect("lastbye");
  assertEquals((await process.end(30_000)).code, 0);
  await servedBy("merged", "ams:8080", "fra:8080");
}

export async function revocation(world: World): Promise<void> {
  const address = await publishedAddress(world, "echo");
  using echo = await Echo.open(address);
  await succeeds("revoke", "fra", ...world.cluster.bench.receiver);
  await until("the connection ends", () => echo.socket.destroyed, { deadline: MAX_OUTAGE });
  await assertRejects(() => Echo.open(address), Error, "got 0 of");
  await assertRejects(() => request("fra"), Error, "503");
  assertEquals(await backendsOf("ams"), ["ams:8080"]);
  await servedBy("merged", "ams:8080");
}
