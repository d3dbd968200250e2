/**
 * Buffers the changes to a registry source's ServiceEntries, and saves them one batch at a time.
 */
import type { ServiceSet } from "../../plugin/source.ts";
import type { SourceService } from "../../plugin/source_service.ts";
import type { EntryStore } from "./catalogue.ts";

/** The new entries by name; undefined for a removal. */
type Changes = Map<string, SourceService | undefined>;

export class Outbox implements EntryStore {
  readonly #set: ServiceSet;
  readonly #onError: (error: unknown) => void;
  #next: Changes = new Map();
  #saving: Changes | undefined;
  #isForced = false;
  #done: Promise<void> = Promise.resolve();

  constructor(set: ServiceSet, onError: (error: unknown) => void) {
    this.#set = set;
    this.#onError = onError;
  }

  /** Lists the saved entries. */
  names(): Iterable<string> {
    return this.#set.names();
  }

  get(name: string): SourceService | undefined {
    if (this.#next.has(name)) return this.#next.get(name);
    return this.#saving?.has(name) ? this.#saving.get(name) : this.#set.get(name);
  }

  set(name: string, entry: SourceService): void {
    this.#next.set(name, entry);
  }

  delete(name: string): void {
    this.#next.set(name, undefined);
  }

  /** Starts a save, or lets one follow the current. With `force`, also if nothing has changed. */
  flush(force = false): void {
    this.#isForced ||= force;
    if (this.#saving !== undefined || (this.#next.size === 0 && !this.#isForced)) return;
    this.#saving = new Map();
    this.#done = this.#saveAll().catch(this.#onError);
  }

  /** Resolves when no save is in progress. */
  settled(): Promise<void> {
    return this.#done;
  }

  async #saveAll(): Promise<void> {
    // The other changes of the current task join the first.
    await Promise.resolve();
    while (this.#next.size > 0 || this.#isForced) {
      const batch = this.#saving = this.#next;
      this.#next = new Map();
      this.#isForced = false;
      const changed = [...batch.values()].filter((entry) => entry !== undefined);
      await this.#set.patch(changed, [...batch.keys()].filter((name) => !batch.get(name)));
    }
    this.#saving = undefined;
  }
}
