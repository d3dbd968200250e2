/**
 * Detects files that may still be being written. The first half of a YAML file is often valid, so
 * an in-place write that removes anything is not used until the writer has finished. A file that
 * is renamed into place before it is closed counts as written in place.
 */
import type { FileContent, SourceFile } from "../source_file.ts";
import { lossBetween } from "./content_loss.ts";
import { isOpen, type Writes } from "./watch_messages.ts";

/** A file is considered complete after this many milliseconds without a change. */
const SETTLE_TIME = 5000;

/** Milliseconds allowed for a deleted file to reappear, as with `rm` followed by `cp`. */
const DELETION_GRACE = 2000;

/**
 * Settle time at a start without a stored snapshot, in milliseconds. It detects a generator that is
 * still running.
 */
const STARTUP_SETTLE_TIME = 1000;

/** Longest wait at startup, and for a file repeatedly rewritten and closed, in milliseconds. */
const MAX_WAIT = 60_000;

/** The latest change of a file. */
interface Change {
  readonly bytes: Uint8Array | undefined;
  readonly inode: string | undefined;
  readonly at: number;
  /** Start of the current series of changes, during which the file never settled. */
  readonly since: number;
  readonly inPlace: boolean;
  /** Whether the file was renamed into place after its last write. */
  readonly isWhole: boolean;
  /** Whether the file was read for the first time, with no sign that it is still open. */
  readonly first: boolean;
  closed: boolean;
}

/** Tracks changes to files across loads. */
export class WriteTracker {
  readonly #now: () => number;
  readonly #changes = new WeakMap<SourceFile, Change>();
  readonly #deletedAt = new WeakMap<SourceFile, number>();
  #writes: Writes = new Map();
  #starting = false;

  /** `now` returns milliseconds on a monotonic clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Begins a load with the `writes` since the last. `starting` is true until a load succeeds. */
  begin(writes: Writes, starting: boolean): void {
    this.#writes = writes;
    this.#starting = starting;
  }

  /**
   * Returns the milliseconds until the file counts as complete, or 0. `content` is undefined if the
   * file has errors. `isBlind` is true if the content will be pushed to sinks and there is nothing
   * to compare it with.
   */
  remaining(file: SourceFile, content: FileContent | undefined, isBlind = false): number {
    const now = this.#now();
    const change = this.#observe(file, now);
    const left = change.at + SETTLE_TIME - now;
    if (!change.inPlace || left <= 0 || file.isEffective(content)) return 0;
    if (this.#writeOf(file) === "closed") change.closed = true;
    const { closed, first, since } = change;
    if ((closed || this.#starting) && now - since >= MAX_WAIT) return 0;
    const before = content && file.effective;
    if (first && isBlind) return Math.max(0, change.at + STARTUP_SETTLE_TIME - now);
    if (content === undefined || before === undefined) return closed || first ? 0 : left;
    const loss = lossBetween(before, content);
    // A script that appends item by item closes the file each time, so closing proves nothing
    // while the end of the file is missing.
    return loss === "end" || (loss === "middle" && !closed) ? left : 0;
  }

  /** Returns whether the file was renamed into place. One that is found at a start was not. */
  isWhole(file: SourceFile): boolean {
    return this.#observe(file, this.#now()).isWhole;
  }

  /** Records the state of a file that was loaded without a call to {@link remaining}. */
  note(file: SourceFile): void {
    this.#observe(file, this.#now());
  }

  /** Returns the milliseconds until a deletion counts, or 0. The first call starts the timer. */
  remainingDeleted(file: SourceFile): number {
    const now = this.#now();
    if (!this.#deletedAt.has(file)) this.#deletedAt.set(file, now);
    return Math.max(0, this.#deletedAt.get(file)! + DELETION_GRACE - now);
  }

  #observe(file: SourceFile, now: number): Change {
    const last = this.#changes.get(file);
    const { bytes, info: { inode, writtenAt } = {} } = file;
    if (last !== undefined && last.bytes === bytes && last.inode === inode) return last;
    const write = this.#writeOf(file);
    let change: Change;
    if (last === undefined) {
      // The file is new or was not being watched, so its timestamps may be the only evidence.
      const age = write === "replacedOpen" ? 0 : Date.now() - (writtenAt ?? 0);
      const inPlace = Math.abs(age) < SETTLE_TIME;
      const at = now - Math.max(0, age);
      const first = !isOpen(write);
      change = { bytes, inode, at, since: now, inPlace, isWhole: false, first, closed: false };
    } else {
      const inPlace = bytes !== undefined &&
        (inode === last.inode || isOpen(write) || write === "closed");
      const isWaiting = now - last.at < SETTLE_TIME && file.effectiveBytes !== last.bytes;
      const since = isWaiting ? last.since : now;
      // Some tools set the mode or owner after the rename.
      const isWhole = !inPlace || (inode !== last.inode && write === "adjusted");
      change = { bytes, inode, at: now, since, inPlace, isWhole, first: false, closed: false };
    }
    this.#changes.set(file, change);
    return change;
  }

  #writeOf({ path }: SourceFile): ReturnType<Writes["get"]> {
    if (this.#writes.size === 0) return undefined;
    try {
      return this.#writes.get(Deno.realPathSync(path));
    } catch {
      return undefined; // reading the file reports the error
    }
  }
}
