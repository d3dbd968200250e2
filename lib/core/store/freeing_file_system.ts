/** Frees space when the disk is full, so that a cache never takes the room of other files. */
import { type FileSystem, isDiskFull, type WritableFile } from "./file_system.ts";

/** Returns a file system that answers a full disk by calling `free` and trying once more. */
export function freeingWhenFull(files: FileSystem, free: () => Promise<void>): FileSystem {
  async function attempt<T>(call: () => Promise<T>, again = call): Promise<T> {
    try {
      return await call();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      await free();
      return await again();
    }
  }

  /** `size` is that of the file when it was opened. */
  function writable(path: string, file: WritableFile, size: number): WritableFile {
    return {
      async write(bytes) {
        const writeRest = async () => file.write(bytes.subarray(await files.size(path) - size));
        await attempt(() => file.write(bytes), writeRest);
        size += bytes.length;
      },
      // A failed fsync may have dropped the data, so the caller must write the file again.
      sync: () =>
        file.sync().catch(async (error) => {
          if (isDiskFull(error)) await free();
          throw error;
        }),
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  }

  return {
    makeFolder: (path) => attempt(() => files.makeFolder(path)),
    create: async (path) => writable(path, await attempt(() => files.create(path)), 0),
    async append(path) {
      const size = await files.size(path);
      return writable(path, await files.append(path), size);
    },
    read: (path, limit) => files.read(path, limit),
    size: (path) => files.size(path),
    rename: (from, to) => attempt(() => files.rename(from, to)),
    remove: (path) => files.remove(path),
    list: (folder) => files.list(folder),
    syncFolder: (folder) => files.syncFolder(folder),
  };
}
