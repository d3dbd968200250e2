/**
 * Limits a store to one process with an exclusive advisory lock on `<store>/lock`. The kernel
 * releases the lock when the process exits, even on SIGKILL, so a reused pid is never mistaken for
 * the owner. The owner recorded in the file is informational only.
 */
import { join } from "node:path";
import { errorMessage } from "../../base/util/error_message.ts";
import { StoreError } from "./store.ts";

/** The process that holds a store's lock. */
export interface StoreOwner {
  readonly pid: number;
  readonly host: string;
  /** Time at which it acquired the lock, in ISO 8601 format. */
  readonly started: string;
}

/** An acquired lock. Disposing it releases the lock. */
export interface StoreLock extends AsyncDisposable {
  /** The reason why the lock is not enforced, if the file system does not support locks. */
  readonly unenforced: string | undefined;
  /** The previous owner, if it was killed or crashed without releasing the lock. */
  readonly abandonedBy: StoreOwner | undefined;
  /**
   * Returns whether the lock's path still refers to the locked file. Throws the file system's error
   * if the lookup fails.
   */
  isInPlace(): Promise<boolean>;
}

/** Another process holds the store. */
export class StoreLockedError extends StoreError {
  override readonly name = "StoreLockedError";

  /** `owner` is undefined if the lock file names none or cannot be read. */
  constructor(readonly folder: string, readonly owner: StoreOwner | undefined) {
    const holder = owner === undefined
      ? "another process"
      : `process ${owner.pid} on ${owner.host} (since ${owner.started})`;
    super(
      `the store ${folder} is in use by ${holder}; stop it, or choose another store with --store`,
    );
  }
}

/**
 * Locks the store in `folder`, which must exist. Never waits. Throws {@link StoreLockedError} if
 * another process holds the lock, or the file system's error if the lock file cannot be opened for
 * writing.
 */
export async function lockStore(folder: string, owner: StoreOwner): Promise<StoreLock> {
  const path = join(folder, "lock");
  const options = { read: true, write: true, create: true, mode: 0o600 };
  const file = await Deno.open(path, options);
  try {
    const acquired = await tryLock(file);
    if (acquired === false) throw new StoreLockedError(folder, await readOwner(file));
    const abandonedBy = await readOwner(file);
    await writeOwner(file, owner);
    return {
      unenforced: acquired === true ? undefined : acquired,
      abandonedBy,
      isInPlace: () => isInPlace(file, path),
      // Keep the file. If it were removed, two processes could each lock a different file of that
      // name.
      async [Symbol.asyncDispose]() {
        try {
          await file.truncate(0);
        } finally {
          release(file);
        }
      },
    };
  } catch (error) {
    file.close();
    throw error;
  }
}

/**
 * Keeps other processes from starting with a store, and writes nothing: its owner may have made the
 * lock file a link. Returns undefined if there is no such plain file. Throws {@link StoreLockedError}.
 */
export async function holdStore(folder: string): Promise<Disposable | undefined> {
  const path = join(folder, "lock");
  const info = await Deno.lstat(path).catch(() => undefined);
  if (!info?.isFile) return undefined;
  using stack = new DisposableStack();
  const file = stack.adopt(await Deno.open(path), release);
  if (await tryLock(file) === false) throw new StoreLockedError(folder, await readOwner(file));
  return stack.move();
}

/** Whether it is certain that no process holds the store. */
export function isStoreFree(folder: string): boolean {
  try {
    using stack = new DisposableStack();
    const file = stack.adopt(Deno.openSync(join(folder, "lock")), release);
    return file.tryLockSync(false);
  } catch (error) {
    return error instanceof Deno.errors.NotFound;
  }
}

/**
 * Unlocks and closes a file. Closing alone leaves the lock with any child process that is just
 * starting, which shares the open file until it runs its program.
 * https://man7.org/linux/man-pages/man2/flock.2.html
 */
function release(file: Deno.FsFile): void {
  try {
    file.unlockSync();
  } catch {
    // The file is not locked, or its file system has no locks.
  }
  file.close();
}

/** Returns whether the lock was acquired, or an error message if locking is unsupported. */
async function tryLock(file: Deno.FsFile): Promise<boolean | string> {
  try {
    return await file.tryLock(true);
  } catch (error) {
    return errorMessage(error);
  }
}

async function isInPlace(file: Deno.FsFile, path: string): Promise<boolean> {
  const locked = await file.stat();
  try {
    const found = await Deno.stat(path);
    return found.ino === locked.ino && found.dev === locked.dev;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** Maximum number of bytes read from the lock file. */
const MAX_OWNER_BYTES = 1024;

async function readOwner(file: Deno.FsFile): Promise<StoreOwner | undefined> {
  const bytes = new Uint8Array(MAX_OWNER_BYTES);
  try {
    await file.seek(0, Deno.SeekMode.Start);
    const length = await file.read(bytes) ?? 0;
    const { pid, host, started } = JSON.parse(new TextDecoder().decode(bytes.subarray(0, length)));
    return { pid: Number(pid), host: String(host), started: String(started) };
  } catch {
    return undefined; // empty, partly written, or locked on Windows, where a lock blocks reads
  }
}

async function writeOwner(file: Deno.FsFile, owner: StoreOwner): Promise<void> {
  const bytes = new TextEncoder().encode(JSON.stringify(owner) + "\n");
  try {
    await file.truncate(0);
    await file.seek(0, Deno.SeekMode.Start);
    for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
  } catch {
    // The lock is held regardless. A full disk must not prevent serving the last published
    // snapshot.
  }
}
