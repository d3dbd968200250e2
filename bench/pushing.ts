/**
 * Measures one run of a server under load: the initial snapshot, followed by a series of changes.
 *
 * @module
 */
import type { Process } from "../tests/interop/lib/process.ts";
import { type Figures, median } from "./figures.ts";
import { type Load, startLoad } from "./load.ts";
import { calm, heard, usageOf } from "./programs.ts";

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
}

export interface Pushing extends Load {
  /** Number of changes. The reported figures are medians over them. */
  readonly changes: number;
  /** Whether to connect new clients at the end, to measure a warm server. */
  readonly again?: boolean;
}

/** Measures a newly started server. Throws if clients do not receive the expected resources. */
export async function measurePushes(server: Server, work: Pushing): Promise<Figures> {
  await calm(server.process);
  const unasked = usageOf(server.process).peak;
  const figures = await withClients(server, work, async (clients, cold) => {
    return { ...await measureChanges(server, clients, work), unasked, cold };
  });
  if (work.again !== true) return figures;
  return await withClients(server, work, (_, warm) => ({ ...figures, warm }));
}

async function withClients(
  server: Server,
  load: Load,
  then: (clients: Process, first: number) => Figures | Promise<Figures>,
): Promise<Figures> {
  await calm(server.process);
  await using clients = startLoad(server.address, load);
  const { at, resources } = await heard(clients, "round");
  if (load.mode !== "tcp" && resources !== load.services * load.streams) {
    throw new Error(
      `${load.streams} clients received ${resources} resources; expected ${load.services} each`,
    );
  }
  await calm(server.process);
  return await then(clients, at - (await heard(clients, "asked")).at);
}

async function measureChanges(server: Server, clients: Process, work: Pushing): Promise<Figures> {
  const [publish, file, sent]: [number[], number[], number[]] = [[], [], []];
  const isWhole = work.agent === undefined && (work.mode === "sotw" || work.mode === "mcp");
  const least = work.streams * (isWhole ? work.services : 1);
  const before = usageOf(server.process);
  for (let round = 1; round <= work.changes; round++) {
    const { renamedAt, publishedAt } = await server.change();
    const { at, bytes, resources } = await heard(clients, "round", round);
    const published = await publishedAt();
    if (at < published || (work.mode !== "tcp" && resources < least)) {
      throw new Error(`round ${round} of ${server.process.name} did not deliver the change`);
    }
    publish.push(at - published);
    sent.push(bytes / 1e6);
    if (renamedAt !== undefined) file.push(at - renamedAt);
    await calm(server.process);
  }
  const { cpu, peak } = usageOf(server.process);
  return {
    publish: median(publish),
    ...(file.length > 0 && { file: median(file) }),
    cpu: (cpu - before.cpu) / work.changes,
    peak,
    sent: median(sent),
  };
}
