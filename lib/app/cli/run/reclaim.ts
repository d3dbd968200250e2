/**
 * Returns unused memory to the system when the process becomes idle. V8 shrinks its heaps only after
 * half a minute, and the C allocator keeps what V8's compilers and the sockets have freed.
 */
import process from "node:process";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import { collectEverywhere, trim } from "../../daemon/garbage.ts";

/** The process as {@link reclaimWhenIdle} sees it. */
export interface Reclaimable {
  readonly clock: Clock;
  /** Returns the CPU time of all threads so far, in milliseconds. */
  readonly cpuTime: () => number;
  /** Returns the resident memory, in bytes. */
  readonly resident: () => number;
  /** Starts garbage collections. */
  readonly collect: () => Promise<void>;
  /** Starts returning the allocator's free memory. */
  readonly trim: () => void;
}

/** The process is idle if it uses less than `IDLE_CPU` of `INTERVAL`. Both are in milliseconds. */
const INTERVAL = 500;
const IDLE_CPU = 50;

/** The time for the workers to finish their collections, in milliseconds. */
const COLLECTION_TIME = 300;

/** The shortest time between two rounds, in milliseconds. */
export const REST = 60_000;

/** Another round is worth its pause once memory has grown by this factor. */
const GROWTH = 1.25;

/** Reclaims this process's memory until the result is disposed. */
export function startReclaiming(workerUrl: string): Disposable {
  const stop = new AbortController();
  void reclaimWhenIdle({
    clock: monotonicClock,
    cpuTime: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000;
    },
    resident: () => Deno.memoryUsage().rss,
    collect: collectEverywhere,
    trim: () => trim(workerUrl),
  }, stop.signal);
  return { [Symbol.dispose]: () => stop.abort() };
}

/** Reclaims memory when the process is first idle, and again whenever it is idle and has grown. */
export async function reclaimWhenIdle(target: Reclaimable, signal: AbortSignal): Promise<void> {
  const wait = async (ms: number) => {
    await target.clock.sleep(ms, signal);
    return !signal.aborted;
  };
  let settled = 0;
  while (true) {
    const before = target.cpuTime();
    if (!await wait(INTERVAL)) return;
    if (target.cpuTime() - before >= IDLE_CPU || target.resident() < settled * GROWTH) continue;
    await target.collect();
    if (!await wait(COLLECTION_TIME)) return;
    target.trim();
    if (!await wait(INTERVAL)) return;
    settled = target.resident();
    if (!await wait(REST)) return;
  }
}
