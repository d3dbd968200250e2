/**
 * Looks after a store between saves: a folder that was removed, mounted read-only, filled up or taken by
 * another process is noticed within seconds, not at the next change; and what has to be there is saved
 * again once that can be.
 *
 * @module
 */
import { type Backoff, backoffDelay } from "../base/backoff.ts";
import { errorMessage } from "../base/error_message.ts";
import { type StoreTrouble } from "./store.ts";
import type { StoreHold } from "./store_hold.ts";

/** How often the store is looked at. Milliseconds. */
export const LOOK_EVERY = 5_000;

/** Time between attempts to reopen a store that keeps failing: 10 s to one minute. */
const RETRY: Backoff = { first: 2 * LOOK_EVERY, most: 12 * LOOK_EVERY };

/** A part of a store, with a folder of its own. */
export interface WatchedStore {
  /** Whether what was saved is here, and more can be. Rejects with the file system's error where nothing can be written. */
  check(): Promise<boolean>;
  /** Makes what is gone anew. Throws `StoreError`, or the signal's reason. */
  reopen(options: { readonly signal: AbortSignal }): Promise<void>;
}

/** What a {@link StoreWatch} works with. */
export interface StoreWatchOptions {
  /** The store's folder, for people. */
  readonly place: string;
  readonly hold: Pick<StoreHold, "keep">;
  readonly parts: readonly WatchedStore[];
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Resolves after `ms` milliseconds, or at once when the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Told when the trouble begins, becomes another, and, with undefined, when it is over. Must not throw. */
  readonly onTrouble: (trouble: StoreTrouble | undefined) => void;
  /** Told that something was missing and has been saved again. Must not throw. */
  readonly onRemade: (message: string) => void;
}

/** Looks at a store every 5 s, from when it is made until it is disposed. */
export class StoreWatch implements AsyncDisposable {
  readonly #options: StoreWatchOptions;
  readonly #end = new AbortController();
  readonly #loop: Promise<void>;
  #trouble: StoreTrouble | undefined;
  /** How often in a row saving again failed, and at how many looks it is not tried. */
  #failures = 0;
  #skip = 0;

  constructor(options: StoreWatchOptions) {
    this.#options = options;
    this.#loop = this.#run();
  }

  /** Ends looking; a look at a disk that does not answer is not waited for. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort(new DOMException("the program ends", "AbortError"));
    const soon = new AbortController();
    await Promise.race([this.#loop, this.#options.sleep(1_000, soon.signal)]);
    soon.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    for (;;) {
      await this.#options.sleep(LOOK_EVERY, signal);
      if (signal.aborted) return;
      const trouble = await this.#look();
      if (!signal.aborted) this.#settle(trouble);
    }
  }

  /** Looks once, and mends what can be; gives back why nothing can be saved, if so. */
  async #look(): Promise<unknown> {
    const { hold, parts, place, onRemade } = this.#options;
    if (this.#skip > 0) {
      this.#skip--;
      return STILL;
    }
    try {
      const anew = await hold.keep();
      let gone = anew;
      for (const part of parts) {
        const whole = await isWhole(part);
        gone ||= !whole;
        // After a trouble some of what was to be saved may be missing.
        if (anew || !whole || this.#trouble !== undefined) await this.#reopen(part);
      }
      this.#failures = 0;
      if (gone) onRemade(`the store ${place} lacked what is served; it was saved there again`);
      return undefined;
    } catch (error) {
      return error;
    }
  }

  async #reopen(part: WatchedStore): Promise<void> {
    try {
      await part.reopen({ signal: this.#end.signal });
    } catch (error) {
      // There is room for a little, say, but not for a snapshot, which is not to be written every 5 s.
      this.#skip = backoffDelay(++this.#failures, 0, RETRY) / LOOK_EVERY - 1;
      throw error;
    }
  }

  #settle(error: unknown): void {
    if (error === STILL) return;
    const { now, onTrouble, place } = this.#options;
    const before = this.#trouble;
    if (error === undefined) {
      this.#trouble = undefined;
    } else {
      const message = `nothing can be saved in the store ${place}: ${errorMessage(error)}`;
      if (message === before?.message) return;
      this.#trouble = { since: before?.since ?? now(), message, hint: hintFor(error) };
    }
    if (before !== this.#trouble) onTrouble(this.#trouble);
  }
}

/** Nothing was looked at, so nothing is known to have changed. */
const STILL = Symbol("still");

async function isWhole(part: WatchedStore): Promise<boolean> {
  try {
    return await part.check();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** What would be right, by the system's code of the error or of what caused it. */
function hintFor(error: unknown): string {
  const { code, cause } = error as { readonly code?: unknown; readonly cause?: unknown };
  switch (code ?? (cause as { readonly code?: unknown } | undefined)?.code) {
    case "ENOSPC":
    case "EDQUOT":
      return "make room on its disk; what is served is then saved by itself";
    case "EROFS":
      return "mount its disk for writing, or use --store with a writable directory";
    case "EACCES":
    case "EPERM":
      return "let the user that runs Pinnace write there, or use --store with a writable directory";
    default:
      return "repair its disk before the next restart, or use --store with a writable directory";
  }
}
