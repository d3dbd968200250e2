/**
 * Measures one run of a server under load: the initial snapshot, followed by a series of changes.
 *
 * @module
 */
import type { Process } from "../tests/interop/lib/process.ts";
import { type Figures, median } from "./figures.ts";
import { type Load, startLoad } from "./load.ts";
import { pause, usageOf, waitForEvent, waitUntilIdle } from "./programs.ts";

/** Milliseconds before each change. Pinnace would debounce one that follows another closely. */
const CHANGE_GAP = 300;

/** A change in progress. Times are in milliseconds since the epoch. */
export interface Change {
  /** When the configuration file was renamed. Set only for Pinnace. */
  readonly renamedAt?: number;
  /** Call this only after every client has the change, so that the query does not slow the push. */
  readonly publishedAt: () => Promise<number>;
}

/** A running contender. */
export interface Server extends AsyncDisposable {
  readonly address: string;
  readonly process: Process;
  /** Changes one resource. */
  change(): Change | Promise<Change>;
  /** Absent if the server stores nothing, so that a restart is the same as its first start. */
  restart?(): Promise<void>;
}

export interface PushWorkload extends Load {
  /** Number of changes. The reported figures are medians over them. */
  readonly changes: number;
  /** Whether to connect new clients at the end, to measure a warm server. */
  readonly again?: boolean;
  /** Whether all clients finally connect again, at the same time. */
  readonly reconnect?: boolean;
  /** Whether to restart the server at the end, and connect new clients. */
  readonly restart?: boolean;
}

/** Measures a newly started server. Throws if clients do not receive the expected resources. */
export async function measurePushes(server: Server, workload: PushWorkload): Promise<Figures> {
  await waitUntilIdle(server.process);
  const unasked = usageOf(server.process).peak;
  const figures = await withClients(server, workload, async (clients, cold) => {
    const handshakes = workload.tls && { connect: await timeToConnect(clients) };
    return { ...await measureChanges(server, clients, workload), unasked, cold, ...handshakes };
  });
  if (workload.reconnect === true) {
    return { ...figures, ...await measureReconnect(server, workload) };
  }
  if (workload.restart === true) {
    if (server.restart === undefined) return { ...figures, restarted: figures.cold! };
    await server.restart();
    return await withClients(server, workload, (_, restarted) => ({ ...figures, restarted }));
  }
  if (workload.again !== true) return figures;
  return await withClients(server, workload, (_, warm) => ({ ...figures, warm }));
}

/** The clients come from different addresses, as a fleet does, and offer no versions. */
function measureReconnect(server: Server, load: Load): Promise<Figures> {
  return withClients(server, { ...load, atOnce: true }, async (clients, snapshot) => {
    const reconnect = await timeToConnect(clients);
    return { reconnect, reconnectAcked: reconnect + snapshot };
  });
}

async function timeToConnect(clients: Process): Promise<number> {
  const ready = await waitForEvent(clients, "ready");
  const asked = await waitForEvent(clients, "asked");
  return asked.at - ready.at;
}

async function withClients(
  server: Server,
  load: Load,
  then: (clients: Process, first: number) => Figures | Promise<Figures>,
): Promise<Figures> {
  await waitUntilIdle(server.process);
  await using clients = startLoad(server.address, load);
  const { at, resources } = await waitForEvent(clients, "round");
  const expected = load.pick ?? load.services;
  if (load.mode !== "tcp" && resources !== expected * load.streams) {
    throw new Error(
      `${load.streams} clients received ${resources} resources; expected ${expected} each`,
    );
  }
  await waitUntilIdle(server.process);
  return await then(clients, at - (await waitForEvent(clients, "asked")).at);
}

async function measureChanges(
  server: Server,
  clients: Process,
  workload: PushWorkload,
): Promise<Figures> {
  if (workload.changes === 0) return {};
  const [publish, file, sent]: [number[], number[], number[]] = [[], [], []];
  const isFullState = workload.agent === undefined &&
    (workload.mode === "sotw" || workload.mode === "mcp");
  const minResources = workload.streams * (isFullState ? workload.services : 1);
  const before = usageOf(server.process);
  for (let round = 1; round <= workload.changes; round++) {
    await pause(CHANGE_GAP);
    const { renamedAt, publishedAt } = await server.change();
    const { at, bytes, resources } = await waitForEvent(clients, "round", round);
    const published = await publishedAt();
    if (at < published || (workload.mode !== "tcp" && resources < minResources)) {
      throw new Error(`round ${round} of ${server.process.name} did not deliver the change`);
    }
    publish.push(at - published);
    sent.push(bytes / 1e6);
    if (renamedAt !== undefined) file.push(at - renamedAt);
    await waitUntilIdle(server.process);
  }
  const { cpu, peak } = usageOf(server.process);
  return {
    publish: median(publish),
    ...(file.length > 0 && { file: median(file) }),
    cpu: (cpu - before.cpu) / workload.changes,
    peak,
    sent: median(sent),
  };
}
