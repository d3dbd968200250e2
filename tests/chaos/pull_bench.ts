/**
 * A Pinnace that pulls from a well-behaved edge and from hostile servers, which respond correctly
 * at first and then fail. Its peers must receive every revision of the edge.
 *
 * @module
 */
import { Pinnace } from "../interop/lib/pinnace.ts";
import { freePorts } from "../interop/lib/ports.ts";
import { pause } from "../interop/lib/wait.ts";
import { type CheckResult, memoryOf, node, timeLimit } from "./bench.ts";
import { Edge } from "./honest_edge.ts";
import { witnessOf } from "./witness.ts";

export interface PullChaosOptions {
  readonly short: boolean;
  readonly seconds: number;
  readonly seed: number;
}

/** The number of concurrent hostile servers. */
const SERVERS = 16;

/** Milliseconds within which a server's misbehaviour must end its stream. */
const DETECT_WITHIN = 5000;

/** The maximum event loop delay in milliseconds. */
const MAX_LOOP_DELAY = 2000;

/** The maximum latency of a change after the attack, in milliseconds. */
const MAX_LATENCY = 2000;

/** Pulls from hostile servers for `seconds` and returns the results of the checks. */
export async function pullChaos(
  { short, seconds, seed }: PullChaosOptions,
): Promise<CheckResult[]> {
  await using stack = new AsyncDisposableStack();
  const [, ...ports] = freePorts(SERVERS + 1);
  const servers = ports.map((port, i) =>
    stack.use(node("hostile_sink.mjs", { port, seed: seed * SERVERS + i, answer: "ads" }))
  );
  const peers: Parameters<typeof witnessOf>[0][number][] = [];
  const edge = stack.use(await Edge.start(1, [], witnessOf(peers)));
  const tier = stack.use(
    await Pinnace.start({
      instance: "tier",
      services: [],
      include: [
        `xds://${edge.address}`,
        ...ports.map((port) => ({
          xds: `127.0.0.1:${port}`,
          namespaces: ["hostile"],
          warmup: "0s",
        })),
      ],
      log: { level: "error", format: "json" },
    }),
  );
  const honest = stack.use(node("honest.mjs", { port: Number(tier.address.split(":")[1]) }));
  peers.push({ pinnace: tier, pid: tier.process.pid, honest });
  await edge.settled();
  const before = await memoryOf(tier.process.pid);
  await pause(seconds * 1000);
  const took = await edge.change();
  const maxLatency = timeLimit(MAX_LATENCY, short);
  const lines = servers.map(({ objects }) => objects);
  const ways = new Map<string, number>();
  for (const { fails } of lines.flat()) {
    if (typeof fails === "string") ways.set(fails, (ways.get(fails) ?? 0) + 1);
  }
  const ignored = lines.map((of) => of.at(-1)!)
    .filter(({ visible, at }) => visible === true && Date.now() - Number(at) > DETECT_WITHIN);
  // The timeout for a mute server is longer than this scenario.
  const once = lines.filter((of) =>
    of.filter(({ opened }) => opened).length < 2 && of.at(-1)?.fails !== "mute"
  );
  const maxDelay = timeLimit(MAX_LOOP_DELAY, short) / 1000;
  const late = (await tier.metrics()).sum("pinnace_event_loop_delay_seconds");
  const dialled = lines.map((of) => of.filter(({ opened }) => opened).length);
  return [
    {
      ok: tier.process.ended === undefined && once.length === 0 && ignored.length === 0,
      what: `hostile servers: ${dialled.reduce((sum, n) => sum + n)} sessions, ` +
        `${Math.min(...dialled)} to ${Math.max(...dialled)} per server; ` +
        `undetected: ${JSON.stringify(ignored)}; never retried: ${JSON.stringify(once)}; ${
          JSON.stringify(Object.fromEntries(ways))
        }` +
        `${tier.process.ended === undefined ? "" : `; ${tier.process.describe()}`}`,
    },
    {
      ok: took !== undefined && took <= maxLatency,
      what: "a change at the well-behaved server " +
        `${
          took === undefined ? "was lost" : `reached every peer in ${took} ms`
        } (limit ${maxLatency})`,
    },
    await edge.verdict(),
    {
      ok: late <= maxDelay,
      what: `max event loop delay ${late.toFixed(3)} s (limit ${maxDelay}); memory ` +
        `${Math.round(before / 1e6)} MB before, ` +
        `${Math.round(await memoryOf(tier.process.pid) / 1e6)} MB after`,
    },
  ];
}
