/**
 * The hold on a store: its lock, which is taken anew where the folder was removed or another is mounted
 * in its place, since a lock on a file that nobody finds any more keeps nobody away.
 *
 * @module
 */
import { type FileSystem, makeFolders } from "./file_system.ts";
import { StoreError } from "./store.ts";
import type { lockStore, StoreLock, StoreOwner } from "./store_lock.ts";

/** What a {@link StoreHold} is made of. */
export interface StoreHoldOptions {
  readonly files: FileSystem;
  /** Takes the lock: `lockStore`, or a test's. */
  readonly lock: typeof lockStore;
  readonly owner: StoreOwner;
}

/** A store that is this process's. Disposing it lets go. */
export class StoreHold implements AsyncDisposable {
  readonly #folder: string;
  readonly #options: StoreHoldOptions;
  #lock: StoreLock;

  private constructor(folder: string, options: StoreHoldOptions, lock: StoreLock) {
    this.#folder = folder;
    this.#options = options;
    this.#lock = lock;
  }

  /** Takes the store in `folder`, which is made if it does not exist. Throws what making or locking it throws. */
  static async take(folder: string, options: StoreHoldOptions): Promise<StoreHold> {
    await makeFolders(folder, options.files);
    return new StoreHold(folder, options, await options.lock(folder, options.owner));
  }

  /** Why a second process would not be stopped: the file system has no locks. */
  get unenforced(): string | undefined {
    return this.#lock.unenforced;
  }

  /** The owner before, where it ended without letting go (killed, crashed). */
  get abandonedBy(): StoreOwner | undefined {
    return this.#lock.abandonedBy;
  }

  /** Rejects with a {@link StoreError} where the folder is not the one that was taken: it may be another's by now. */
  async verify(): Promise<void> {
    if (await this.#lock.isInPlace()) return;
    throw new StoreError(`the store ${this.#folder} was removed or replaced while in use`);
  }

  /**
   * Sees to it that the folder is this process's; whether it had to be taken anew, with what was in it
   * gone or another's. Throws `StoreLockedError` where another process has it, or the file system's error.
   */
  async keep(): Promise<boolean> {
    if (await this.#lock.isInPlace()) return false;
    const anew = await StoreHold.take(this.#folder, this.#options);
    const before = this.#lock;
    this.#lock = anew.#lock;
    try {
      await before[Symbol.asyncDispose]();
    } catch {
      // Its disk may be gone.
    }
    return true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock[Symbol.asyncDispose]();
  }
}

/** A hold that is still to be taken: {@link StoreHold.keep} takes it. */
export class LateHold implements AsyncDisposable {
  readonly #folder: string;
  readonly #options: StoreHoldOptions;
  #hold: StoreHold | undefined;

  constructor(folder: string, options: StoreHoldOptions) {
    this.#folder = folder;
    this.#options = options;
  }

  /** As {@link StoreHold.verify}; rejects as long as the store was not taken. */
  async verify(): Promise<void> {
    if (this.#hold === undefined) throw new StoreError(`the store ${this.#folder} is not ours yet`);
    await this.#hold.verify();
  }

  /** As {@link StoreHold.keep}; false also when it is taken for the first time. */
  async keep(): Promise<boolean> {
    if (this.#hold !== undefined) return await this.#hold.keep();
    this.#hold = await StoreHold.take(this.#folder, this.#options);
    return false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#hold?.[Symbol.asyncDispose]();
  }
}
