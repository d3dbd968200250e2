/**
 * Limits the work of one poll. A large configuration is compared in turns, so that its idle CPU does
 * not grow with the number of files.
 */
import { stampOf } from "./read_file.ts";

/** The approximate number of files and folders that one poll compares. */
export const POLL_SIZE = 2000;

/** With more watched paths than this, polls do not check their timestamps. */
const MAX_STAMPED = 500;

/** The work of one poll. */
export interface Turn {
  /** The number of files to compare. */
  readonly files: number;
  /** Whether to list the folders. */
  readonly lists: boolean;
}

/** A turn that compares everything. */
export const WHOLE: Turn = { files: Infinity, lists: true };

export class PollPlan {
  #files = 0;
  #watch: readonly string[] = [];
  /** The number of polls that together compare everything. */
  #turns = 1;
  #pollsSinceListing = 0;
  #stamps: string | undefined;

  /** Records a load. `isWhole` is true if it read everything. */
  loaded(files: number, watch: readonly string[], isWhole: boolean): void {
    this.#files = files;
    this.#watch = watch;
    this.#turns = Math.max(1, Math.round((files + watch.length) / POLL_SIZE));
    // A rename that raised an event has changed a timestamp, which the next poll must not blame.
    this.#stamps = isWhole ? this.#readStamps() : undefined;
  }

  /** Returns the work of the next poll. A folder that gained or lost an entry makes it whole. */
  next(): Turn {
    const before = this.#stamps;
    this.#stamps = this.#readStamps();
    if (before !== undefined && before !== this.#stamps) return WHOLE;
    const lists = ++this.#pollsSinceListing >= this.#turns;
    if (lists) this.#pollsSinceListing = 0;
    return { files: Math.ceil(this.#files / this.#turns), lists };
  }

  #readStamps(): string | undefined {
    const isUseful = this.#turns > 1 && this.#watch.length <= MAX_STAMPED;
    return isUseful ? this.#watch.map(stampOf).join() : undefined;
  }
}
