/**
 * Reads CPU times from `/proc`, in milliseconds. Linux only.
 *
 * @module
 */

export interface CpuTime {
  /** Of the main thread. */
  readonly serving: number;
  /** Of all threads. */
  readonly process: number;
}

/** The unit of the times in `stat`, in milliseconds. */
const TICK = 10;

export function cpuTimeOf(pid: number): CpuTime {
  const stat = statOf(pid);
  // Unlike a sum over the threads, `stat` includes those that have ended.
  return { serving: ofThread(pid, pid), process: (stat[11]! + stat[12]!) * TICK };
}

/** Returns the time of the worker threads, one of which reads the configuration. */
export function workerCpuTimeOf(pid: number): number {
  const threads = Array.from(Deno.readDirSync(`/proc/${pid}/task`), ({ name }) => Number(name));
  const isWorker = (id: number): boolean =>
    Deno.readTextFileSync(`/proc/${pid}/task/${id}/comm`).startsWith("worker");
  return threads.filter(isWorker).reduce((sum, id) => sum + ofThread(pid, id), 0);
}

/** Returns the time of this process's children that have ended. */
export function childrenCpuTime(): number {
  const stat = statOf(Deno.pid);
  return (stat[13]! + stat[14]!) * TICK;
}

function ofThread(pid: number, id: number): number {
  return parseInt(Deno.readTextFileSync(`/proc/${pid}/task/${id}/schedstat`)) / 1e6;
}

/** Returns the fields that follow the program's name. */
function statOf(pid: number): number[] {
  return Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ").map(Number);
}
