// deno-lint-ignore-file no-console -- this script reports on standard output
/**
 * Receiver crash test: kills a receiver with SIGKILL at random times while two sources push. After
 * a restart it must serve a complete revision of each source, no older than the last one it ACKed,
 * and report at least that revision to the source. In half of the runs the sources stay
 * disconnected until something is served.
 * Usage: receiver_crash.ts [--kills N] [--seed N]
 *
 * @module
 */
import { parseArgs } from "node:util";
import { Pinnace } from "../interop/lib/pinnace.ts";
import { freePort } from "../interop/lib/ports.ts";
import { pause } from "../interop/lib/wait.ts";
import { type Held, runAdsClient } from "./ads_client.ts";
import type { CheckResult } from "./bench.ts";
import { randomOf } from "./crash.ts";
import { namesOf, runCrashSource } from "./crash_source.ts";
import { SEED } from "../seed.ts";

export interface ReceiverCrashOptions {
  readonly kills: number;
  readonly seed: number;
}

/** Deadline for the first push after a start, in milliseconds. */
const START_WITHIN = 30_000;

/** The state of one source across all runs of the receiver. */
class SourceHistory {
  readonly name: string;
  /** The newest revision pushed, or about to be pushed. */
  pushed = 0;
  /** The newest revision ACKed. */
  acked = 0;
  /** The newest revision ACKed before this run. */
  atStart = 0;
  acks = 0;
  /** The newest revision that the client received in this run. */
  seen: number | undefined;

  constructor(name: string) {
    this.name = name;
  }

  /**
   * Returns this source's revision in `held`: 0 if it has no resources there, or undefined if they
   * match no revision.
   */
  revisionOf(held: ReadonlyMap<string, string>): number | undefined {
    const own = [...held].filter(([name]) => name.startsWith(`${this.name}/`));
    if (own.length === 0) return 0;
    const revision = Number(own[0]![1].slice(1));
    if (!Number.isSafeInteger(revision) || revision > this.pushed) return undefined;
    const names = namesOf(this.name, revision);
    const isComplete = own.length === names.length &&
      names.every((name) => held.get(name) === `r${revision}`);
    return isComplete ? revision : undefined;
  }
}

/** Kills a receiver `kills` times and returns the result. */
export async function receiverCrashScenario(
  { kills, seed }: ReceiverCrashOptions,
): Promise<CheckResult> {
  const address = `127.0.0.1:${freePort()}`;
  await using pinnace = await Pinnace.prepare({
    instance: "receiver",
    services: [],
    // The sources answer only one collection, and some runs must serve before they connect.
    receive: { address, warmup: "0s" },
    admin: false,
    log: { level: "info", format: "json" },
  });
  const run = new ReceiverCrashRun(pinnace, address, seed);
  for (let life = 1; life <= kills && run.violations.length < 5; life++) await run.live(life);
  return run.verdict();
}

class ReceiverCrashRun {
  readonly violations: string[] = [];
  readonly #pinnace: Pinnace;
  readonly #address: string;
  readonly #random: () => number;
  readonly #sources = [new SourceHistory("site-a"), new SourceHistory("site-b")];
  readonly #starts: number[] = [];
  #runs = 0;
  #fromStoreAlone = 0;
  #ahead = 0;
  #resumed = 0;
  #lastError = "no connection";

  constructor(pinnace: Pinnace, address: string, seed: number) {
    this.#pinnace = pinnace;
    this.#address = address;
    this.#random = randomOf(seed);
  }

  /** Starts the receiver, lets it accept pushes and serve, and kills it. */
  async live(number: number): Promise<void> {
    this.#runs = number;
    const life = `run ${number}`;
    const sourcesWait = number > 1 && this.#random() < 0.5;
    const late = this.#random() * 500;
    for (const source of this.#sources) {
      source.atStart = source.acked;
      source.seen = undefined;
    }
    const startedAt = performance.now();
    await this.#pinnace.run({ ready: false });
    const end = new AbortController();
    const served = Promise.withResolvers<void>();
    const client = runAdsClient(
      this.#pinnace.address,
      {
        pushed: (held) => {
          const isFirst = this.#sources[0]!.seen === undefined;
          this.#checkServed(
            held,
            `${life}${sourcesWait ? " (sources disconnected)" : ""}`,
            isFirst,
          );
          if (!isFirst) return;
          this.#starts.push(performance.now() - startedAt);
          if (sourcesWait) this.#fromStoreAlone++;
        },
        acked: () => served.resolve(),
        failed: (message) => this.#lastError = message,
      },
      { signal: end.signal },
    );
    const acks = this.#sources.reduce((sum, source) => sum + source.acks, 0);
    const sources = this.#dialIn(
      life,
      sourcesWait ? served.promise : Promise.resolve(),
      end.signal,
    );
    const what = await Promise.race([
      served.promise.then(() => this.#moreAcks(acks + 4)),
      pause(START_WITHIN).then(() => "late" as const),
    ]);
    if (what === "late") {
      const { process } = this.#pinnace;
      this.violations.push(`${life}: timed out (${this.#lastError}); ${process.describe()}`);
    } else await pause(late);
    await this.#pinnace.kill();
    end.abort();
    await Promise.all([client, ...sources]);
  }

  verdict(): CheckResult {
    const starts = this.#starts.toSorted((a, b) => a - b).map(Math.round);
    const of = this.#sources.map(({ name, pushed, acks }) =>
      `${name}: ${pushed} revisions pushed, ${acks} ACKed`
    );
    return {
      ok: this.violations.length === 0 && this.#fromStoreAlone > 0 && this.#resumed > 0,
      what: `${this.#runs} kills of a receiver: ${of.join("; ")}; ${starts.length} starts served ` +
        `(${this.#fromStoreAlone} from the store only, ${this.#ahead} newer than the last ACK), ` +
        `first push after ${starts[starts.length >> 1]} ms (${starts[0]} to ${starts.at(-1)}); ` +
        `${this.#resumed} streams resumed from stored versions` +
        this.violations.slice(0, 5).map((violation) => `\n     ${violation}`).join(""),
    };
  }

  /** Waits until the total number of ACKs across all runs reaches `count`. */
  async #moreAcks(count: number): Promise<void> {
    while (this.#sources.reduce((sum, { acks }) => sum + acks, 0) < count) await pause(5);
  }

  #dialIn(life: string, from: Promise<void>, signal: AbortSignal): readonly Promise<void>[] {
    return this.#sources.map(async (source) => {
      let isFirst = true;
      const aborted = new Promise<void>((resolve) =>
        signal.addEventListener("abort", () => resolve(), { once: true })
      );
      await Promise.race([from, aborted]);
      await runCrashSource(source.name, {
        address: this.#address,
        signal,
        hooks: {
          next: () => ++source.pushed,
          acked: (revision) => {
            source.acks++;
            source.acked = Math.max(source.acked, revision);
          },
          asked: (held) => {
            if (isFirst) this.#checkInitialVersions(source, held, life);
            isFirst = false;
          },
          failed: (message) => this.#lastError = message,
        },
      });
    });
  }

  #checkServed(held: Held, life: string, isFirst: boolean): void {
    for (const source of this.#sources) {
      const revision = source.revisionOf(held);
      const about = `${life}: ${source.name}`;
      if (revision === undefined) {
        const labels = [...new Set(held.values())].slice(0, 5);
        this.violations.push(
          `${about}: no matching revision in ${held.size} resources of ${labels}`,
        );
      } else if (isFirst && revision < source.atStart) {
        this.violations.push(`${about}: started at r${revision}, but r${source.atStart} was ACKed`);
      } else if (revision < (source.seen ?? 0)) {
        this.violations.push(`${about}: regressed from r${source.seen} to r${revision}`);
      }
      if (isFirst && (revision ?? 0) > source.atStart) this.#ahead++;
      source.seen = revision ?? source.seen ?? 0;
    }
  }

  /** Checks the initial resource versions that a reconnecting source receives. */
  #checkInitialVersions(
    source: SourceHistory,
    held: ReadonlyMap<string, string> | undefined,
    life: string,
  ): void {
    if (source.atStart === 0) return;
    const revision = held && source.revisionOf(held);
    if (revision === undefined || revision < source.atStart) {
      this.violations.push(
        `${life}: ${source.name}: the receiver reports r${revision} (${held?.size} names), ` +
          `but r${source.atStart} was ACKed`,
      );
    } else this.#resumed++;
  }
}

if (import.meta.main) {
  const { values } = parseArgs({
    args: Deno.args,
    options: { kills: { type: "string", default: "30" }, seed: { type: "string" } },
  });
  const seed = Number(values.seed ?? SEED);
  console.log(`seed ${seed}`);
  const { ok, what } = await receiverCrashScenario({ kills: Number(values.kills), seed });
  console.log(`${ok ? "ok  " : "FAIL"} ${what}`);
  Deno.exit(ok ? 0 : 1);
}
