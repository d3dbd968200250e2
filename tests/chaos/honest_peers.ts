/**
 * Tracks the revisions received by the well-behaved peers of one `honest.mjs` process.
 *
 * @module
 */
import type { Process } from "../interop/lib/process.ts";
import type { Finding } from "./bench.ts";

interface HonestReport {
  readonly name: string;
  readonly ends: readonly string[];
  /** In ascending order. */
  readonly revisions: readonly string[];
}

/** Returns the label by which the peers recognize a revision. */
export function revision(n: number): string {
  return `rev-${String(n).padStart(6, "0")}`;
}

/** A process of well-behaved peers. Disposing it ends the process. */
export class HonestPeers implements AsyncDisposable {
  readonly #process: Process;
  #asked = 0;

  constructor(process: Process) {
    this.#process = process;
  }

  /** Returns the newest revision of each peer, or -1 if it has none. */
  async newest(): Promise<number[]> {
    return (await this.#reports()).map(({ revisions }) => Number(revisions.at(-1)?.slice(4) ?? -1));
  }

  /** Waits until every peer has revision `n` or a later one. Rejects after a minute. */
  async reach(n: number): Promise<void> {
    const reached = async () => Math.min(...await this.newest()) >= n;
    await this.#process.expect(`every peer has ${revision(n)}`, reached);
  }

  /** Checks that every peer received every revision up to `last` on a single stream. */
  async sawAll(last: number): Promise<Finding> {
    const expected = Array.from({ length: last }, (_, i) => revision(i + 1));
    const reports = await this.#reports();
    const wronged = reports.flatMap(({ name, ends, revisions }) => {
      const missed = expected.filter((one) => !revisions.includes(one));
      if (missed.length + ends.length === 0) return [];
      return `${name} missed ${missed.length} (${missed.slice(0, 5)}), ` +
        `disconnected ${ends.length} times (${ends.slice(0, 5)})`;
    });
    return {
      ok: wronged.length === 0,
      what: `${reports.length} well-behaved peers, ${last} revisions: ` +
        (wronged.join("; ") || "all received, no disconnects"),
    };
  }

  /** Returns the latency of each revision to each peer in milliseconds, given the write times. */
  delays(written: ReadonlyMap<string, number>): number[] {
    return this.#process.objects.flatMap(({ saw, at }) => {
      const from = written.get(String(saw));
      return from === undefined ? [] : Number(at) - from;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
  }

  async #reports(): Promise<readonly HonestReport[]> {
    const number = ++this.#asked;
    const from = this.#process.objects.length;
    await this.#process.say("report");
    const { peers } = await this.#process.expectObject(
      `report ${number}`,
      (line) => line.number === number,
      { from },
    );
    return peers as readonly HonestReport[];
  }
}
