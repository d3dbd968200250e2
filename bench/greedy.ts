/**
 * Measures what a source at its limits costs another edge: the time from a change of all the edge's
 * services until the receiver publishes it.
 *
 * @module
 */
import type { ChangeEvent } from "../lib/app/admin/event_schema.ts";
import { freePort } from "../tests/interop/lib/ports.ts";
import { type Figures, median } from "./figures.ts";
import { densePush, fullPush, GreedySource } from "./greedy_source.ts";
import { type BenchContext, PinnaceServer, usualService } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageOf, waitUntilIdle } from "./programs.ts";

const EDGE = "edge";

/** Enough for the edge's push to need a validation worker. */
const SERVICES = 300;

const ROUNDS = 2;
const EDITS = 11;

/** Two revisions of each kind. Encoding them takes seconds, so all runs share them. */
let encoded: Readonly<Record<"densePushes" | "fullPushes", readonly Uint8Array[]>> | undefined;

/** Alternates between a silent source, refused pushes and accepted ones, on one receiver. */
export async function measureGreedy(context: BenchContext): Promise<Figures> {
  encoded ??= { densePushes: [0, 1].map(densePush), fullPushes: [0, 1].map(fullPush) };
  const { densePushes, fullPushes } = encoded;
  const address = `127.0.0.1:${freePort()}`;
  await using receiver = await PinnaceServer.start(context, {
    services: 0,
    settings: { receive: { address, warmup: "0s" } },
  });
  await using edge = await PinnaceServer.start(context, {
    services: SERVICES,
    serviceYaml: (number, revision) => usualService(number, revision % 2),
    settings: { instance: EDGE, sinks: [address] },
  });
  await publishedAfter(receiver, 0);
  using source = new GreedySource(address);
  let sent = 0;

  const timeBeside = async (pushes: readonly Uint8Array[], refusal?: string): Promise<number[]> => {
    let isDone = false;
    let isAnswered = false;
    const flood = async () => {
      while (!isDone) {
        const nack = await source.push(pushes[sent++ % pushes.length]!);
        const isExpected = refusal === undefined ? nack === undefined : nack?.includes(refusal);
        if (!isExpected) throw new Error(`unexpected answer: ${nack ?? "ACK"}`);
        isAnswered = true;
      }
    };
    const timing = timeEdits(edge, receiver, () => isAnswered).finally(() => isDone = true);
    const [times] = await Promise.all([timing, flood()]);
    await waitUntilIdle(receiver.process);
    return times;
  };

  // Warms up the compiler, which would otherwise slow the baseline.
  await timeEdits(edge, receiver);
  const alone: number[] = [];
  const dense: number[] = [];
  const full: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    alone.push(...await timeEdits(edge, receiver));
    dense.push(...await timeBeside(densePushes, "[receive/size]"));
    full.push(...await timeBeside(fullPushes));
  }
  return {
    besideSilent: median(alone),
    besideDense: median(dense) / median(alone),
    besideFull: median(full) / median(alone),
    besideWorst: Math.max(...dense, ...full),
    peak: usageOf(receiver.process).peak,
  };
}

/** Continues until `mayEnd`, so that the edits meet every stage of a slow push. */
async function timeEdits(
  edge: PinnaceServer,
  receiver: PinnaceServer,
  mayEnd: () => boolean = () => true,
): Promise<number[]> {
  const times: number[] = [];
  while (times.length < EDITS || !mayEnd()) {
    await pause(400);
    const renamedAt = edge.change(true).renamedAt!;
    times.push(await publishedAfter(receiver, renamedAt) - renamedAt);
  }
  return times;
}

/** Returns the time at which the receiver publishes a push of the edge. */
async function publishedAfter(receiver: PinnaceServer, after: number): Promise<number> {
  const isOfEdge = ({ at, causes }: ChangeEvent) =>
    Date.parse(at) >= after && causes.some((one) => one.kind === "source" && one.name === EDGE);
  const event = await receiver.process.expect("the edge's change is published", async () => {
    const answer = await fetch(`${receiver.admin}/api/v1/events?limit=5`);
    const events: ChangeEvent[] = (await answer.json()).events;
    return events.find(isOfEdge);
  }, { ...LONG_WAIT, every: 100 });
  return Date.parse(event.at);
}
