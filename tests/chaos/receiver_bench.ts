/**
 * The test bed for hostile sources: a plaintext receiver, a TLS receiver, and two well-behaved
 * edges that connect to both. The peers of each receiver must receive every revision of both edges.
 *
 * @module
 */
import { Pinnace, type PinnaceConfig } from "../interop/lib/pinnace.ts";
import { freePorts } from "../interop/lib/ports.ts";
import { until } from "../interop/lib/wait.ts";
import {
  type CheckResult,
  node,
  type ScenarioOptions,
  settledMemoryOf,
  timeLimit,
  UNPACED,
} from "./bench.ts";
import { Edge } from "./honest_edge.ts";
import { TestCredentials } from "./credentials.ts";
import { HONEST_PEERS, isAlive, type Served, witnessOf } from "./witness.ts";

/** The receivers' message size limit in bytes, which the hostile sources know. */
const LIMIT = 16 * 1024 * 1024;

/** The maximum latency of a change after the attack, in milliseconds. */
const MAX_LATENCY = 2000;

/** The maximum event loop delay under attack, in milliseconds. */
const MAX_LOOP_DELAY = 2000;

/** Hostile sources that have valid certificates. */
const HOSTILE = ["hostile-1", "hostile-2", "hostile-3", "hostile-4"] as const;

/** The maximum number of sources that a receiver tracks. */
const MAX_SOURCES = 1000;

const RESOURCE_SINK = "/istio.mcp.v1alpha1.ResourceSink/EstablishResourceStream";

/** A receiver under attack, with its well-behaved peers. */
interface Target extends Served {
  readonly name: "plaintext" | "TLS";
  /** The ResourceSink port. */
  readonly port: number;
}

/** A source in the status response. */
interface SourceStatus {
  readonly name: string;
  readonly state: string;
}

export class ReceiverBench implements AsyncDisposable {
  readonly #credentials: TestCredentials;
  readonly #targets: readonly Target[];
  readonly #edges: readonly Edge[];
  readonly #resources: AsyncDisposableStack;

  private constructor(
    credentials: TestCredentials,
    { targets, edges, held }: {
      readonly targets: readonly Target[];
      readonly edges: readonly Edge[];
      readonly held: AsyncDisposableStack;
    },
  ) {
    this.#credentials = credentials;
    this.#targets = targets;
    this.#edges = edges;
    this.#resources = held;
  }

  /** Starts the receivers, edges and peers, and waits until every peer has every resource. */
  static async start(): Promise<ReceiverBench> {
    await using opened = new AsyncDisposableStack();
    const credentials = opened.use(await TestCredentials.create());
    const [plain, secure] = freePorts(2);
    const targets = [
      await startTarget("plaintext", plain!, receivePlain(plain!, credentials), opened),
      await startTarget("TLS", secure!, receiveTls(secure!, credentials), opened),
    ];
    const witness = witnessOf(targets);
    const edges: Edge[] = [];
    for (const number of [1, 2] as const) {
      const sinks = [
        { name: "plain", address: `127.0.0.1:${plain}`, tokenFile: credentials.tokenOf(number) },
        {
          name: "secure",
          address: `127.0.0.1:${secure}`,
          tls: credentials.folderOf(`edge-${number}`),
        },
      ];
      edges.push(opened.use(await Edge.start(number, sinks, witness)));
    }
    await Promise.all(edges.map((edge) => edge.settled()));
    const held = opened.move();
    return new ReceiverBench(credentials, { targets, edges, held });
  }

  /** Runs every kind of hostile source concurrently. */
  async attack({ seconds, seed, round }: ScenarioOptions): Promise<CheckResult[]> {
    const [plain, secure] = this.#targets.map(({ port }) => port);
    const folders = HOSTILE.map((name) => this.#credentials.folderOf(name));
    const [visitor, strange] = [
      this.#credentials.folderOf("visitor"),
      this.#credentials.folderOf("strange"),
    ];
    const common = { seconds, seed };
    const more = { ...common, limit: LIMIT, victims: "edge-1,edge-2" };
    const scripts = [
      ["hostile_source.mjs", { port: plain!, ...more }],
      ["hostile_source.mjs", { port: secure!, ...more, tls: folders.join() }],
      ["hostile_handshake.mjs", { port: secure!, ...common, tls: visitor, strange }],
      ["frame_fuzz.mjs", { port: plain!, ...common, path: RESOURCE_SINK }],
    ] as const;
    return await Promise.all(scripts.map(async ([script, options]) => {
      const process = node(script, options);
      const { code } = await process.end((seconds + 60) * 1000);
      const figures = process.objects.at(-1);
      const ended = this.#targets.filter((one) => !isAlive(one));
      return {
        ok: code === 0 && figures !== undefined && ended.length === 0,
        what: `round ${round}: ${script}${"tls" in options ? " (TLS)" : ""}: ${
          figures === undefined ? process.describe() : JSON.stringify(figures)
        }${ended.map(({ pinnace }) => `; ${pinnace.process.describe()}`).join("")}`,
      };
    }));
  }

  /** Checks the state after an attack. */
  async aftermath(round: number, short: boolean): Promise<CheckResult[]> {
    const findings: CheckResult[] = [];
    for (const edge of this.#edges) {
      const took = await edge.change();
      const maxLatency = timeLimit(MAX_LATENCY, short);
      findings.push({
        ok: took !== undefined && took <= maxLatency,
        what: `round ${round}: edge ${edge.number}: a change after the attack ` +
          `${
            took === undefined ? "was lost" : `reached every peer in ${took} ms`
          } (limit ${maxLatency})`,
      });
    }
    for (const target of this.#targets) {
      findings.push(...await this.#checkTarget(target, round, short));
    }
    return findings;
  }

  /**
   * Returns the settled resident memory of each receiver in bytes. `first` holds the values of
   * round 1.
   */
  async settledMemory(first: readonly number[] = []): Promise<number[]> {
    return await Promise.all(this.#targets.map(({ pid }, i) => settledMemoryOf(pid, first[i])));
  }

  /** Stops the changes and checks that none was lost. */
  async verdicts(): Promise<CheckResult[]> {
    return await Promise.all(this.#edges.map((edge) => edge.verdict()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }

  async #checkTarget(
    { name, pinnace, port }: Target,
    round: number,
    short: boolean,
  ): Promise<CheckResult[]> {
    const of = `round ${round}: ${name} port`;
    const expected = name === "TLS"
      ? ["spiffe://example.org/edge-1", "spiffe://example.org/edge-2"]
      : ["edge-1", "edge-2"];
    let connected: readonly SourceStatus[] = [];
    let [known, sockets] = [0, 0];
    await until(`${of}: only the edges are connected`, async () => {
      const { sources } = await pinnace.status() as { sources: readonly SourceStatus[] };
      known = sources.length;
      connected = sources.filter(({ state }) => state === "connected");
      sockets = await socketsOf(port);
      return connected.length === expected.length && sockets === expected.length;
    }, { deadline: timeLimit(10_000, short) }).catch(() => {}); // the outcome is checked below
    const metrics = await pinnace.metrics();
    const maxDelay = timeLimit(MAX_LOOP_DELAY, short) / 1000;
    const late = metrics.sum("pinnace_event_loop_delay_seconds");
    const names = connected.map((source) => source.name).sort();
    const streams = (await pinnace.status() as { peers: readonly unknown[] }).peers.length;
    return [
      {
        ok: String(names) === String(expected) && streams === HONEST_PEERS &&
          sockets === expected.length,
        what: `${of}: still connected: ${names}, ${sockets} sockets; ${streams} peers`,
      },
      {
        ok: known <= MAX_SOURCES,
        what: `${of}: ${known} sources tracked (limit ${MAX_SOURCES})`,
      },
      {
        ok: late <= maxDelay,
        what: `${of}: max event loop delay ${late.toFixed(3)} s (limit ${maxDelay})`,
      },
    ];
  }
}

async function startTarget(
  name: Target["name"],
  port: number,
  receive: Readonly<Record<string, unknown>>,
  opened: AsyncDisposableStack,
): Promise<Target> {
  // At info level, the log lines caused by the attacks would exhaust this process's memory.
  const log = { level: "error", format: "json" };
  const config: PinnaceConfig = { instance: `receiver-${name}`, services: [], receive, log };
  const pinnace = opened.use(
    await Pinnace.start({ ...config, limits: { message: "16MiB", ...UNPACED } }),
  );
  const listen = Number(pinnace.address.split(":")[1]);
  const honest = opened.use(node("honest.mjs", { port: listen }));
  return { name, pinnace, pid: pinnace.process.pid, port, honest };
}

function receivePlain(port: number, credentials: TestCredentials) {
  return {
    address: `127.0.0.1:${port}`,
    tokens: { "edge-1": credentials.tokenOf(1), "edge-2": credentials.tokenOf(2) },
    expect: ["edge-1"],
    from: ["edge-1", "edge-2", { source: "*", namespaces: ["hostile"] }],
  };
}

function receiveTls(port: number, credentials: TestCredentials) {
  return {
    address: `127.0.0.1:${port}`,
    tls: credentials.folderOf("receiver"),
    expect: ["spiffe://example.org/edge-1"],
    from: [
      "spiffe://example.org/edge-1",
      "spiffe://example.org/edge-2",
      "spiffe://example.org/visitor",
      { source: "*hostile-*", namespaces: ["hostile"] },
    ],
  };
}

/** Counts the sockets on a local port that the server has not closed. */
async function socketsOf(port: number): Promise<number> {
  const local = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const tables = await Promise.all(
    ["tcp", "tcp6"].map((name) => Deno.readTextFile(`/proc/net/${name}`)),
  );
  return tables.flatMap((table) => table.split("\n")).filter((line) => {
    const [, address = "", , state] = line.trim().split(/\s+/);
    return address.endsWith(local) && (state === ESTABLISHED || state === CLOSE_WAIT);
  }).length;
}

const ESTABLISHED = "01";
const CLOSE_WAIT = "08";
