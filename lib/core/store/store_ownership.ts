/**
 * Maintains ownership of a store. The lock is reacquired if the folder is removed or another is
 * mounted over it, because a lock on an unreachable file does not exclude other processes.
 */
import { type FileSystem, makeFolders } from "./file_system.ts";
import { StoreError } from "./store.ts";
import type { lockStore, StoreLock, StoreOwner } from "./store_lock.ts";

export interface StoreOwnershipOptions {
  readonly files: FileSystem;
  /** Acquires the lock: `lockStore`, or a fake in tests. */
  readonly lock: typeof lockStore;
  readonly owner: StoreOwner;
}

/** This process's ownership of a store. Disposing it releases the lock. */
export class StoreOwnership implements AsyncDisposable {
  readonly #folder: string;
  readonly #options: StoreOwnershipOptions;
  #lock: StoreLock;

  private constructor(folder: string, options: StoreOwnershipOptions, lock: StoreLock) {
    this.#folder = folder;
    this.#options = options;
    this.#lock = lock;
  }

  /** Locks the store in `folder`, creating it if needed. Throws the error of either step. */
  static async acquire(folder: string, options: StoreOwnershipOptions): Promise<StoreOwnership> {
    await makeFolders(folder, options.files);
    return new StoreOwnership(folder, options, await options.lock(folder, options.owner));
  }

  /** The reason why the lock is not enforced, if the file system does not support locks. */
  get unenforced(): string | undefined {
    return this.#lock.unenforced;
  }

  /** The previous owner, if it was killed or crashed without releasing the lock. */
  get abandonedBy(): StoreOwner | undefined {
    return this.#lock.abandonedBy;
  }

  /**
   * Rejects with {@link StoreError} if the folder is not the one that was locked. Another process
   * may own it.
   */
  async verify(): Promise<void> {
    if (await this.#lock.isInPlace()) return;
    throw new StoreError(`the store ${this.#folder} was removed or replaced while in use`);
  }

  /**
   * Ensures that this process owns the folder. Returns true if the lock had to be reacquired, in
   * which case the files may be gone or belong to another process. Throws `StoreLockedError` if
   * another process holds the lock, or the file system's error.
   */
  async keep(): Promise<boolean> {
    if (await this.#lock.isInPlace()) return false;
    const reacquired = await StoreOwnership.acquire(this.#folder, this.#options);
    const before = this.#lock;
    this.#lock = reacquired.#lock;
    try {
      await before[Symbol.asyncDispose]();
    } catch {
      // The old lock's disk may be gone.
    }
    return true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock[Symbol.asyncDispose]();
  }
}

/** Ownership of a store that is not locked yet. {@link keep} acquires the lock. */
export class PendingOwnership implements AsyncDisposable {
  readonly #folder: string;
  readonly #options: StoreOwnershipOptions;
  #ownership: StoreOwnership | undefined;

  constructor(folder: string, options: StoreOwnershipOptions) {
    this.#folder = folder;
    this.#options = options;
  }

  /** Like {@link StoreOwnership.verify}, but also rejects until the lock has been acquired. */
  async verify(): Promise<void> {
    if (this.#ownership === undefined) {
      throw new StoreError(`the store ${this.#folder} is not yet locked by this process`);
    }
    await this.#ownership.verify();
  }

  /** Like {@link StoreOwnership.keep}, but returns false when it first acquires the lock. */
  async keep(): Promise<boolean> {
    if (this.#ownership !== undefined) return await this.#ownership.keep();
    this.#ownership = await StoreOwnership.acquire(this.#folder, this.#options);
    return false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ownership?.[Symbol.asyncDispose]();
  }
}
