/**
 * What the peers of one `honest.mjs` have seen.
 *
 * @module
 */
import type { Process } from "../interop/lib/process.ts";
import type { Finding } from "./bench.ts";

/** What an honest peer reports. */
interface HonestReport {
  readonly name: string;
  readonly ends: readonly string[];
  /** Sorted. */
  readonly revisions: readonly string[];
}

/** The label by which honest peers know a revision. */
export function revision(n: number): string {
  return `rev-${String(n).padStart(6, "0")}`;
}

/** Honest peers. Disposing it ends their process. */
export class HonestPeers implements AsyncDisposable {
  readonly #process: Process;
  #asked = 0;

  constructor(process: Process) {
    this.#process = process;
  }

  /** Number of the newest revision that each has; -1: none. */
  async newest(): Promise<number[]> {
    return (await this.#reports()).map(({ revisions }) => Number(revisions.at(-1)?.slice(4) ?? -1));
  }

  /** Waits until each has this revision or a later one; rejects after a minute. */
  async reach(n: number): Promise<void> {
    const reached = async () => Math.min(...await this.newest()) >= n;
    await this.#process.expect(`all have ${revision(n)}`, reached);
  }

  /** Each must have seen every revision up to `last`, on one stream. */
  async sawAll(last: number): Promise<Finding> {
    const expected = Array.from({ length: last }, (_, i) => revision(i + 1));
    const reports = await this.#reports();
    const wronged = reports.flatMap(({ name, ends, revisions }) => {
      const missed = expected.filter((one) => !revisions.includes(one));
      if (missed.length + ends.length === 0) return [];
      return `${name} missed ${missed.length} (${missed.slice(0, 5)}), ` +
        `ended ${ends.length} times (${ends.slice(0, 5)})`;
    });
    return {
      ok: wronged.length === 0,
      what: `${reports.length} honest peers, ${last} revisions: ` +
        (wronged.join("; ") || "each saw each, none was ended"),
    };
  }

  /** How long each revision took to each peer, given when they were written. Milliseconds. */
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
