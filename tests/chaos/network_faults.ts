/**
 * Slows, freezes and cuts links with a proxy. Directly connected peers must be unaffected.
 *
 * @module
 */
import { pause, until } from "../interop/lib/wait.ts";
import { type CheckResult, type PartOptions, timeLimit } from "./bench.ts";
import type { NetworkFault } from "./faulty_proxy.ts";
import { type ProxiedBench, startProxiedBench } from "./proxied_bench.ts";

/** Enough services for a response to exceed a stream's initial flow-control window. */
const SERVICES = 400;

/** The number of directly connected peers. */
const DIRECT = 5;

/** Seconds until a frozen peer is dropped: a 30 s ping interval, a 20 s timeout and a margin. */
const DROPPED_AFTER = 65;

/** The longest reconnect backoff plus time for a push, in milliseconds. */
const RECOVERY_TIMEOUT = 40_000;

/** Applies each fault to every kind of link and yields the results of the checks. */
export async function* networkFaults(
  { short, seed, seconds = short ? 2 : 70 }: PartOptions,
): AsyncIterable<CheckResult> {
  await using site = await startProxiedBench({ seed, services: SERVICES, peers: DIRECT });
  const limit = timeLimit(RECOVERY_TIMEOUT, short);
  const before = await openCounts(site);
  for (const fault of ["slowed", "frozen", "cut"] as const) {
    yield* applyFault(site, fault, seconds);
    const took = await site.caughtUp();
    await until(
      `${fault} links recover to ${JSON.stringify(before)}`,
      async () => {
        const open = JSON.stringify(await openCounts(site));
        if (open !== JSON.stringify(before)) throw new Error(open);
        return true;
      },
    );
    yield {
      ok: took <= limit,
      what: `${fault} links restored: all caught up after ${took} ms (limit ${limit}); ` +
        `${before.streams} streams and ${before.connections} connections, as before`,
    };
  }
  yield* await site.bench.verdicts();
  yield site.bench.latency({ short });
}

/**
 * Applies a fault. A slowed link must continue without reconnecting; frozen and cut links must fall
 * behind.
 */
async function* applyFault(
  site: ProxiedBench,
  fault: NetworkFault,
  seconds: number,
): AsyncIterable<CheckResult> {
  const { bench, links } = site;
  const accepted = links.map(({ proxy }) => proxy.accepted);
  site.fail(fault);
  const last = bench.revision;
  await pause(seconds * 1000);
  await until("another revision is published", () => bench.revision > last + 1);
  if (fault === "slowed") await Promise.all(links.map(({ peers }) => peers.reach(last + 1)));
  for (const [i, { name, proxy, peers }] of links.entries()) {
    const newest = await peers.newest();
    const dialled = proxy.accepted - accepted[i]!;
    yield {
      ok: fault === "slowed" ? dialled === 0 : Math.max(...newest) <= last,
      what:
        `${name} ${fault} for ${seconds} s: ${bench.revision - Math.min(...newest)} revisions ` +
        `behind, ${dialled} reconnects`,
    };
  }
  if (fault !== "slowed" && seconds >= DROPPED_AFTER) {
    const { peers } = await bench.pinnace.status() as { peers: { node?: string }[] };
    const left = peers.filter(({ node }) => node !== undefined).length - DIRECT;
    yield { ok: left === 0, what: `${fault} peers are dropped: ${left} remain` };
  }
  site.fail(undefined);
}

async function openCounts({ bench }: ProxiedBench) {
  const metrics = await bench.pinnace.metrics();
  return {
    streams: metrics.sum("pinnace_streams"),
    connections: metrics.sum("pinnace_connections"),
  };
}
