/** An in-memory snapshot store, used when the folder is not writable and in tests. */
import type { Finding } from "../../base/model/finding.ts";
import { nextRestorePoints, type RestorePoint, withinHistory } from "./restore_points.ts";
import { isRoutineSnapshot } from "../safety/routine_change.ts";
import { resourceCount, type Snapshot } from "../snapshot/snapshot.ts";
import type {
  SaveOptions,
  SaveReport,
  SnapshotStore,
  StoredSnapshot,
  StoreEntry,
} from "./store.ts";

export interface MemoryStoreOptions {
  /** Number of snapshots to keep. */
  readonly keep: number;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Initial content: the newest snapshot of a folder that is readable but not writable. */
  readonly seed?: StoredSnapshot;
  /** Findings that explain why nothing is stored on disk. */
  readonly findings?: readonly Finding[];
}

export class MemoryStore implements SnapshotStore {
  readonly durable = false;
  readonly place = "memory only";
  readonly #options: MemoryStoreOptions;
  /** Oldest first. */
  #stored: readonly StoredSnapshot[];
  #points: readonly RestorePoint[] = [];

  constructor(options: MemoryStoreOptions) {
    this.#options = options;
    this.#stored = options.seed === undefined ? [] : [options.seed];
  }

  load(): Promise<StoredSnapshot | undefined> {
    return Promise.resolve(this.#stored.at(-1));
  }

  save(snapshot: Snapshot, { signal }: SaveOptions): Promise<SaveReport> {
    if (signal.aborted) return Promise.reject(signal.reason);
    const newest = this.#stored.at(-1);
    if (newest?.snapshot.id !== snapshot.id) {
      const sequence = (newest?.sequence ?? 0) + 1;
      const routine = isRoutineSnapshot(newest?.snapshot, snapshot);
      const stored = {
        snapshot,
        savedAt: this.#options.now(),
        sequence,
        ...routine && { routine },
      };
      this.#points = nextRestorePoints(this.#points, newest, stored);
      this.#stored = withinHistory([...this.#stored, stored], this.#options.keep, this.#points);
    }
    return Promise.resolve({ written: false, bytes: 0 });
  }

  list(): Promise<readonly StoreEntry[]> {
    return Promise.resolve(
      this.#stored.toReversed().map(({ snapshot, savedAt, sequence }) => ({
        id: snapshot.id,
        savedAt,
        sequence,
        resources: resourceCount(snapshot),
      })),
    );
  }

  read(id: string): Promise<StoredSnapshot | undefined> {
    return Promise.resolve(this.#stored.findLast((stored) => stored.snapshot.id === id));
  }

  findings(): readonly Finding[] {
    return this.#options.findings ?? [];
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#stored = [];
    return Promise.resolve();
  }
}
