/**
 * What the chaos run works on: a running Pinnace whose configuration changes every second, and honest
 * peers that must not notice what happens beside them.
 *
 * @module
 */
import { backoffDelay, DIAL_BACKOFF } from "../../lib/base/backoff.ts";
import { Pinnace, type PinnaceOptions } from "../interop/lib/pinnace.ts";
import { freePorts } from "../interop/lib/ports.ts";
import { type JsonLine, Process } from "../interop/lib/process.ts";
import { pause, until } from "../interop/lib/wait.ts";
import { HonestPeers, revision } from "./honest_peers.ts";

/** One thing that had to hold. */
export interface Finding {
  readonly ok: boolean;
  readonly what: string;
}

/** How long and with which seed a scenario runs. */
export interface ScenarioOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly round: number;
}

/** What a part of the run is given. */
export interface PartOptions {
  readonly short: boolean;
  readonly seed: number;
  readonly rounds: number;
  /** How long an attack or a fault lasts; undefined: as the part has it for this form. */
  readonly seconds: number | undefined;
}

/** How a bench differs from the usual one. */
export interface BenchOptions extends PinnaceOptions {
  /** Honest peers; default 5. */
  readonly peers?: number;
  /** Default 50. */
  readonly services?: number;
  /** Port of a sink that is dialled all the time. */
  readonly sink?: number;
}

/** What the hostile sink reports of a session. */
interface SinkSession {
  readonly openedAt: number;
  readonly answered: boolean;
  readonly how?: string;
  readonly visible?: boolean;
  readonly failedAt?: number;
}

const SERVICES = 50;
/** The 99th percentile of a short run is its slowest change, on a machine that is shared. Milliseconds. */
const P99 = { long: 1000, short: 3000 };
/** Hostile sinks dialled at once. */
const SINKS = 6;
/** Of the sinks dialled here; the shortest that a test can wait for. Seconds. */
const HEARTBEAT = 3;
/** How soon a dial-out must be back, not counting its backoff. Milliseconds. */
const BACK = { visible: 10_000, silent: HEARTBEAT * 1000 + 10_000 };
const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

/** A Pinnace under attack. */
export class Bench implements AsyncDisposable {
  readonly pinnace: Pinnace;
  readonly #honest: HonestPeers;
  readonly #options: BenchOptions;
  /** When each revision was written. Milliseconds since the epoch. */
  readonly #written = new Map<string, number>();
  readonly #pid: number;
  readonly #ticking: Promise<void>;
  readonly #stop = new AbortController();
  #revision = 0;
  /** Why there are no further revisions, if they ended by themselves. */
  #stalled: string | undefined;
  #sinkPorts: readonly number[] = [];

  private constructor(pinnace: Pinnace, honest: HonestPeers, options: BenchOptions) {
    this.pinnace = pinnace;
    this.#honest = honest;
    this.#options = options;
    this.#pid = pinnace.process.pid;
    this.#ticking = this.#tick();
  }

  /** Starts Pinnace, then the honest peers, then the changes. */
  static async start(options: BenchOptions = {}): Promise<Bench> {
    await using opened = new AsyncDisposableStack();
    const pinnace = opened.use(await Pinnace.start(configuration(0, [], options), options));
    const honest = opened.use(honestPeers(portOf(pinnace), options.peers));
    await honest.reach(0);
    opened.move();
    return new Bench(pinnace, honest, options);
  }

  /** Number of the revision that was written last. */
  get revision(): number {
    return this.#revision;
  }

  /** Runs a script that attacks the listener, to its end. */
  async abuse(script: string, { seconds, seed, round }: ScenarioOptions): Promise<Finding> {
    const port = portOf(this.pinnace);
    await using process = node(script, { port, path: METHOD, seconds, seed });
    const { code } = await process.end((seconds + 60) * 1000);
    const [figures] = process.objects;
    const alive = this.#alive();
    return {
      ok: code === 0 && alive && figures !== undefined,
      what: `round ${round}: ${script}: ${JSON.stringify(figures)}${
        alive ? "" : "; " + this.#end()
      }`,
    };
  }

  /** Lets Pinnace dial sinks that fail in every way, and looks at how soon it is back at each. */
  async hostileSinks({ seconds, seed, round }: ScenarioOptions): Promise<Finding> {
    this.#sinkPorts = freePorts(SINKS);
    await using stack = new AsyncDisposableStack();
    const sinks = this.#sinkPorts.map((port, i) =>
      stack.use(node("hostile_sink.mjs", { port, seed: seed * SINKS + i }))
    );
    const opened = () =>
      sinks.map(({ objects }) =>
        objects.map(({ opened }) => opened).filter((at) => typeof at === "number")
      );
    await pause(seconds * 1000);
    // A silent failure and the backoff after it can outlast a short round. Lateness is judged below.
    await until("each sink is dialled again", () => opened().every((of) => of.length > 1), {
      deadline: DIAL_BACKOFF.max,
    }).catch(() => {});
    this.#sinkPorts = [];
    const sessions = sinks.map((sink) =>
      (sink.objects as unknown as SinkSession[]).filter((line) => line.openedAt !== undefined)
    );
    const end = Date.now();
    const openings = opened();
    const late = sessions.flatMap((of, i) =>
      of.flatMap((one) => lateReturn(one, openings[i]!, end))
    );
    const failures = sessions.flat().filter(({ failedAt }) => failedAt !== undefined);
    const ways = new Set(failures.map(({ how }) => how));
    const alive = this.#alive();
    return {
      // A session is told of when it is over, so the last of a sink counts by its opening.
      ok: alive && late.length === 0 && openings.every((of) => of.length > 1),
      what: `round ${round}: hostile sinks, seed ${seed}: ${sessions.flat().length} sessions, ` +
        `${failures.length} failures of ${ways.size} kinds, late: ${JSON.stringify(late)}, ` +
        `dials: ${openings.map((of) => of.length).join(" ")}` +
        `${alive ? "" : "; " + this.#end()}`,
    };
  }

  /** Stops the changes and says what the honest peers saw of them. */
  async verdicts(): Promise<Finding[]> {
    this.#stop.abort();
    await this.#ticking;
    await this.#honest.reach(this.#revision).catch(() => {}); // who did not is named below
    const stalled = {
      ok: this.#stalled === undefined && this.#alive(),
      what: `a change every second: ${
        this.#stalled ?? (this.#alive() ? "all published" : this.#end())
      }`,
    };
    return [stalled, await this.#honest.sawAll(this.#revision)];
  }

  /** Judges the times from the writing of a revision to its arrival at each honest peer. */
  latency({ short }: Pick<PartOptions, "short">): Finding {
    const most = short ? P99.short : P99.long;
    const took = this.#honest.delays(this.#written);
    const [p50, p99, worst] = [0.5, 0.99, 1].map((share) => quantile(took, share));
    return {
      ok: p99! <= most,
      what: `from file to honest peer, ${took.length} times: median ${p50} ms, ` +
        `p99 ${p99} ms (at most ${most}), slowest ${worst} ms`,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ticking;
    await this.#honest[Symbol.asyncDispose]();
    await this.pinnace[Symbol.asyncDispose]();
  }

  /**
   * A revision every second, until stopped or until Pinnace is gone. The next is written only once the
   * last is published: on a busy machine two saves may become one load, and what was never published
   * can be missed by nobody.
   */
  async #tick(): Promise<void> {
    while (!this.#stop.signal.aborted && this.#alive()) {
      const { process } = this.pinnace;
      const from = process.objects.length;
      this.#revision++;
      const second = pause(1000);
      this.#written.set(revision(this.#revision), Date.now());
      await this.pinnace.write(configuration(this.#revision, this.#sinkPorts, this.#options));
      try {
        const isPublished = (line: JsonLine) => line.msg === "published";
        const what = `revision ${this.#revision} is published`;
        await Promise.all([process.expectObject(what, isPublished, { from }), second]);
      } catch (error) {
        this.#stalled = error instanceof Error ? error.message : String(error);
        return;
      }
    }
  }

  #alive(): boolean {
    return this.pinnace.process.ended === undefined && this.pinnace.process.pid === this.#pid;
  }

  #end(): string {
    return this.pinnace.process.describe();
  }
}

/** `end`: when looking ended. A link that was not back by then is late as well, if its time was over. */
function lateReturn(session: SinkSession, openings: readonly number[], end: number): string[] {
  if (session.failedAt === undefined) return [];
  const next = openings.find((at) => at > session.openedAt);
  // No session lasts long enough to reset the backoff. Two dials may precede the sink's start.
  const failures = openings.filter((at) => at <= session.openedAt).length + 2;
  const backoff = backoffDelay(failures, 0, DIAL_BACKOFF);
  const took = (next ?? end) - session.failedAt;
  const inTime = took <= backoff + (session.visible ? BACK.visible : BACK.silent);
  return inTime ? [] : [`${session.how}: ${next === undefined ? "never back in" : ""} ${took} ms`];
}

function configuration(n: number, sinkPorts: readonly number[], options: BenchOptions) {
  const services = Array.from({ length: options.services ?? SERVICES }, (_, i) => ({
    name: `service-${i}`,
    ports: ["80:8080/HTTP"],
    endpoints: [{
      address: `192.0.2.${i % 250 + 1}`,
      labels: i === 0 ? { revision: revision(n) } : {},
    }],
  }));
  const sinks = sinkPorts.concat(options.sink ?? []).map((port) => ({
    name: `sink-${port}`,
    address: `127.0.0.1:${port}`,
    heartbeat: `${HEARTBEAT}s`,
  }));
  // At debug level, the log of every abuse would fill this process.
  return { services, sinks, log: { level: "info", format: "json" } };
}

/** Resident memory of a process. Bytes. */
export async function memoryOf(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) * 1024;
}

/** How much memory may grow from the first round to a later one. */
export const GROWTH = 1.3;

/**
 * The least resident memory of a process within half a minute from five seconds on: what it needs, not
 * what it has not yet given back. Looks no further once it is within {@link GROWTH} of `first`. Bytes.
 */
export async function settledMemoryOf(pid: number, first = 0): Promise<number> {
  await pause(5000);
  let least = await memoryOf(pid);
  for (let second = 0; second < 25 && least > GROWTH * first; second++) {
    await pause(1000);
    least = Math.min(least, await memoryOf(pid));
  }
  return least;
}

/** Judges the settled memory of a process after each round. Bytes. */
export function growthOf(name: string, rounds: readonly number[]): Finding {
  return {
    ok: rounds.every((bytes) => bytes <= GROWTH * rounds[0]!),
    what: `${name}: memory after each round: ${
      megabytes(rounds)
    }; at most ${GROWTH} times the first`,
  };
}

/** Numbers of bytes, for a person. */
export function megabytes(all: readonly number[]): string {
  return `${all.map((bytes) => Math.round(bytes / 1e6)).join(", ")} MB`;
}

/** The value that this share of all do not exceed; of none NaN, which is within no bound. */
export function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN;
}

/** The port where clients dial it. */
export function portOf(pinnace: Pinnace): number {
  return Number(pinnace.address.split(":")[1]);
}

/** Starts honest peers that dial this port. */
export function honestPeers(port: number, peers = 5): HonestPeers {
  return new HonestPeers(node("honest.mjs", { port, peers }));
}

/** Runs a script of this folder, with these options on its command line. */
export function node(script: string, options: Readonly<Record<string, string | number>>): Process {
  const path = new URL(script, import.meta.url).pathname;
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  return Process.start({ name: script, command: "node", args: [path, ...args] });
}
