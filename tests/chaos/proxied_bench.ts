/**
 * A test bed with every kind of link behind a proxy: inbound clients, a dial-out to a receiver, and
 * another Pinnace that pulls. The test bed's own well-behaved peers connect directly.
 *
 * @module
 */
import { Pinnace } from "../interop/lib/pinnace.ts";
import { freePort } from "../interop/lib/ports.ts";
import { Bench, type BenchOptions, honestPeers, portOf } from "./bench.ts";
import { FaultyProxy, type NetworkFault } from "./faulty_proxy.ts";
import type { HonestPeers } from "./honest_peers.ts";

/** A proxy and the peers downstream of it. */
export interface Link {
  readonly name: string;
  readonly proxy: FaultyProxy;
  readonly peers: HonestPeers;
}

export interface ProxiedBench extends AsyncDisposable {
  readonly bench: Bench;
  readonly receiver: Pinnace;
  readonly links: readonly Link[];
  /** Sets or clears the fault of every proxy. */
  fail(fault: NetworkFault | undefined): void;
  /**
   * Waits until the last revision has crossed every proxy. Returns the time taken in milliseconds.
   */
  caughtUp(): Promise<number>;
}

/**
 * Starts the test bed and waits until every peer is served. `receive` holds extra receiver
 * settings.
 */
export async function startProxiedBench(
  { seed, receive, ...options }: BenchOptions & {
    readonly seed: number;
    readonly receive?: object;
  },
): Promise<ProxiedBench> {
  await using opened = new AsyncDisposableStack();
  const proxyTo = (port: number) => opened.use(new FaultyProxy(port, seed++));
  const log = { level: "info", format: "json" };
  const start = async (config: object) =>
    opened.use(await Pinnace.start({ services: [], log, ...config }, options));
  const port = freePort();
  const address = `127.0.0.1:${port}`;
  const receiver = await start({ instance: "receiver", receive: { address, ...receive } });
  const sink = proxyTo(port);
  const bench = opened.use(await Bench.start({ ...options, sink: sink.port }));
  const [clients, pull] = [proxyTo(portOf(bench.pinnace)), proxyTo(portOf(bench.pinnace))];
  const tier = await start({ instance: "tier", include: [`xds://127.0.0.1:${pull.port}`] });
  const links = [
    { name: "clients", proxy: clients, peers: opened.use(honestPeers(clients.port)) },
    { name: "dial-out", proxy: sink, peers: opened.use(honestPeers(portOf(receiver), 1)) },
    { name: "pull", proxy: pull, peers: opened.use(honestPeers(portOf(tier), 1)) },
  ];
  const fail = (fault: NetworkFault | undefined) => {
    for (const { proxy } of links) proxy.fault = fault;
  };
  const caughtUp = async () => {
    const began = performance.now();
    await Promise.all(links.map(({ peers }) => peers.reach(bench.revision)));
    return Math.round(performance.now() - began);
  };
  await caughtUp();
  const held = opened.move();
  return {
    bench,
    receiver,
    links,
    fail,
    caughtUp,
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}
