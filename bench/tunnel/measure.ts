/**
 * Measures TCP traffic through a tunnel, and its effect on Pinnace's edits.
 *
 * @module
 */
import { freePort } from "../../tests/interop/lib/ports.ts";
import type { Process } from "../../tests/interop/lib/process.ts";
import { type Figures, median } from "../figures.ts";
import { startLoad } from "../load.ts";
import { type BenchContext, issueCertificates } from "../pinnace_server.ts";
import { pause, start, usageOf, waitForEvent, waitUntilIdle } from "../programs.ts";
import {
  type Ends,
  type Layout,
  loopback,
  type PinnaceEnds,
  SERVICES,
  startBareRelay,
  startPinnace,
} from "./ends.ts";
import { startEnvoy } from "./envoy.ts";

type Starter<T extends Ends> = (layout: Layout) => T | Promise<T>;
type Tunnel<T extends Ends = Ends> = T & { readonly entry: string; readonly backend: string };

/** The blocks of `tcpload` in a gigabyte. */
const BLOCKS_PER_GB = 1e9 / 262_144;
const EDITS = 7;

export async function measurePinnaceTunnel(context: BenchContext): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const open = await prepare(context, stack);
  const tunnel = await open(startPinnace);
  return {
    ...await measureConnections(tunnel),
    ...await measureTraffic(tunnel),
    ...await measureEdits(tunnel, await open(startBareRelay)),
    ...await measureLongLink(await open(startPinnace, "delay")),
    besideDownloads: await measureNarrowLink(context, "downloads"),
    besideUploads: await measureNarrowLink(context, "uploads"),
  };
}

export async function measureEnvoyTunnel(context: BenchContext): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const open = await prepare(context, stack);
  const tunnel = await open(startEnvoy);
  return {
    ...await measureConnections(tunnel),
    ...await measureTraffic(tunnel),
    ...await measureLongLink(await open(startEnvoy, "delay")),
  };
}

export async function measureBareRelay(context: BenchContext): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const open = await prepare(context, stack);
  return await measureTraffic(await open(startBareRelay));
}

/** Starts the backend, and returns a function that opens a tunnel to it. */
async function prepare(context: BenchContext, stack: AsyncDisposableStack) {
  const { server: tls } = await issueCertificates(context, "spiffe://bench/edge", "--client");
  const backend = freePort();
  stack.use(await ready("serve", loopback(backend)));
  return async <T extends Ends>(
    starter: Starter<T>,
    link?: "delay" | "narrow",
  ): Promise<Tunnel<T>> => {
    const entry = freePort();
    const accept = freePort();
    const dial = link === undefined ? accept : freePort();
    if (link !== undefined) stack.use(await ready(link, loopback(dial), loopback(accept)));
    const ends = await starter({ context, stack, tls, entry, accept, dial, backend });
    await ends.site.expect("the tunnel carries a connection", async () => {
      await using client = start("tcpload", ["ping", loopback(entry), "50ms"]);
      return (await client.end()).success;
    }, { every: 100 });
    return { ...ends, entry: loopback(entry), backend: loopback(backend) };
  };
}

async function ready(...args: string[]): Promise<Process> {
  const process = start("tcpload", args);
  await waitForEvent(process, "ready");
  return process;
}

/** Returns the milliseconds of one operation, and the CPU time of both ends for it. */
async function time({ hub, site, entry }: Tunnel, mode: string, duration = "2s") {
  const cpu = () => usageOf(hub).cpu + usageOf(site).cpu;
  await using client = start("tcpload", [mode, entry, duration]);
  await waitForEvent(client, "warm");
  const before = cpu();
  const done = await waitForEvent<Record<"count" | "mean" | "median", number>>(client, "done");
  return { ...done, cpu: (cpu() - before) / done.count };
}

async function measureTraffic(tunnel: Tunnel): Promise<Figures> {
  const ping = await time(tunnel, "ping");
  const download = await time(tunnel, "download");
  const upload = await time(tunnel, "upload");
  return {
    roundTrip: ping.median * 1000,
    roundTripCpu: ping.cpu * 1000,
    download: download.mean * BLOCKS_PER_GB / 1000,
    upload: upload.mean * BLOCKS_PER_GB / 1000,
    bulkCpu: (download.cpu + upload.cpu) / 2 * BLOCKS_PER_GB / 1000,
  };
}

/** Runs first, because memory that other traffic has freed would hide the growth. */
async function measureConnections(tunnel: Tunnel): Promise<Figures> {
  const { hub, site, entry } = tunnel;
  await Promise.all([hub, site].map(waitUntilIdle));
  const before = { hub: usageOf(hub).memory, site: usageOf(site).memory };
  await using _clients = await ready("hold", entry, "1000");
  return {
    hubMemory: usageOf(hub).memory - before.hub,
    siteMemory: usageOf(site).memory - before.site,
    newConnection: (await time(tunnel, "connect", "1s")).median * 1000,
  };
}

async function measureLongLink(tunnel: Tunnel): Promise<Figures> {
  const { mean } = await time(tunnel, "download", "3s");
  return { longLink: 1e6 / (mean * BLOCKS_PER_GB) };
}

/** Returns the time of a small request on a full link, relative to a like link without a tunnel. */
async function measureNarrowLink(
  context: BenchContext,
  load: "downloads" | "uploads",
): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const open = await prepare(context, stack);
  const tunnel = await open(startPinnace, "narrow");
  const direct = loopback(freePort());
  stack.use(await ready("narrow", direct, tunnel.backend));
  const request = async (entry: string) => {
    await using _transfers = await ready(load, entry, "8");
    return (await time({ ...tunnel, entry }, "connect", "8s")).median;
  };
  const [tunnelled, plain] = await Promise.all([request(tunnel.entry), request(direct)]);
  return tunnelled / plain;
}

/**
 * Times edits from the edge's file to a client of the receiver. The load on `other` keeps the cores
 * as busy, but not Pinnace's threads, so it shows the most that a thread for tunnels could gain.
 */
async function measureEdits(tunnel: Tunnel<PinnaceEnds>, other: Tunnel): Promise<Figures> {
  await using client = startLoad(tunnel.receiver.address, {
    services: SERVICES,
    streams: 1,
    mode: "delta",
  });
  await waitForEvent(client, "round");
  let round = 0;
  const edit = async (loaded?: Tunnel) => {
    await using load = loaded && await ready("flood", loaded.entry, "4");
    await pause(250);
    const { renamedAt } = tunnel.edge.change();
    const { at } = await waitForEvent(client, "round", ++round);
    if (load?.ended !== undefined) throw new Error(load.describe());
    return at - renamedAt!;
  };
  const idle: number[] = [];
  const loaded: number[] = [];
  const beside: number[] = [];
  for (let count = 0; count < EDITS; count++) {
    idle.push(await edit());
    loaded.push(await edit(tunnel));
    beside.push(await edit(other));
  }
  return {
    idleEdit: median(idle),
    loadedEdit: median(loaded) / median(idle),
    besideEdit: median(beside) / median(idle),
    peak: Math.max(usageOf(tunnel.hub).peak, usageOf(tunnel.site).peak),
  };
}
