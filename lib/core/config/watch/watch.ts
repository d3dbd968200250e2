/**
 * Detects possible changes to the configuration. File system events of any kind are treated as
 * hints, and polling file contents covers for missed events.
 */
import { sep } from "node:path";
import { backoffDelay } from "../../../base/util/backoff.ts";
import { monotonicNow } from "../../../base/util/monotonic_time.ts";
import { MAX_FILES } from "../files/files.ts";
import type { Events, FsEvent, WriteState } from "./watch_messages.ts";
import { findWatchTargets, type WatchTargets } from "./watch_targets.ts";
import { prioritizeChange } from "../../../base/util/change_priority.ts";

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
  /**
   * Called at once for the first rename of a change. It may load the change early, provided that
   * `confirm` returns true at the last moment, and returns whether it did. If not, or if there were
   * further events, `onChange` follows as usual.
   */
  readonly onReplace?: (since: number, events: Events, confirm: () => boolean) => Promise<boolean>;
  /**
   * Returns whether there is a change to load. Unless `isPoll` is set, it must compare everything.
   * If absent, every poll counts as a change.
   */
  readonly probe?: (isPoll: boolean) => Promise<boolean>;
  /**
   * Called if a callback fails or events are unavailable, for example because the system's watch
   * limit is reached. Polling continues.
   */
  readonly onError?: (error: unknown) => void;
  /**
   * Watches folders non-recursively; use `watchInWorker` or `watchFirstHere`. Never close a
   * `Deno.watchFs` in this thread, because that blocks forever if a FIFO has appeared in a folder.
   */
  readonly watchFs: (folders: string[]) => FsEvents;
}

/** Longest delay before retrying a watch that keeps failing, in milliseconds. */
const MAX_RETRY_DELAY = 600_000;

/** Resolving the watched paths again is spread over polls, at this many paths for each. */
const PATHS_PER_POLL = 100;

/** Watches a configuration. Watching starts with the first call to {@link ConfigWatcher.update}. */
export class ConfigWatcher implements AsyncDisposable {
  readonly #options: WatcherOptions;
  #times: WatchTimes;
  #paths: readonly string[] = [];
  #events: FsEvents | undefined;
  #targets: WatchTargets | undefined;
  #writes = new Map<string, WriteState>();
  /** Whether `#writes` names everything that has changed since the last load. */
  #isComplete = false;
  /** Whether a folder or symlink may have changed since the paths were last resolved. */
  #mayHaveMoved = false;
  #polls = 0;
  /** Counts the calls to `#debounce`. */
  #hints = 0;
  /** Counts the events that show a writer at work. */
  #edits = 0;
  #hasTriedEarly = false;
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
    const isSame = paths.length === this.#paths.length &&
      paths.every((path, index) => path === this.#paths[index]);
    const { poll } = this.#times;
    this.#paths = paths;
    if (times !== undefined) this.#times = times;
    // A load may read only some files, so it must not postpone the next poll.
    if (this.#pollTimer === undefined || this.#times.poll !== poll) this.#schedulePoll();
    if (!isSame) this.#arm();
  }

  /** Returns the events since the previous call. */
  takeEvents(): Events {
    const events = { writes: this.#writes, isComplete: this.#isComplete };
    this.#writes = new Map();
    this.#isComplete = true;
    return events;
  }

  /** Makes the next load read every file. */
  distrustEvents(): void {
    this.#isComplete = false;
    this.#mayHaveMoved = true;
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
    this.#mayHaveMoved = false;
    this.#arming = this.#arming.then(async () => {
      const targets = await findWatchTargets(this.#paths);
      this.#targets = targets;
      const isArmed = this.#events !== undefined && targets.identity === this.#identity;
      if (this.#isClosed || isArmed || this.#isBackingOff(targets)) return;
      this.#disarm();
      // Changes made before the watch opened produced no event.
      if (await this.#open(targets) && await this.#hasChanged(false)) this.#debounce();
    });
    this.#track(this.#arming);
  }

  /** Opens a watch and returns whether it delivers events. */
  async #open(targets: WatchTargets): Promise<boolean> {
    this.#identity = targets.identity;
    try {
      const events: FsEvents = this.#options.watchFs([...targets.folders]);
      this.#events = events;
      this.#track(this.#consume(events));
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

  async #consume(events: FsEvents): Promise<void> {
    try {
      for await (const event of events) {
        if (this.#events !== events) return;
        this.#failures = 0;
        this.#onEvent(event);
      }
    } catch (error) {
      if (this.#events === events) this.#fail(error);
    }
    if (this.#events === events) this.#events = undefined; // the next poll opens a new watch
  }

  #onEvent({ paths, writes }: FsEvent): void {
    const { concerns, leadsToFiles } = this.#targets!;
    const relevant = paths.filter(concerns);
    // An event without paths means that events were lost.
    if (paths.length === 0 || this.#writes.size > MAX_FILES) {
      this.#writes.clear();
      this.#edits++;
      this.distrustEvents();
    } else if (relevant.length === 0) return;
    let isReplaced = false;
    for (const path of relevant) {
      const state = writes?.get(path);
      if (state === undefined || leadsToFiles(path)) this.distrustEvents();
      if (isEdit(path, this.#writes.get(path), state)) this.#edits++;
      if (state !== undefined) this.#writes.set(path, state);
      isReplaced ||= state?.startsWith("replaced") ?? false;
    }
    this.#debounce();
    if (isReplaced && !this.#hasTriedEarly && !this.#isRunning) this.#track(this.#run(true));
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
    if (++this.#polls % Math.ceil(this.#paths.length / PATHS_PER_POLL) === 0) this.#arm();
    // A pending change will be reported anyway.
    if (await this.#hasChanged(true) && this.#since === undefined) {
      // No event announced this change, so the watch may be dead. A new one opens after the change
      // is reported.
      if (!this.#isRunning) this.#disarm();
      this.#debounce();
    }
    this.#schedulePoll();
  }

  async #hasChanged(isPoll: boolean): Promise<boolean> {
    const { probe } = this.#options;
    try {
      const hasChanged = probe === undefined || await probe(isPoll);
      if (hasChanged) this.distrustEvents();
      return hasChanged;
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
    this.#hints++;
  }

  #fire(): void {
    if (this.#isRunning) this.#isDue = true;
    else this.#track(this.#run(false));
  }

  async #run(isEarly: boolean): Promise<void> {
    prioritizeChange();
    this.#isRunning = true;
    this.#isDue = !isEarly;
    if (isEarly) await this.#tryEarly().catch((error) => this.#report(error));
    while (this.#isDue && !this.#isClosed) {
      const since = this.#since ?? monotonicNow();
      this.#since = undefined;
      this.#isDue = this.#hasTriedEarly = false;
      try {
        await this.#options.onChange(since);
      } catch (error) {
        this.#report(error);
      }
    }
    this.#isRunning = false;
    if (this.#mayHaveMoved) this.#arm();
  }

  async #tryEarly(): Promise<void> {
    this.#hasTriedEarly = true;
    const [hints, edits] = [this.#hints, this.#edits];
    const events = { writes: new Map(this.#writes), isComplete: this.#isComplete };
    const isLoaded = await this.#options.onReplace?.(
      this.#since!,
      events,
      () => this.#edits === edits,
    );
    if (!isLoaded) return;
    if (this.#hints !== hints || this.#isComplete !== events.isComplete) {
      this.#since = monotonicNow(); // the pending change is now only that of the later events
      return;
    }
    clearTimeout(this.#quietTimer);
    this.#since = undefined;
    this.#isDue = this.#hasTriedEarly = false;
    this.takeEvents();
  }

  #track(task: Promise<void>): void {
    this.#tasks.add(task);
    task.finally(() => this.#tasks.delete(task));
  }
}

/** Returns whether an event is the work of a writer, rather than the aftermath of a rename. */
function isEdit(
  path: string,
  before: WriteState | undefined,
  state: WriteState | undefined,
): boolean {
  if (before === "replaced" && state === "replacedClosed") return false;
  // The kubelet removes a volume's old folder right after the swap.
  return !path.includes(`${sep}..`) || state !== "open";
}
