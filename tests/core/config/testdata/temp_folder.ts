/**
 * A temporary folder that is deleted on disposal.
 *
 * @module
 */
import { dirname, join } from "node:path";

export class TempFolder implements Disposable {
  readonly path = Deno.realPathSync(Deno.makeTempDirSync());

  /** Writes a file, creating its parent folders, and returns its path. */
  write(name: string, content: string | Uint8Array): string {
    const path = this.at(name);
    Deno.mkdirSync(dirname(path), { recursive: true });
    if (typeof content === "string") Deno.writeTextFileSync(path, content);
    else Deno.writeFileSync(path, content);
    return path;
  }

  /** Replaces a file atomically. */
  replace(name: string, content: string | Uint8Array): void {
    this.write(".new", content);
    this.move(".new", name);
  }

  /** Renames a file or folder. */
  move(from: string, to: string): void {
    Deno.mkdirSync(dirname(this.at(to)), { recursive: true });
    Deno.renameSync(this.at(from), this.at(to));
  }

  /** Returns the absolute path of `name`. */
  at(name: string): string {
    return join(this.path, name);
  }

  /** Deletes a file or folder recursively. */
  remove(name: string): void {
    Deno.removeSync(this.at(name), { recursive: true });
  }

  /** Deletes a file if it exists. */
  removeIfThere(name: string): void {
    try {
      Deno.removeSync(this.at(name));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.path, { recursive: true });
  }
}
