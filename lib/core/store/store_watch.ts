/**
 * Monitors a store between saves, so that a folder that is removed or locked by another process is
 * detected within seconds. Missing data is saved again once the folder is usable.
 */
import { type Backoff, backoffDelay } from "../../base/util/backoff.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import type { StoreTrouble } from "./store.ts";
import type { StoreOwnership } from "./store_ownership.ts";
import { waitAtMost } from "../../base/util/clock.ts";

/** Interval between checks, in milliseconds. */
export const CHECK_INTERVAL = 5_000;

/**
 * Interval between test writes to a store without trouble, in milliseconds. Each makes a journalling
 * file system commit, which wears flash memory.
 */
export const PROBE_INTERVAL = 600_000;

/** Time between attempts to reopen a store that keeps failing: 10 s to one minute. */
const RETRY: Backoff = { initial: 2 * CHECK_INTERVAL, max: 12 * CHECK_INTERVAL };

/** A part of the store that can be checked and repaired on its own. */
export interface WatchedStore {
  /**
   * Returns whether the saved data is still on disk. It may try a write if `isProbing` is set or a
   * save has failed, and then rejects with the file system's error if the folder is not writable.
   */
  check(isProbing: boolean): Promise<boolean>;
  /** Recreates missing folders and files. Throws `StoreError` or the signal's reason. */
  reopen(options: { readonly signal: AbortSignal }): Promise<void>;
}

export interface StoreWatchOptions {
  /** The store's folder, for messages. */
  readonly place: string;
  readonly ownership: Pick<StoreOwnership, "keep">;
  readonly parts: readonly WatchedStore[];
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Resolves after `ms` milliseconds, or as soon as the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Called when a problem starts or changes, and with undefined when it ends. Must not throw. */
  readonly onTrouble: (trouble: StoreTrouble | undefined) => void;
  /** Called after missing data has been saved again. Must not throw. */
  readonly onRestored: (message: string) => void;
}

/** Checks a store every 5 s until disposed. */
export class StoreWatch implements AsyncDisposable {
  readonly #options: StoreWatchOptions;
  readonly #shutdown = new AbortController();
  readonly #loop: Promise<void>;
  #trouble: StoreTrouble | undefined;
  /** Consecutive failures to reopen. `#skip` counts the checks to skip before the next attempt. */
  #failures = 0;
  #skip = 0;
  #checksUntilProbe = 0;

  constructor(options: StoreWatchOptions) {
    this.#options = options;
    this.#loop = this.#run();
  }

  /** Stops checking. Waits at most 1 s for a check that is blocked on the disk. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#shutdown.abort(new DOMException("shutting down", "AbortError"));
    await waitAtMost(this.#options, 1_000, this.#loop);
  }

  async #run(): Promise<void> {
    const { signal } = this.#shutdown;
    for (;;) {
      await this.#options.sleep(CHECK_INTERVAL, signal);
      if (signal.aborted) return;
      const trouble = await this.#check();
      if (!signal.aborted) this.#updateTrouble(trouble);
    }
  }

  /** Checks the store and repairs what it can. Returns the error that prevents saving, if any. */
  async #check(): Promise<unknown> {
    const { ownership, parts, place, onRestored } = this.#options;
    if (this.#skip > 0) {
      this.#skip--;
      return SKIPPED;
    }
    const isProbing = this.#takeProbe();
    try {
      const reacquired = await ownership.keep();
      let wasMissing = reacquired;
      for (const part of parts) {
        const intact = await isIntact(part, isProbing);
        wasMissing ||= !intact;
        // Saves may have failed while the store had a problem.
        if (reacquired || !intact || this.#trouble !== undefined) await this.#reopen(part);
      }
      this.#failures = 0;
      if (wasMissing) {
        onRestored(`the served state was missing from the store ${place} and has been saved again`);
      }
      return undefined;
    } catch (error) {
      return error;
    }
  }

  /** Returns whether this check should try a write. */
  #takeProbe(): boolean {
    this.#checksUntilProbe--;
    if (this.#checksUntilProbe > 0 && this.#trouble === undefined) return false;
    this.#checksUntilProbe = PROBE_INTERVAL / CHECK_INTERVAL;
    return true;
  }

  async #reopen(part: WatchedStore): Promise<void> {
    try {
      await part.reopen({ signal: this.#shutdown.signal });
    } catch (error) {
      // The disk may have room for the probe but not for a snapshot. Back off instead of writing
      // one every 5 s.
      this.#skip = backoffDelay(++this.#failures, 0, RETRY) / CHECK_INTERVAL - 1;
      throw error;
    }
  }

  #updateTrouble(error: unknown): void {
    if (error === SKIPPED) return;
    const { now, onTrouble, place } = this.#options;
    const before = this.#trouble;
    if (error === undefined) {
      this.#trouble = undefined;
    } else {
      const message = `cannot save to the store ${place}: ${errorMessage(error)}`;
      if (message === before?.message) return;
      this.#trouble = { since: before?.since ?? now(), message, hint: hintFor(error) };
    }
    if (before !== this.#trouble) onTrouble(this.#trouble);
  }
}

/** The result of a skipped check, which leaves the state unchanged. */
const SKIPPED = Symbol("still");

async function isIntact(part: WatchedStore, isProbing: boolean): Promise<boolean> {
  try {
    return await part.check(isProbing);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** Returns a remedy based on the system error code of the error or its cause. */
function hintFor(error: unknown): string {
  const { code, cause } = error as { readonly code?: unknown; readonly cause?: unknown };
  switch (code ?? (cause as { readonly code?: unknown } | undefined)?.code) {
    case "ENOSPC":
    case "EDQUOT":
      return "free up disk space; the served state is then saved automatically";
    case "EROFS":
      return "remount the disk read-write, or use --store with a writable directory";
    case "EACCES":
    case "EPERM":
      return "grant the Pinnace user write access, or use --store with a writable directory";
    default:
      return "repair the disk before the next restart, or use --store with a writable directory";
  }
}
