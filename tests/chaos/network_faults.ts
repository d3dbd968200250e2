/**
 * Peers that are slowed, frozen and cut by a proxy, beside honest ones that must not notice.
 *
 * @module
 */
import { pause, until } from "../interop/lib/wait.ts";
import type { Finding, PartOptions } from "./bench.ts";
import type { NetworkFault } from "./faulty_proxy.ts";
import { type ProxiedBench, startProxiedBench } from "./proxied_bench.ts";

/** Enough for a response that is larger than a stream's first window. */
const SERVICES = 400;

/** The peers that go through no proxy. */
const DIRECT = 5;

/** A ping every 30 s, 20 s for its answer, and some room: by then a frozen peer is gone. Seconds. */
const GIVEN_UP = 65;

/** The longest back-off of a link, and time for its push. Milliseconds. */
const BACK_WITHIN = 40_000;

/** Each fault in turn on every kind of link; says what had to hold. */
export async function* networkFaults(
  { short, seed, seconds = short ? 2 : 70 }: PartOptions,
): AsyncIterable<Finding> {
  await using site = await startProxiedBench({ seed, services: SERVICES, peers: DIRECT });
  const before = await openAt(site);
  for (const fault of ["slowed", "frozen", "cut"] as const) {
    yield* suffer(site, fault, seconds);
    const took = await site.caughtUp();
    await until(
      `after being ${fault}, what was open before is: ${JSON.stringify(before)}`,
      async () => {
        const open = JSON.stringify(await openAt(site));
        if (open !== JSON.stringify(before)) throw new Error(open);
        return true;
      },
    );
    yield {
      ok: took <= BACK_WITHIN,
      what: `${fault} no more: all have the newest after ${took} ms (at most ${BACK_WITHIN}); ` +
        `${before.streams} streams and ${before.connections} connections, as before`,
    };
  }
  yield* await site.bench.verdicts();
  yield site.bench.latency({ short });
}

/** A slow link carries on without dialling anew; the others must show that the fault was one. */
async function* suffer(
  site: ProxiedBench,
  fault: NetworkFault,
  seconds: number,
): AsyncIterable<Finding> {
  const { bench, links } = site;
  const accepted = links.map(({ proxy }) => proxy.accepted);
  site.fail(fault);
  const last = bench.revision;
  await pause(seconds * 1000);
  await until("a further revision is published", () => bench.revision > last + 1);
  if (fault === "slowed") await Promise.all(links.map(({ peers }) => peers.reach(last + 1)));
  for (const [i, { name, proxy, peers }] of links.entries()) {
    const newest = await peers.newest();
    const dialled = proxy.accepted - accepted[i]!;
    yield {
      ok: fault === "slowed" ? dialled === 0 : Math.max(...newest) <= last,
      what:
        `${name} ${fault} for ${seconds} s: ${bench.revision - Math.min(...newest)} revisions ` +
        `behind, dialled anew ${dialled} times`,
    };
  }
  if (fault !== "slowed" && seconds >= GIVEN_UP) {
    const { peers } = await bench.pinnace.status() as { peers: { node?: string }[] };
    const left = peers.filter(({ node }) => node !== undefined).length - DIRECT;
    yield { ok: left === 0, what: `${fault} peers are given up: ${left} are left` };
  }
  site.fail(undefined);
}

async function openAt({ bench }: ProxiedBench) {
  const metrics = await bench.pinnace.metrics();
  return {
    streams: metrics.sum("pinnace_streams"),
    connections: metrics.sum("pinnace_connections"),
  };
}
