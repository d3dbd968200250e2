/** The lists of a configuration's files, as of one look at its folders. */
import type { Finding } from "../../../base/model/finding.ts";
import { type ConfigFile, findIncluded, type Included, type Root } from "./files.ts";
import { areUnchanged, type Checksums } from "./folder_entries.ts";
import { unreadSubfolders } from "./subfolders.ts";

/** Lists folders on first use. A load that knows that no folder has changed reuses its layout. */
export class FileLayout {
  readonly root: Root;
  #include: readonly string[] = [];
  #included: Included | undefined;
  #watch: readonly string[] | undefined;
  #unread: readonly Finding[] | undefined;
  /** The checksums of a later listing that found the same files. */
  #checksums: readonly Checksums[] | undefined;

  constructor(root: Root) {
    this.root = root;
  }

  /** Selects the file entries of `include` that the other members refer to, and expands them. */
  select(include: readonly string[]): Included {
    if (JSON.stringify(include) !== JSON.stringify(this.#include)) {
      this.#included =
        this.#watch =
        this.#unread =
        this.#checksums =
          undefined;
    }
    this.#include = include;
    return this.included;
  }

  get included(): Included {
    return this.#included ??= findIncluded(this.#include, this.root);
  }

  /** The absolute paths of the files and folders that the lists depend on. */
  get watch(): readonly string[] {
    return this.#watch ??= [...new Set([...this.root.watch, ...this.included.watch])];
  }

  /** The warning about subfolders that are not read, if there is one. */
  get unreadSubfolders(): readonly Finding[] {
    return this.#unread ??= unreadSubfolders(this.root, this.included);
  }

  /** Returns a layout of the same `include` for another root, with its folders listed again. */
  relisted(root: Root): FileLayout {
    const layout = new FileLayout(root);
    layout.select(this.#include);
    return layout;
  }

  /**
   * Returns whether the folders still give these lists. `findRoot` returns undefined if `--config`
   * cannot be read. Listing again is the last resort, because its garbage causes full collections.
   */
  isCurrent(findRoot: () => Root | undefined): boolean {
    const hasFailed = this.included.problems.some(({ severity }) => severity === "error");
    if (!hasFailed && (this.#checksums ?? checksumsOf(this)).every(areUnchanged)) return true;
    const root = findRoot();
    const now = root && this.relisted(root);
    if (!now?.equals(this)) return false;
    this.#checksums = checksumsOf(now);
    return true;
  }

  /** Returns whether both have the same files and the same problems of `include`. */
  equals({ root, included }: FileLayout): boolean {
    return haveSamePaths(root.files, this.root.files) &&
      haveSamePaths(included.files, this.included.files) &&
      JSON.stringify(included.problems) === JSON.stringify(this.included.problems);
  }
}

function checksumsOf({ root, included }: FileLayout): Checksums[] {
  return [root.checksums ?? new Map(), included.checksums];
}

function haveSamePaths(a: readonly ConfigFile[], b: readonly ConfigFile[]): boolean {
  return a.length === b.length && a.every(({ path }, index) => path === b[index]!.path);
}
