/** Keeps the {@link FileEndings} of the last load in the store, for the next start or worker. */
import type { FileEndings } from "../../../core/config/files/endings.ts";
import type { StateFile } from "../../../core/store/state_file.ts";

export class StoredEndings {
  readonly #file: StateFile<FileEndings>;
  #current: FileEndings | undefined;

  constructor(file: StateFile<FileEndings>) {
    this.#file = file;
  }

  /** Undefined until the first usable load, if the store has none. */
  get current(): FileEndings | undefined {
    return this.#current;
  }

  /** Call it before the first load. */
  async restore(): Promise<void> {
    const items = await this.#file.load();
    this.#current = items?.[0];
  }

  /** Saves the endings if they have changed, which an ordinary edit does not do. */
  update(endings: FileEndings): void {
    if (JSON.stringify(endings) === JSON.stringify(this.#current)) return;
    this.#current = endings;
    void this.#file.save([endings]);
  }
}
