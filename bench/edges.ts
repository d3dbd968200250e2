/**
 * Many edges at one receiver with default limits. The edges run in this process, each with its own
 * name, connection and services.
 *
 * @module
 */
import { freePort } from "../tests/interop/lib/ports.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageOf, waitUntilIdle } from "./programs.ts";
import { plainService, SERVICES_PER_EDGE, SimulatedEdge } from "./simulated_edge.ts";

/** Edges that change one endpoint in turn, and the milliseconds between an ACK and the next. */
const [CHANGES, CHANGE_GAP] = [20, 50];

const now = () => performance.now();

/** Measures the first sync, a reconnect after a cut and after a restart, and single changes. */
export async function measureEdges(context: BenchContext, count = 1000): Promise<Figures> {
  const port = freePort();
  const settings = { receive: `127.0.0.1:${port}` };
  await using receiver = await PinnaceServer.start(context, { services: 0, settings });
  const { memory: empty } = usageOf(receiver.process);
  const connect = async () => {
    const connection = await Deno.connect({ hostname: "127.0.0.1", port });
    connection.setNoDelay(true);
    return connection;
  };
  const edges = Array.from({ length: count }, (_, edge) => {
    const services = Array.from({ length: SERVICES_PER_EDGE }, (_, at) => plainService(edge, at));
    return new SimulatedEdge({ instance: `edge-${edge}`, services, connect });
  });
  const cutAll = () => edges.forEach((edge) => edge.cut());
  using _ = { [Symbol.dispose]: cutAll };
  const synced = () =>
    receiver.process.expect("every edge is in sync", () => edges.every((edge) => edge.isSynced), {
      ...LONG_WAIT,
      every: 5,
    });
  /** Returns the time until all edges are in sync, and the receiver's CPU time until it rests. */
  const connectAll = async () => {
    const [from, { cpu }] = [now(), usageOf(receiver.process)];
    for (const edge of edges) edge.dial();
    await synced();
    const time = now() - from;
    await waitUntilIdle(receiver.process);
    const used = usageOf(receiver.process).cpu - cpu;
    const services = (await receiver.status()).snapshot!.resources["ServiceEntry"];
    if (services !== count * SERVICES_PER_EDGE) throw new Error(`${services} services arrived`);
    return { time, cpu: used };
  };
  const failures = () => edges.reduce((sum, edge) => sum + edge.failures, 0);

  const first = await connectAll();
  const firstRedials = failures();
  const before = usageOf(receiver.process);
  for (let change = 0; change < CHANGES; change++) {
    edges[Math.floor(change * count / CHANGES)]!.edit();
    await synced();
    await pause(CHANGE_GAP);
  }
  await waitUntilIdle(receiver.process);
  const cpu = (usageOf(receiver.process).cpu - before.cpu) / CHANGES;
  cutAll();
  const cut = await connectAll();
  const { peak } = usageOf(receiver.process);

  cutAll();
  await receiver.process[Symbol.asyncDispose]();
  const from = now();
  await receiver.serve();
  const [start, startCpu] = [now() - from, usageOf(receiver.process).cpu];
  const restart = await connectAll();
  return {
    edgesFirst: first.time,
    edgesFirstCpu: first.cpu,
    edgesCut: cut.time,
    edgesCutCpu: cut.cpu,
    edgesRestart: start + restart.time,
    edgesRestartCpu: startCpu + restart.cpu,
    firstRedials,
    redials: failures() - firstRedials,
    cpu,
    perEdge: (before.memory - empty) * 1000 / count,
    peak: Math.max(peak, usageOf(receiver.process).peak),
  };
}
