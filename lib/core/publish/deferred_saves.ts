/**
 * Limits how often routine changes are saved as snapshots. The file of their source already has
 * them, and a restart publishes that file before it serves anything.
 */
import type { Clock } from "../../base/util/clock.ts";
import { TokenBucket } from "../../base/util/token_bucket.ts";
import type { Publication } from "../snapshot/cache.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** The longest time that a snapshot stays unsaved, in milliseconds. */
export const DEFER_TIME = 10_000;

/** Routine snapshots that are saved one by one before the limit applies. */
export const DEFER_AFTER = 20;

export class DeferredSaves {
  readonly #clock: Clock;
  readonly #save: (snapshot: Snapshot) => void;
  readonly #bucket = new TokenBucket({ burst: DEFER_AFTER, perSecond: 1000 / DEFER_TIME });
  #waiting: { snapshot: Snapshot; readonly timer: AbortController } | undefined;

  constructor(clock: Clock, save: (snapshot: Snapshot) => void) {
    this.#clock = clock;
    this.#save = save;
  }

  /** The ID of the snapshot that waits for its save. */
  get id(): string | undefined {
    return this.#waiting?.snapshot.id;
  }

  /** Takes over the save of a publication, or returns false if the caller must save it now. */
  defer({ snapshot, routine }: Publication): boolean {
    if (!routine || (this.#waiting === undefined && this.#bucket.spend(this.#clock.now()))) {
      this.cancel();
      return false;
    }
    if (this.#waiting !== undefined) this.#waiting.snapshot = snapshot;
    else {
      const { timer: { signal } } = this.#waiting = { snapshot, timer: new AbortController() };
      void this.#clock.sleep(DEFER_TIME, signal).then(() => signal.aborted || this.flush());
    }
    return true;
  }

  /** Saves the waiting snapshot now. */
  flush(): void {
    const snapshot = this.#waiting?.snapshot;
    if (snapshot === undefined) return;
    this.cancel();
    this.#bucket.spend(this.#clock.now());
    this.#save(snapshot);
  }

  /** Drops the waiting snapshot, because a newer one is saved. */
  cancel(): void {
    this.#waiting?.timer.abort();
    this.#waiting = undefined;
  }
}
