/** An in-memory store for sources' resource sets, used if the folder is unwritable and in tests. */
import type { Finding } from "../../../base/model/finding.ts";
import type { SourceStore, StoredSource } from "../received.ts";

export class MemorySourceStore implements SourceStore {
  readonly #sources = new Map<string, StoredSource>();
  readonly #findings: readonly Finding[];

  /** `findings` explain why nothing is stored on disk. */
  constructor(findings: readonly Finding[] = []) {
    this.#findings = findings;
  }

  /** Returns the sources in the order they were first seen. */
  load(): Promise<readonly StoredSource[]> {
    const sources = [...this.#sources.values()];
    return Promise.resolve(sources.sort((a, b) => a.firstSeen - b.firstSeen));
  }

  save(source: StoredSource): Promise<void> {
    this.#sources.set(source.name, source);
    return Promise.resolve();
  }

  remove(name: string): Promise<void> {
    this.#sources.delete(name);
    return Promise.resolve();
  }

  findings(): readonly Finding[] {
    return this.#findings;
  }
}
