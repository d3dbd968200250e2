/** Tracks which files an edge has loaded, for its reports. */
import type { FileSummary } from "../../../base/model/fleet.ts";
import type { DigestResult, LoadResult } from "../../../core/config/worker/messages.ts";

/** Each load gives a new object. `digest` is set once the result of the files is published. */
export type LoadedState =
  | { readonly digest: string }
  | { readonly obstacle: "errors" | "loading" };

export interface LoadedFilesOptions {
  /** Resolves once every load so far is published or held. */
  readonly flushed: () => Promise<void>;
  /** Must not reject. */
  readonly digest: () => Promise<Pick<DigestResult, "load" | "text" | "summaries"> | undefined>;
}

export class LoadedFiles {
  readonly #options: LoadedFilesOptions;
  #state: LoadedState = { obstacle: "loading" };
  #summaries: readonly FileSummary[] | undefined;

  constructor(options: LoadedFilesOptions) {
    this.#options = options;
  }

  get state(): LoadedState {
    return this.#state;
  }

  /** Describes the last load that had a digest. The edge compares the next edit with that one. */
  get summaries(): readonly FileSummary[] | undefined {
    return this.#summaries;
  }

  /** Call it after the publisher has taken a load. */
  loaded({ id, ok, kept, unfinished, settings }: LoadResult): void {
    this.#state = { obstacle: ok ? "loading" : "errors" };
    const usesEveryFile = ok && kept.length === 0 && unfinished === undefined;
    // Hashing takes time in the worker, and only a sink is told the result.
    if (usesEveryFile && settings?.sinks.length) void this.#hash(id);
  }

  async #hash(load: number): Promise<void> {
    const loading = this.#state;
    await this.#options.flushed();
    if (this.#state !== loading) return;
    const hashed = await this.#options.digest();
    if (this.#state !== loading || hashed?.load !== load) return;
    this.#state = { digest: hashed.text };
    this.#summaries = hashed.summaries;
  }
}
