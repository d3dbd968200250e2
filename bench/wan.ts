/**
 * Counts the TCP bytes between two Pinnace processes, in both directions: for the first sync, and
 * for a reconnect with nothing changed.
 *
 * @module
 */
import { KINDS } from "../lib/base/model/kind.ts";
import { freePorts } from "../tests/interop/lib/ports.ts";
import { Relay } from "../tests/core/net/dial/relay.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, type GeneratedConfig, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT } from "./programs.ts";

/** The cost of one link, in bytes. */
interface LinkBytes {
  readonly first: number;
  /** The messages of the first sync before compression, without requests and framing. */
  readonly uncompressed: number;
  readonly resume: number;
}

/** Measures usual services, small ones whose version hashes weigh most, and ten times as many. */
export async function measureWan(context: BenchContext): Promise<Figures> {
  const sites = [
    { services: 1000 },
    { services: 1000, serviceYaml: smallService },
    { services: 10_000, serviceYaml: smallService },
  ];
  const results = await Promise.allSettled(sites.map((site) => measureLinks(context, site)));
  const [usual, small, tenfold] = results.map((result) => {
    if (result.status === "rejected") throw result.reason;
    return result.value;
  });
  const share = ({ first, uncompressed }: LinkBytes) => first / uncompressed;
  return {
    syncBytes: usual!.push.first / 1000,
    syncShare: share(usual!.push),
    smallShare: share(small!.push),
    pullShare: Math.max(share(usual!.pull), share(small!.pull)),
    resumeBytes: usual!.push.resume / 1000,
    resumeTenfold: tenfold!.push.resume / 1000,
    pullResume: tenfold!.pull.resume / 1000,
  };
}

/** Runs an edge that pushes to a receiver, and that a third Pinnace pulls from. */
async function measureLinks(context: BenchContext, site: GeneratedConfig) {
  const [receivePort] = freePorts(1);
  await using pushRelay = await Relay.start(receivePort!);
  const receive = `127.0.0.1:${receivePort}`;
  await using receiver = await PinnaceServer.start(context, { services: 0, settings: { receive } });
  const settings = { instance: "edge", sinks: [`127.0.0.1:${pushRelay.port}`] };
  await using edge = await PinnaceServer.start(context, { ...site, settings });
  await using pullRelay = await Relay.start(Number(edge.address.split(":")[1]));
  const include = ["services", `xds://127.0.0.1:${pullRelay.port}`];
  await using puller = await PinnaceServer.start(context, { services: 0, settings: { include } });
  const relays = [pushRelay, pullRelay];
  const synced = (after: number) =>
    edge.process.expect("both streams have acknowledged every kind", async () => {
      const { peers } = await edge.status();
      const done = peers.filter(({ key, subscriptions }) =>
        key > after && subscriptions.filter(({ acks }) => acks > 0).length >= KINDS.length
      );
      return done.length === relays.length && done;
    }, LONG_WAIT);
  const streams = await synced(0);
  const first = relays.map(({ bytes }) => bytes);
  for (const relay of relays) relay.cut();
  await synced(Math.max(...streams.map(({ key }) => key)));
  for (const holder of [receiver, puller]) {
    // A push is acknowledged before it is published.
    await holder.process.expect(`${site.services} services are published`, async () => {
      return (await holder.status()).snapshot?.resources["ServiceEntry"] === site.services;
    }, LONG_WAIT);
  }
  const [push, pull] = ["mcp-sink", "ads-delta"].map((protocol, at): LinkBytes => ({
    first: first[at]!,
    uncompressed: streams.find((one) => one.protocol === protocol)!.bytesSent,
    resume: relays[at]!.bytes - first[at]!,
  }));
  return { push: push!, pull: pull! };
}

function smallService(number: number): string {
  return `
  - name: svc-${number}
    hosts: [svc-${number}.example.com]
    ports: [80/HTTP]
    endpoints: [10.${number % 251}.${(number * 7) % 241}.${1 + (number * 31) % 239}]`;
}
