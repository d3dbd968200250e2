/**
 * Detects possible changes to the configuration. File system events of any kind are treated as
 * hints, and polling file contents covers for missed events.
 */
import { backoffDelay } from "../../base/backoff.ts";
import { monotonicNow } from "../../base/monotonic_time.ts";
import { MAX_FILES } from "../files/files.ts";
import type { FsEvent, Writes, WriteState } from "./watch_messages.ts";
import { findWatchTargets, type WatchTargets } from "./watch_targets.ts";

/** The subset of `Deno.FsWatcher` that the watcher uses. */
export interface FsEvents extends AsyncIterable<FsEvent> {
  close(): void;
  /**
   * Resolves to true once events are being delivered, or to false if they never will be. If absent,
   * delivery starts immediately.
   */
  readonly ready?: Promise<boolean>;
}

/** Debounce and polling intervals, in milliseconds. */
export interface WatchTimes {
  /** A change is reported after this long without further events. */
  readonly quiet: number;
  /** The longest that reporting a change is delayed. */
  readonly max: number;
  /** Interval between calls to `probe`. */
  readonly poll: number;
}

export interface WatcherOptions extends WatchTimes {
  /**
   * Called when something may have changed. `since` is the `monotonicNow` time at which the change
   * was first seen. Calls do not overlap.
   */
  readonly onChange: (since: number) => Promise<void> | void;
  /** Called whenever the debounce timer starts or restarts. `onChange` follows. */
  readonly onHint?: () => Promise<void>;
  /** Returns whether there is a change to load. If absent, every poll counts as a change. */
  readonly probe?: () => Promise<boolean>;
  /**
   * Called if a callback fails or events are unavailable, for example because the system's watch
   * limit is reached. Polling continues.
   */
  readonly onError?: (error: unknown) => void;
  /**
   * Watches folders non-recursively; use `watchInWorker`. Never use `Deno.watchFs` in this thread,
   * because closing it blocks forever if a FIFO has appeared in a folder.
   */
  readonly watchFs: (folders: string[]) => FsEvents;
}

/** Longest delay before retrying a watch that keeps failing, in milliseconds. */
const MAX_RETRY_DELAY = 600_000;

/** Watches a configuration. Watching starts with the first call to {@link ConfigWatcher.update}. */
export class ConfigWatcher implements AsyncDisposable {
  readonly #options: WatcherOptions;
  #times: WatchTimes;
  #paths: readonly string[] = [];
  #events: FsEvents | undefined;
  #writes = new Map<string, WriteState>();
  #identity = "";
  #error = "";
  /** Watch failures since the last event. Each one lengthens the delay before the next attempt. */
  #failures = 0;
  #failedAt = 0;
  #pollTimer: ReturnType<typeof setTimeout> | undefined;
  #quietTimer: ReturnType<typeof setTimeout> | undefined;
  /** Time at which the pending change was first seen, or undefined if there is none. */
  #since: number | undefined;
  #isRunning = false;
  #isDue = false;
  #isClosed = false;
  /** Tasks in progress. Each one finishes without being cancelled. */
  readonly #tasks = new Set<Promise<void>>();
  #arming: Promise<void> = Promise.resolve();

  constructor(options: WatcherOptions) {
    this.#options = options;
    this.#times = options;
  }

  /** Sets the files and folders to watch. Paths are absolute and need not exist. */
  update(paths: readonly string[], times?: WatchTimes): void {
    if (this.#isClosed) return;
    this.#paths = paths;
    if (times !== undefined) this.#times = times;
    this.#schedulePoll();
    this.#arm();
  }

  /** Returns the last event of each file since the previous call. */
  takeWrites(): Writes {
    const writes = this.#writes;
    this.#writes = new Map();
    return writes;
  }

  /** Stops watching, and waits for any `onChange` call in progress. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#pollTimer);
    clearTimeout(this.#quietTimer);
    this.#disarm();
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
  }

  /** Opens a new watch if there is none or the folders have changed. */
  #arm(): void {
    this.#arming = this.#arming.then(async () => {
      const targets = await findWatchTargets(this.#paths);
      const isArmed = this.#events !== undefined && targets.identity === this.#identity;
      if (this.#isClosed || isArmed || this.#isBackingOff(targets)) return;
      this.#disarm();
      // Changes made before the watch opened produced no event.
      if (await this.#open(targets) && await this.#hasChanged()) this.#debounce();
    });
    this.#track(this.#arming);
  }

  /** Opens a watch and returns whether it delivers events. */
  async #open({ folders, identity, concerns }: WatchTargets): Promise<boolean> {
    this.#identity = identity;
    try {
      const events: FsEvents = this.#options.watchFs([...folders]);
      this.#events = events;
      this.#track(this.#consume(events, concerns));
      if (!(await (events.ready ?? true)) || this.#events !== events) return false;
      this.#error = "";
      return true;
    } catch (error) {
      this.#fail(error);
      return false;
    }
  }

  /** Records a watch failure. The first retry is at the next poll, and later ones back off. */
  #fail(error: unknown): void {
    this.#report(error);
    this.#failures++;
    this.#failedAt = performance.now();
  }

  /** Whether it is too early to retry the watch. A change of folders always allows a retry. */
  #isBackingOff({ identity }: WatchTargets): boolean {
    if (this.#failures === 0 || identity !== this.#identity) return false;
    // The retry happens at the first poll after the wait, so one interval is subtracted.
    const { poll } = this.#times;
    const wait = backoffDelay(this.#failures, 0, { initial: poll, max: MAX_RETRY_DELAY + poll }) -
      poll;
    return performance.now() - this.#failedAt < wait;
  }

  #disarm(): void {
    const events = this.#events;
    this.#events = undefined;
    try {
      events?.close();
    } catch (error) {
      if (!(error instanceof Deno.errors.BadResource)) throw error; // BadResource: already closed
    }
  }

  async #consume(events: FsEvents, concerns: WatchTargets["concerns"]): Promise<void> {
    try {
      for await (const { paths, writes = [] } of events) {
        if (this.#events !== events) return;
        this.#failures = 0;
        // An event without paths means that events were lost.
        if (paths.length === 0 || this.#writes.size > MAX_FILES) this.#writes.clear();
        for (const [path, state] of writes) if (concerns(path)) this.#writes.set(path, state);
        if (paths.length === 0 || paths.some(concerns)) this.#debounce();
      }
    } catch (error) {
      if (this.#events === events) this.#fail(error);
    }
    if (this.#events === events) this.#events = undefined; // the next poll opens a new watch
  }

  /** Reports an error unless it repeats the last one, so that polling does not flood the log. */
  #report(error: unknown): void {
    const text = String(error);
    // Callbacks are expected to fail during shutdown.
    if (this.#isClosed || text === this.#error) return;
    this.#error = text;
    this.#options.onError?.(error);
  }

  #schedulePoll(): void {
    clearTimeout(this.#pollTimer);
    if (this.#isClosed) return;
    this.#pollTimer = setTimeout(() => this.#track(this.#poll()), this.#times.poll);
  }

  async #poll(): Promise<void> {
    this.#arm();
    // A pending change will be reported anyway.
    if (this.#since === undefined && !this.#isRunning && await this.#hasChanged()) {
      // No event announced this change, so the watch may be dead. A new one opens after the change
      // is reported.
      if (this.#since === undefined) this.#disarm();
      this.#debounce();
    }
    this.#schedulePoll();
  }

  async #hasChanged(): Promise<boolean> {
    const { probe } = this.#options;
    try {
      return probe === undefined || await probe();
    } catch (error) {
      this.#report(error);
      return false;
    }
  }

  /** Records a possible change and restarts the debounce timer. */
  #debounce(): void {
    if (this.#isClosed) return;
    const now = monotonicNow();
    this.#since ??= now;
    const { quiet, max } = this.#times;
    const wait = Math.max(0, Math.min(quiet, this.#since + max - now));
    clearTimeout(this.#quietTimer);
    this.#quietTimer = setTimeout(() => this.#fire(), wait);
    this.#options.onHint?.().catch((error) => this.#report(error));
  }

  #fire(): void {
    if (this.#isRunning) this.#isDue = true;
    else this.#track(this.#run());
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    do {
      this.#isDue = false;
      const since = this.#since ?? monotonicNow();
      this.#since = undefined;
      try {
        await this.#options.onChange(since);
      } catch (error) {
        this.#report(error);
      }
    } while (this.#isDue && !this.#isClosed);
    this.#isRunning = false;
    this.#arm();
  }

  #track(task: Promise<void>): void {
    this.#tasks.add(task);
    task.finally(() => this.#tasks.delete(task));
  }
}
