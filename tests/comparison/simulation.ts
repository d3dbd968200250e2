/**
 * A clock that only the test advances. It replaces the runtime's timers and its waits for files, and
 * nothing of Pinnace.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import { prioritizeChange } from "../../lib/base/util/change_priority.ts";
import { stub } from "../stub.ts";

/** The passing of time, simulated or real. */
export interface Time {
  sleep(ms: number): Promise<void>;
  /** Waits for work that needs no time on the clock, such as opening a port. */
  until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void>;
  /** Like {@link until}, for work that has a promise. */
  finish<T>(what: string, work: Promise<T>): Promise<T>;
}

interface Timer {
  readonly id: number;
  dueAt: number;
  readonly period: number | undefined;
  readonly callback: () => void;
}

const real = {
  setTimeout: setTimeout.bind(globalThis),
  clearTimeout: clearTimeout.bind(globalThis),
  now: performance.now.bind(performance),
};

/** The real time after which a wait fails, in milliseconds. */
const DEADLINE = 60_000;

/** The real time after which a wait lets the clock run, in case it is for a timer. Milliseconds. */
const PATIENCE = 2000;

/** Above the IDs of real timers. */
const FIRST_TIMER_ID = 2 ** 30;

/** Disposing it restores the runtime. */
export class Simulation implements Time, Disposable {
  readonly #stubs = new DisposableStack();
  readonly #timers = new Map<number, Timer>();
  #now = Math.ceil(real.now());
  #lastId = FIRST_TIMER_ID;

  /**
   * `minPeriod` slows down `setInterval`, in milliseconds. Pinnace uses that only to watch its own
   * health and to poll for alerts.
   */
  constructor({ minPeriod = 0 } = {}) {
    // Kubernetes rounds creation times, so every run starts at the same point of a second.
    const epoch = 1000 * Math.ceil(Date.now() / 1000) - this.#now;
    const clear = (id: number) => this.#timers.delete(id) || real.clearTimeout(id);
    const globals = {
      setTimeout: (callback: () => void, ms = 0) => this.#schedule(callback, ms, undefined),
      setInterval: (callback: () => void, ms: number) => {
        const period = Math.max(ms, minPeriod);
        return this.#schedule(callback, period, period);
      },
      clearTimeout: clear,
      clearInterval: clear,
    };
    for (const [name, value] of Object.entries(globals)) this.#replace(globalThis, name, value);
    this.#replace(performance, "now", () => this.#now);
    this.#replace(Date, "now", () => epoch + this.#now);
    this.#makeFilesImmediate();
  }

  async sleep(ms: number): Promise<void> {
    const end = this.#now + ms;
    do await nextTurn(); while (this.#fireNext(end));
    this.#now = end;
  }

  until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    return this.#wait(what, isDone, []);
  }

  async finish<T>(what: string, work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = Promise.allSettled([work]).then(() => isDone = true);
    await this.#wait(what, () => isDone, [done]);
    return await work;
  }

  [Symbol.dispose](): void {
    this.#stubs.dispose();
    // Its deadline is global, and would otherwise lie minutes ahead of the real clock.
    prioritizeChange();
  }

  /** Any of `signs` ends the pause between two checks. */
  async #wait(
    what: string,
    isDone: () => boolean | Promise<boolean>,
    signs: readonly Promise<unknown>[],
  ): Promise<void> {
    const startedAt = real.now();
    await this.sleep(0);
    while (!await isDone()) {
      const waited = real.now() - startedAt;
      if (waited > DEADLINE) throw new Error(`timed out waiting until ${what}`);
      const pause = Promise.withResolvers<void>();
      const timer = real.setTimeout(pause.resolve, 1);
      await Promise.race([pause.promise, ...signs]);
      real.clearTimeout(timer);
      await this.sleep(waited > PATIENCE ? 1 : 0);
    }
  }

  #schedule(callback: () => void, ms: number, period: number | undefined): number {
    const id = ++this.#lastId;
    this.#timers.set(id, { id, dueAt: this.#now + Math.max(0, ms), period, callback });
    return id;
  }

  /** Returns false if no timer is due by `end`. */
  #fireNext(end: number): boolean {
    let timer: Timer | undefined;
    for (const one of this.#timers.values()) if (!timer || one.dueAt < timer.dueAt) timer = one;
    if (timer === undefined || timer.dueAt > end) return false;
    this.#now = Math.max(this.#now, timer.dueAt);
    if (timer.period === undefined) this.#timers.delete(timer.id);
    else timer.dueAt = this.#now + timer.period;
    timer.callback();
    return true;
  }

  /** Otherwise the clock would run past the store's timeouts while it waits for the disk. */
  #makeFilesImmediate(): void {
    const useSync = (target: object, name: string) =>
      this.#replace(target, name, function (this: object | undefined, ...args: unknown[]) {
        return Promise.try(() => Reflect.get(target, `${name}Sync`).apply(this, args));
      });
    for (const name of ["open", "stat", "mkdir", "rename", "remove", "readFile", "readLink"]) {
      useSync(Deno, name);
    }
    for (const name of ["read", "write", "stat", "seek", "truncate"]) {
      useSync(Deno.FsFile.prototype, name);
    }
    this.#replace(Deno.FsFile.prototype, "sync", () => Promise.resolve());
    this.#replace(Deno, "readDir", Deno.readDirSync);
  }

  #replace(target: object, name: string, value: unknown): void {
    this.#stubs.use(stub(target as Record<string, unknown>, name, value));
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
