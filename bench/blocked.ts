/**
 * Measures what blocked objects cost the others: the time from an edit at an edge until a client of
 * the receiver has it.
 *
 * @module
 */
import { type Figures, median } from "./figures.ts";
import { startLoad } from "./load.ts";
import { type BenchContext, NAMESPACE, PinnaceServer, usualService } from "./pinnace_server.ts";
import { LONG_WAIT, pause, waitForEvent, waitUntilIdle } from "./programs.ts";
import { freePorts } from "../tests/interop/lib/ports.ts";

const SERVICES = 10_000;
const BLOCKED = 100;
const EDITS = 21;

/** Alternates between two pairs of edge and receiver, so that both meet the same noise. */
export async function measureBlocked(context: BenchContext): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const editClean = await startPair(context, 0, stack);
  const editBlocked = await startPair(context, BLOCKED, stack);
  const clean: number[] = [];
  const blocked: number[] = [];
  for (let round = 1; round <= EDITS; round++) {
    clean.push(await editClean(round));
    blocked.push(await editBlocked(round));
  }
  return { file: median(blocked), blockedSlowdown: median(blocked) / median(clean) };
}

/** Returns a function that times one edit. The first `blocked` services have a forbidden namespace. */
async function startPair(
  context: BenchContext,
  blocked: number,
  stack: AsyncDisposableStack,
): Promise<(round: number) => Promise<number>> {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const receive = { address, warmup: "0s", from: [{ source: "*", namespaces: [NAMESPACE] }] };
  const receiver = stack.use(
    await PinnaceServer.start(context, { services: 0, settings: { receive } }),
  );
  const edge = stack.use(
    await PinnaceServer.start(context, {
      services: SERVICES,
      settings: { instance: "edge", sinks: [address] },
      serviceYaml: (number, revision) => {
        const text = usualService(number, revision);
        return number < blocked ? text.replace(`namespace: ${NAMESPACE}`, "namespace: typo") : text;
      },
    }),
  );
  const services = SERVICES - blocked;
  await edge.process.expect(
    "the receiver has judged every service",
    async () =>
      (await receiver.status()).snapshot?.resources["ServiceEntry"] === services &&
      ((await edge.status()).blocked?.count ?? 0) === blocked,
    LONG_WAIT,
  );
  const client = stack.use(startLoad(receiver.address, { services, streams: 1, mode: "delta" }));
  await waitForEvent(client, "round");
  await waitUntilIdle(receiver.process);
  return async (round) => {
    await pause(400);
    const { renamedAt } = edge.change();
    return (await waitForEvent(client, "round", round)).at - renamedAt!;
  };
}
