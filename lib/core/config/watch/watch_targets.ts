/**
 * Determines which folders to watch so that any change to a set of paths is detected: an in-place
 * write, a rename over the file, deletion and recreation, or a retargeted symlink. A watch on a
 * file ends when the file is replaced, so the parent folder is watched instead.
 */
import { basename, dirname, join, parse, resolve, sep } from "node:path";

/** The entries of one folder that affect the configuration. */
interface FolderFilter {
  readonly names: Set<string>;
  /** Whether the folder is itself part of the configuration, so that new files in it count. */
  includesAll: boolean;
}

/** The folders to watch, and a filter for their events. */
export interface WatchTargets {
  readonly folders: readonly string[];
  /** Changes when a folder is replaced by another of the same name, which invalidates its watch. */
  readonly identity: string;
  /** Returns whether an event at this path can affect the configuration. */
  readonly concerns: (path: string) => boolean;
  /** Returns whether the path is a folder or symlink on the way to files, rather than a file. */
  readonly leadsToFiles: (path: string) => boolean;
}

/** Maximum number of symlinks followed, as in Linux. */
const MAX_LINKS = 40;

/** Returns the watch targets for these files and folders. Paths are absolute and need not exist. */
export async function findWatchTargets(paths: readonly string[]): Promise<WatchTargets> {
  const finder = new TargetFinder();
  for (const path of paths) await finder.add(path);
  return await finder.targets();
}

class TargetFinder {
  readonly #filters = new Map<string, FolderFilter>();
  /** The names in the filters that are not those of regular files. */
  readonly #junctions = new Set<string>();
  readonly #infos = new Map<string, Promise<Deno.FileInfo | undefined>>();

  /**
   * Resolves `path` from the root, one component at a time, because any symlink on the way can be
   * retargeted.
   */
  async add(path: string, links = MAX_LINKS): Promise<void> {
    const absolute = resolve(path);
    let folder = parse(absolute).root;
    const parts = absolute.slice(folder.length).split(sep).filter((part) => part !== "");
    for (const [index, part] of parts.entries()) {
      const current = join(folder, part);
      const info = await this.#info(current);
      const isLast = index === parts.length - 1;
      if (info === undefined || info.isSymlink || isLast) {
        this.#filterFor(folder).names.add(part);
        if (!info?.isFile) this.#junctions.add(part);
      }
      if (info === undefined) return; // watch this folder for its creation
      if (info.isSymlink) {
        const target = resolve(folder, await readLink(current));
        if (links > 0) await this.add(join(target, ...parts.slice(index + 1)), links - 1);
        return;
      }
      if (isLast && info.isDirectory) this.#filterFor(current).includesAll = true;
      folder = current;
    }
  }

  async targets(): Promise<WatchTargets> {
    const filters = this.#filters;
    const folders = [...filters.keys()].sort();
    const infos = await Promise.all(folders.map((folder) => this.#info(folder)));
    const names = new Set([...filters.values()].flatMap((folderFilter) => [...folderFilter.names]));
    const junctions = this.#junctions;
    const leadsToFiles = (path: string): boolean => {
      const name = basename(path);
      // Kubernetes swaps volumes through `..data`.
      return junctions.has(name) || filters.has(path) || name.startsWith("..");
    };
    return {
      leadsToFiles,
      folders: folders.filter((_, index) => infos[index] !== undefined),
      identity: JSON.stringify(
        // Include the birth time, because a recreated folder often reuses the inode.
        folders.map((folder, index) => {
          const { dev, ino, birthtime } = infos[index] ?? {};
          return [folder, dev, ino, birthtime];
        }),
      ),
      concerns: (path) => {
        const name = basename(path);
        // Some systems report a folder under an alias, so a matching file name is enough.
        if (names.has(name) || leadsToFiles(path)) return true;
        const folderFilter = filters.get(dirname(path));
        return folderFilter !== undefined && folderFilter.includesAll && mayBeConfig(name);
      },
    };
  }

  #filterFor(folder: string): FolderFilter {
    let folderFilter = this.#filters.get(folder);
    if (folderFilter === undefined) {
      folderFilter = { names: new Set(), includesAll: false };
      this.#filters.set(folder, folderFilter);
    }
    return folderFilter;
  }

  #info(path: string): Promise<Deno.FileInfo | undefined> {
    let info = this.#infos.get(path);
    if (info === undefined) {
      info = Deno.lstat(path).catch(() => undefined);
      this.#infos.set(path, info);
    }
    return info;
  }
}

async function readLink(path: string): Promise<string> {
  try {
    return await Deno.readLink(path);
  } catch {
    return basename(path); // not a symlink any more, so it resolves to itself
  }
}

/**
 * Returns whether a name could be a configuration file or a folder that a glob descends into.
 * Excludes editors' temporary files.
 */
function mayBeConfig(name: string): boolean {
  return !name.startsWith(".") && (/\.(?:ya?ml|json)$/i.test(name) || !name.includes("."));
}
