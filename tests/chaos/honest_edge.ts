/**
 * A well-behaved edge that runs alongside hostile sources. It is a real Pinnace whose configuration
 * changes every second, and each change is timed.
 *
 * @module
 */
import { Pinnace } from "../interop/lib/pinnace.ts";
import { pause, until } from "../interop/lib/wait.ts";
import type { Finding } from "./bench.ts";

/** Observes which revisions reach the peers. */
export interface Witness {
  /** Whether every peer has received the revision. */
  haveSeen(revision: string): boolean;
  /** The number of peers that lacked the revision at the last check. */
  missing(revision: string): number;
  /** Whether the processes that deliver revisions are still running. */
  alive(): boolean;
}

const SERVICES = 20;

/** Milliseconds after which a change that has not reached every peer counts as lost. */
const PATIENCE = 30_000;

/**
 * A running edge. It waits for each change to arrive before writing the next, because two changes
 * may be sent as one.
 */
export class Edge implements AsyncDisposable {
  readonly number: 1 | 2;
  readonly #pinnace: Pinnace;
  readonly #sinks: readonly unknown[];
  readonly #witness: Witness;
  readonly #stop = new AbortController();
  readonly #took: number[] = [];
  #revision = 0;
  #lost: string | undefined;
  #ticking: Promise<void> = Promise.resolve();
  #changing: Promise<unknown> = Promise.resolve();

  private constructor(
    number: 1 | 2,
    { pinnace, sinks, witness }: {
      readonly pinnace: Pinnace;
      readonly sinks: readonly unknown[];
      readonly witness: Witness;
    },
  ) {
    this.number = number;
    this.#pinnace = pinnace;
    this.#sinks = sinks;
    this.#witness = witness;
  }

  /** Starts an edge that connects to the sinks. */
  static async start(
    number: 1 | 2,
    sinks: readonly unknown[],
    witness: Witness,
  ): Promise<Edge> {
    const pinnace = await Pinnace.start(configuration(number, 0, sinks));
    return new Edge(number, { pinnace, sinks, witness });
  }

  /** The `host:port` that serves clients. */
  get address(): string {
    return this.#pinnace.address;
  }

  /** Waits until every peer has the first revision, then starts changing it every second. */
  async settled(): Promise<void> {
    const first = revisionOf(this.number, 0);
    await until(`${first} reaches every peer`, () => this.#witness.haveSeen(first));
    this.#ticking = this.#tick();
  }

  /**
   * Makes a change. Returns the milliseconds it took to reach every peer, or undefined if it was
   * lost.
   */
  change(): Promise<number | undefined> {
    const changed = this.#changing.then(() => this.#change());
    this.#changing = changed;
    return changed;
  }

  /** Stops the changes and checks that none was lost. */
  async verdict(): Promise<Finding> {
    this.#stop.abort();
    await this.#ticking;
    const sorted = this.#took.toSorted((a, b) => a - b);
    return {
      ok: this.#lost === undefined && sorted.length > 0,
      what:
        `edge ${this.number}: ${sorted.length} of ${this.#revision} revisions reached every peer; ` +
        `median ${sorted[sorted.length >> 1]} ms, max ${sorted.at(-1)} ms` +
        `${this.#lost === undefined ? "" : `; ${this.#lost}`}`,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ticking;
    await this.#pinnace[Symbol.asyncDispose]();
  }

  async #tick(): Promise<void> {
    while (!this.#stop.signal.aborted && this.#lost === undefined && this.#witness.alive()) {
      await Promise.all([this.change(), pause(1000)]);
    }
  }

  async #change(): Promise<number | undefined> {
    const revision = revisionOf(this.number, ++this.#revision);
    const startedAt = performance.now();
    await this.#pinnace.write(configuration(this.number, this.#revision, this.#sinks));
    try {
      await until(`${revision} reaches every peer`, () => this.#witness.haveSeen(revision), {
        deadline: PATIENCE,
        every: 10,
      });
    } catch {
      const sinks = (await this.#pinnace.status()).sinks;
      this.#lost ??= `${revision} did not reach ${this.#witness.missing(revision)} peers within ` +
        `${PATIENCE / 1000} s; sinks: ${JSON.stringify(sinks)}`;
      return undefined;
    }
    const took = Math.round(performance.now() - startedAt);
    this.#took.push(took);
    return took;
  }
}

function revisionOf(edge: 1 | 2, n: number): string {
  return `rev-${edge}${String(n).padStart(5, "0")}`;
}

function configuration(edge: 1 | 2, n: number, sinks: readonly unknown[]) {
  const namespace = `site-${edge}`;
  const services = Array.from({ length: SERVICES }, (_, i) => ({
    name: `service-${i}`,
    namespace,
    ports: ["80:8080/HTTP"],
    endpoints: [{
      address: `192.0.2.${i + 1}`,
      labels: i === 0 ? { revision: revisionOf(edge, n) } : {},
    }],
  }));
  const log = { level: "info", format: "json" };
  return { instance: `edge-${edge}`, services, sinks, log };
}
