/**
 * Sets of sources that are forgotten when the process ends: for a folder that cannot be written, and
 * for tests.
 *
 * @module
 */
import type { Finding } from "../../model/finding.ts";
import type { SourceStore, StoredSource } from "../received.ts";

/** Keeps sets of sources in memory only. */
export class MemorySourceStore implements SourceStore {
  readonly #sources = new Map<string, StoredSource>();
  readonly #findings: readonly Finding[];

  /** `findings` explain why nothing is stored on disk. */
  constructor(findings: readonly Finding[] = []) {
    this.#findings = findings;
  }

  /** What it holds, by when the source was first heard of. */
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
