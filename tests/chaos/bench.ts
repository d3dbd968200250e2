/**
 * The chaos test bed: a running Pinnace whose configuration changes every second, and well-behaved
 * peers that must be unaffected by the faults around them.
 *
 * @module
 */
import { REST } from "../../lib/app/cli/run/reclaim.ts";
import { fileURLToPath } from "node:url";
import { backoffDelay, DIAL_BACKOFF } from "../../lib/base/util/backoff.ts";
import { Pinnace, type PinnaceOptions } from "../interop/lib/pinnace.ts";
import { freePorts } from "../interop/lib/ports.ts";
import { type JsonLine, Process } from "../interop/lib/process.ts";
import { DEADLINE, pause, until } from "../interop/lib/wait.ts";
import { HonestPeers, revision } from "./honest_peers.ts";

/** The result of one check. */
export interface CheckResult {
  readonly ok: boolean;
  readonly what: string;
}

export interface ScenarioOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly round: number;
}

/** Options for one part of the chaos run. */
export interface PartOptions {
  readonly short: boolean;
  readonly seed: number;
  readonly rounds: number;
  /** Duration of each attack or fault. If undefined, the part chooses it. */
  readonly seconds: number | undefined;
}

export interface BenchOptions extends PinnaceOptions {
  /** Number of well-behaved peers. Defaults to 5. */
  readonly peers?: number;
  /** Defaults to 50. */
  readonly services?: number;
  /** Port of a sink that stays configured for the whole run. */
  readonly sink?: number;
}

/** A session as reported by the hostile sink. */
interface SinkSession {
  readonly openedAt: number;
  readonly answered: boolean;
  readonly how?: string;
  readonly visible?: boolean;
  readonly failedAt?: number;
}

/**
 * With the default, attackers would be paced and give up before most attacks reach the runtime.
 * Their input still waits for its turn in bursts.
 */
export const UNPACED = { clientTime: "1s" };

const SERVICES = 50;
/** The limit on the p99 latency of a change, in milliseconds. */
const P99 = 1000;
/** Number of concurrent hostile sinks. */
const SINKS = 6;
/** Sink heartbeat in seconds, short enough for a test to wait for. */
const HEARTBEAT = 3;
/** Milliseconds within which a dial-out must reconnect, excluding its backoff. */
const RECONNECT_WITHIN = { visible: 10_000, silent: HEARTBEAT * 1000 + 10_000 };
/** The method that attackers call. */
export const METHOD =
  "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

/**
 * Returns the limit on a measured time, in milliseconds. The short form shares the machine, so it
 * requires only that nothing hangs.
 */
export function timeLimit(onIdleMachine: number, short: boolean): number {
  return short ? DEADLINE : onIdleMachine;
}

/** A Pinnace instance under attack. */
export class Bench implements AsyncDisposable {
  readonly pinnace: Pinnace;
  readonly #honest: HonestPeers;
  readonly #options: BenchOptions;
  /** The time each revision was written, in milliseconds since the epoch. */
  readonly #written = new Map<string, number>();
  readonly #pid: number;
  readonly #ticking: Promise<void>;
  readonly #stop = new AbortController();
  #revision = 0;
  /** The reason why revisions stopped being published, if they did. */
  #stalled: string | undefined;
  #sinkPorts: readonly number[] = [];

  private constructor(pinnace: Pinnace, honest: HonestPeers, options: BenchOptions) {
    this.pinnace = pinnace;
    this.#honest = honest;
    this.#options = options;
    this.#pid = pinnace.process.pid;
    this.#ticking = this.#tick();
  }

  /** Starts Pinnace, then the well-behaved peers, then the configuration changes. */
  static async start(options: BenchOptions = {}): Promise<Bench> {
    await using opened = new AsyncDisposableStack();
    const pinnace = opened.use(await Pinnace.start(configuration(0, [], options), options));
    const honest = opened.use(honestPeers(portOf(pinnace), options.peers));
    await honest.reach(0);
    opened.move();
    return new Bench(pinnace, honest, options);
  }

  /** The last revision written. */
  get revision(): number {
    return this.#revision;
  }

  /** Runs a script that attacks the listener and waits for it to exit. */
  async abuse(script: string, { seconds, seed, round }: ScenarioOptions): Promise<CheckResult> {
    const port = portOf(this.pinnace);
    await using process = node(script, { port, path: METHOD, seconds, seed });
    const { code } = await process.end((seconds + 60) * 1000);
    const [figures] = process.objects;
    const alive = this.#alive();
    return {
      ok: code === 0 && alive && figures !== undefined,
      what: `round ${round}: ${script}: ${JSON.stringify(figures)}${
        alive ? "" : "; " + this.#describeProcess()
      }`,
    };
  }

  /** Has Pinnace connect to failing sinks, and checks how soon it reconnects to each. */
  async hostileSinks({ seconds, seed, round }: ScenarioOptions): Promise<CheckResult> {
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
    // A silent failure and its backoff can outlast a short round. Lateness is checked below.
    await until("a reconnect to each sink", () => opened().every((of) => of.length > 1), {
      deadline: DIAL_BACKOFF.max,
    }).catch(() => {});
    this.#sinkPorts = [];
    const sessions = sinks.map((sink) =>
      (sink.objects as unknown as SinkSession[]).filter((line) => line.openedAt !== undefined)
    );
    const end = Date.now();
    const openings = opened();
    const late = sessions.flatMap((of, i) =>
      of.flatMap((one) => lateReconnect(one, openings[i]!, end))
    );
    const failures = sessions.flat().filter(({ failedAt }) => failedAt !== undefined);
    const ways = new Set(failures.map(({ how }) => how));
    const alive = this.#alive();
    return {
      // A session is reported only when it ends, so count openings to include the last one.
      ok: alive && late.length === 0 && openings.every((of) => of.length > 1),
      what: `round ${round}: hostile sinks, seed ${seed}: ${sessions.flat().length} sessions, ` +
        `${failures.length} failures of ${ways.size} kinds, late: ${JSON.stringify(late)}, ` +
        `connections: ${openings.map((of) => of.length).join(" ")}` +
        `${alive ? "" : "; " + this.#describeProcess()}`,
    };
  }

  /** Stops the changes and checks that the well-behaved peers received all of them. */
  async verdicts(): Promise<CheckResult[]> {
    this.#stop.abort();
    await this.#ticking;
    await this.#honest.reach(this.#revision).catch(() => {}); // lagging peers are reported below
    const stalled = {
      ok: this.#stalled === undefined && this.#alive(),
      what: `one change per second: ${
        this.#stalled ?? (this.#alive() ? "all published" : this.#describeProcess())
      }`,
    };
    return [stalled, await this.#honest.sawAll(this.#revision)];
  }

  /** Checks the latency from writing a revision to its arrival at each well-behaved peer. */
  latency({ short }: Pick<PartOptions, "short">): CheckResult {
    const most = timeLimit(P99, short);
    const took = this.#honest.delays(this.#written);
    const [p50, p99, worst] = [0.5, 0.99, 1].map((share) => quantile(took, share));
    return {
      ok: p99! <= most,
      what: `file-to-peer latency, ${took.length} samples: median ${p50} ms, ` +
        `p99 ${p99} ms (limit ${most}), max ${worst} ms`,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ticking;
    await this.#honest[Symbol.asyncDispose]();
    await this.pinnace[Symbol.asyncDispose]();
  }

  /**
   * Writes a revision every second until stopped or until Pinnace exits. Waits for each to be
   * published first: on a busy machine two writes may be loaded as one, and the unpublished
   * revision would count as missed.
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

  #describeProcess(): string {
    return this.pinnace.process.describe();
  }
}

/**
 * Reports a late reconnect. `end` is the time observation stopped; a link that was still down then
 * is late if its deadline had passed.
 */
function lateReconnect(session: SinkSession, openings: readonly number[], end: number): string[] {
  if (session.failedAt === undefined) return [];
  const next = openings.find((at) => at > session.openedAt);
  // No session lasts long enough to reset the backoff. Two dials may precede the sink's start.
  const failures = openings.filter((at) => at <= session.openedAt).length + 2;
  const backoff = backoffDelay(failures, 0, DIAL_BACKOFF);
  const took = (next ?? end) - session.failedAt;
  const inTime =
    took <= backoff + (session.visible ? RECONNECT_WITHIN.visible : RECONNECT_WITHIN.silent);
  return inTime
    ? []
    : [`${session.how}: ${next === undefined ? "no reconnect within" : ""} ${took} ms`];
}

/** Returns the configuration of revision `n`. */
export function configuration(n: number, sinkPorts: readonly number[], options: BenchOptions) {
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
  // At debug level, the log lines caused by the attacks would exhaust this process's memory.
  const log = { level: "info", format: "json" };
  return { services, sinks, log, limits: UNPACED };
}

/** Returns the resident memory of a process in bytes. */
export async function memoryOf(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) * 1024;
}

/** The factor by which memory may grow after the first round. */
export const GROWTH = 1.3;

/**
 * Returns the lowest resident memory of a process, in bytes, between 5 and 30 seconds from now.
 * This excludes memory that is not yet released. Returns early once it is within {@link GROWTH} of
 * `first`. The process may have reclaimed its memory just before `first` was read, so a later
 * reading also waits until it can do so again.
 */
export async function settledMemoryOf(pid: number, first = 0): Promise<number> {
  await pause(5000);
  let least = await memoryOf(pid);
  const seconds = first === 0 ? 25 : 25 + REST / 1000;
  for (let second = 0; second < seconds && least > GROWTH * first; second++) {
    await pause(1000);
    least = Math.min(least, await memoryOf(pid));
  }
  return least;
}

/** Checks the settled memory of a process after each round, given in bytes. */
export function checkGrowth(name: string, rounds: readonly number[]): CheckResult {
  return {
    ok: rounds.every((bytes) => bytes <= GROWTH * rounds[0]!),
    what: `${name}: memory after each round: ${megabytes(rounds)}; limit ${GROWTH} times the first`,
  };
}

/** Formats byte counts as megabytes. */
export function megabytes(all: readonly number[]): string {
  return `${all.map((bytes) => Math.round(bytes / 1e6)).join(", ")} MB`;
}

/** Returns the quantile `share` of the values. An empty list gives NaN, which fails every bound. */
export function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN;
}

/** Returns the port that serves clients. */
export function portOf(pinnace: Pinnace): number {
  return Number(pinnace.address.split(":")[1]);
}

/** Starts well-behaved peers that connect to the port. */
export function honestPeers(port: number, peers = 5): HonestPeers {
  return new HonestPeers(node("honest.mjs", { port, peers }));
}

/** Runs a script from this directory with the options as command-line flags. */
export function node(script: string, options: Readonly<Record<string, string | number>>): Process {
  const path = fileURLToPath(new URL(script, import.meta.url));
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  return Process.start({ name: script, command: "node", args: [path, ...args] });
}
