/**
 * Many edges at one receiver with default limits. The edges run in this process. Each has its own
 * name, connection and services, and dials with Pinnace's own code, timeouts and backoff.
 *
 * @module
 */
import { systemClock } from "../lib/base/clock.ts";
import { convertService } from "../lib/convert/convert.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../lib/model/kind.ts";
import { dialTarget } from "../lib/net/dial/dial_target.ts";
import type { PushStream } from "../lib/net/grpc/push_stream.ts";
import { Sender } from "../lib/net/grpc/sender.ts";
import { collectionResolver } from "../lib/protocol/resolve.ts";
import { Sessions } from "../lib/server/session/sessions.ts";
import { SinkDialer } from "../lib/sinks/mcp/dialer.ts";
import { SnapshotCache } from "../lib/snapshot/cache.ts";
import { Collection } from "../lib/snapshot/collection.ts";
import { emptySnapshot } from "../lib/snapshot/snapshot.ts";
import { endpoint, service } from "../tests/convert/service.ts";
import { freePort } from "../tests/interop/lib/ports.ts";
import { quietObserver } from "../tests/server/quiet_observer.ts";
import { SETTINGS } from "../tests/snapshot/snapshots.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageOf, waitUntilIdle } from "./programs.ts";

const SERVICES_PER_EDGE = 10;

/** Edges that change one endpoint in turn, and the milliseconds between an ACK and the next. */
const [CHANGES, CHANGE_GAP] = [20, 50];

const now = () => performance.now();

/** Measures the first sync, a reconnect after a cut and after a restart, and single changes. */
export async function measureEdges(context: BenchContext, count = 1000): Promise<Figures> {
  const port = freePort();
  const settings = { receive: `127.0.0.1:${port}` };
  await using receiver = await PinnaceServer.start(context, { services: 0, settings });
  const { memory: empty } = usageOf(receiver.process);
  using sender = new Sender({ now });
  const edges = Array.from({ length: count }, (_, at) => new Edge(at, port, sender));
  const cutAll = () => Promise.all(edges.map((edge) => edge.cut()));
  await using _ = { [Symbol.asyncDispose]: async () => void await cutAll() };
  const synced = () =>
    receiver.process.expect("every edge is in sync", () => edges.every((edge) => edge.isSynced), {
      ...LONG_WAIT,
      every: 5,
    });
  /** Returns the time until all edges are in sync, and the receiver's CPU time until it rests. */
  const connectAll = async () => {
    const [from, { cpu }] = [now(), usageOf(receiver.process)];
    for (const edge of edges) edge.connect();
    await synced();
    const time = now() - from;
    await waitUntilIdle(receiver.process);
    const used = usageOf(receiver.process).cpu - cpu;
    const services = (await receiver.status()).snapshot!.resources["ServiceEntry"];
    if (services !== count * SERVICES_PER_EDGE) throw new Error(`${services} services arrived`);
    return { time, cpu: used };
  };

  const first = await connectAll();
  const before = usageOf(receiver.process);
  for (let change = 0; change < CHANGES; change++) {
    edges[Math.floor(change * count / CHANGES)]!.publish(1);
    await synced();
    await pause(CHANGE_GAP);
  }
  await waitUntilIdle(receiver.process);
  const cpu = (usageOf(receiver.process).cpu - before.cpu) / CHANGES;
  await cutAll();
  const cut = await connectAll();
  const { peak } = usageOf(receiver.process);

  await Promise.all([receiver.process[Symbol.asyncDispose](), cutAll()]);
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
    redials: edges.reduce((sum, { failures }) => sum + failures, 0),
    cpu,
    perEdge: (before.memory - empty) * 1000 / count,
    peak: Math.max(peak, usageOf(receiver.process).peak),
  };
}

/** The publishing and dialling parts of one edge. */
class Edge {
  /** Dials and streams that failed without being cut. */
  failures = 0;
  readonly #number: number;
  readonly #port: number;
  readonly #cache = new SnapshotCache();
  readonly #sessions: Sessions;
  /** The collections whose latest state the present stream has not acknowledged. */
  #unacked = new Set<string>();
  #dialer: SinkDialer | undefined;
  #stream: PushStream | undefined;

  constructor(number: number, port: number, sender: Sender) {
    this.#number = number;
    this.#port = port;
    this.#sessions = new Sessions({
      ...{ targets: this.#cache, sender, clock: systemClock },
      observer: {
        ...quietObserver,
        event: (_, { kind, type }) => {
          if (kind === "ack") this.#unacked.delete(type);
        },
      },
    });
    this.publish(0);
  }

  get isSynced(): boolean {
    return this.#unacked.size === 0;
  }

  /** Publishes the services. The revision changes one endpoint of the first. */
  publish(revision: number): void {
    const resources = Array.from({ length: SERVICES_PER_EDGE }, (_, at) => {
      const name = `svc-${at}-${this.#number}`;
      const net = `${this.#number >> 8}.${this.#number & 255}.${at + 1}`;
      return convertService(service({
        ...{ name, namespace: "edge", hosts: [`${name}.edge.example`] },
        endpoints: [10, at === 0 ? 11 + revision : 11].map((first) =>
          endpoint({ address: `${first}.${net}` })
        ),
      })).resource!;
    });
    const empty = emptySnapshot(SETTINGS);
    const entries = Collection.of(MCP_RESOURCE_TYPE_URL, resources);
    const collections = new Map(empty.collections).set("ServiceEntry", entries);
    this.#unacked.add(KINDS.find(({ kind }) => kind === "ServiceEntry")!.collection);
    this.#cache.publish({ snapshot: { ...empty, collections }, changedAt: Date.now() });
  }

  /** Dials at once, without the jitter that spreads the reconnects of real edges. */
  connect(): void {
    const expectAll = () => this.#unacked = new Set(KINDS.map(({ collection }) => collection));
    const address = { host: "127.0.0.1", port: this.#port, headers: {} };
    const target = { ...address, name: "receiver", heartbeat: 30_000, collections: [], wave: 1 };
    expectAll();
    this.#dialer = new SinkDialer(target, {
      ...{ instance: `edge-${this.#number}`, sessions: this.#sessions },
      ...{ clock: systemClock, random: Math.random, unresolved: () => {} },
      collections: () => collectionResolver({ unknownCollection: "empty" }),
      resolve: (host) => Promise.resolve([host]),
      dial: async (target, address, path, options) =>
        this.#stream = await dialTarget(target, address, path, { ...options, now }),
      observer: {
        up: () => {},
        down: (_a, _b, reason) => {
          if (Deno.env.get("WHY")) console.log(reason);
          this.failures++;
          expectAll();
        },
      },
    });
  }

  /** Drops the connection and stops dialling. */
  async cut(): Promise<void> {
    const stopped = this.#dialer?.[Symbol.asyncDispose]();
    this.#stream?.cut("the link is cut");
    this.#dialer = this.#stream = undefined;
    await stopped;
  }
}
