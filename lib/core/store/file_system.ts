/**
 * The file operations that the store needs, behind an interface so that tests can simulate a full,
 * failing, slow or lossy disk. File system errors pass through unchanged.
 */
import { dirname } from "node:path";

/** A file that is open for appending. Disposing it closes the file. */
export interface WritableFile extends AsyncDisposable {
  /** Appends all of `bytes`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Flushes everything written so far to disk (fsync). */
  sync(): Promise<void>;
}

/** File operations. Each is a single step, and a crash may occur between any two. */
export interface FileSystem {
  /** Creates a folder whose parent exists. Returns false if the folder already exists. */
  makeFolder(path: string): Promise<boolean>;
  /** Creates a file that only its owner can read, and opens it for writing. Fails if it exists. */
  create(path: string): Promise<WritableFile>;
  /** Opens an existing file for appending. */
  append(path: string): Promise<WritableFile>;
  /** Reads a whole file, or its first `limit` bytes. */
  read(path: string, limit?: number): Promise<Uint8Array>;
  /** Returns the size of a file in bytes. */
  size(path: string): Promise<number>;
  /** Renames a file within its folder, replacing any file of that name. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Returns the names of the regular files in a folder, in no particular order. */
  list(folder: string): Promise<string[]>;
  /** Flushes the folder's current entries to disk (fsync of the folder). */
  syncFolder(folder: string): Promise<void>;
}

/** The real file system. */
export const disk: FileSystem = {
  async makeFolder(path) {
    try {
      await Deno.mkdir(path, { mode: 0o700 });
      return true;
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
      if ((await Deno.stat(path)).isDirectory) return false;
      throw new Deno.errors.NotADirectory(`${path} exists but is not a folder`);
    }
  },

  async create(path) {
    return new DiskFile(await Deno.open(path, { write: true, createNew: true, mode: 0o600 }));
  },

  async append(path) {
    return new DiskFile(await Deno.open(path, { append: true }));
  },

  async read(path, limit) {
    if (limit === undefined) return await Deno.readFile(path);
    using file = await Deno.open(path, { read: true });
    const bytes = new Uint8Array(limit);
    let length = 0;
    while (length < limit) {
      const count = await file.read(bytes.subarray(length));
      if (count === null) break;
      length += count;
    }
    return bytes.subarray(0, length);
  },

  async size(path) {
    return (await Deno.stat(path)).size;
  },

  rename: (from, to) => Deno.rename(from, to),

  remove: (path) => Deno.remove(path),

  async list(folder) {
    const names: string[] = [];
    for await (const entry of Deno.readDir(folder)) if (entry.isFile) names.push(entry.name);
    return names;
  },

  async syncFolder(folder) {
    // Windows cannot open a folder as a file, and NTFS journals directory entries anyway.
    if (Deno.build.os === "windows") return;
    using file = await Deno.open(folder, { read: true });
    try {
      await file.sync();
    } catch (error) {
      // Some network and FUSE file systems do not support fsync on a folder.
      if (!isUnsupported(error)) throw error;
    }
  },
};

/**
 * Creates a folder and its missing ancestors, and fsyncs every ancestor so that files synced inside
 * it remain reachable after a crash. Throws the file system's error.
 */
export async function makeFolders(folder: string, files: FileSystem): Promise<void> {
  const created = await makeMissing(folder, files);
  for (let path = folder; dirname(path) !== path; path = dirname(path)) {
    try {
      // Sync existing folders too: the process that created them may have been killed before it
      // synced.
      await files.syncFolder(dirname(path));
    } catch (error) {
      if (created.includes(path)) throw error;
    }
  }
}

/** Creates a folder and its missing ancestors. Returns the paths that it created. */
async function makeMissing(folder: string, files: FileSystem): Promise<string[]> {
  try {
    return await files.makeFolder(folder) ? [folder] : [];
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound) || dirname(folder) === folder) throw error;
    const ancestors = await makeMissing(dirname(folder), files);
    return await files.makeFolder(folder) ? [...ancestors, folder] : ancestors;
  }
}

class DiskFile implements WritableFile {
  readonly #file: Deno.FsFile;

  constructor(file: Deno.FsFile) {
    this.#file = file;
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) at += await this.#file.write(bytes.subarray(at));
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#file.close();
    return Promise.resolve();
  }
}

/** Returns whether the error reports a full disk or an exceeded quota. */
export function isDiskFull(error: unknown): boolean {
  const { code } = error as { code?: unknown };
  return code === "ENOSPC" || code === "EDQUOT";
}

function isUnsupported(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  return error instanceof Deno.errors.NotSupported || code === "EINVAL" || code === "ENOTSUP" ||
    code === "EOPNOTSUPP";
}
