/**
 * Remembers, across restarts, the targets that receivers may still serve. They are targets that this
 * edge has published, so a receiver can prolong one but never add one.
 */
import type { RetainedTarget, TargetRecord } from "../../base/model/tunnel.ts";
import type { StateFile } from "../../core/store/state_file.ts";

/** An item of `retained.state`. */
export interface StoredTargets {
  /** A hash of the sink's settings, so that another receiver or a stricter setting gets none. */
  readonly sink: string;
  readonly targets: readonly RetainedTarget[];
}

type TargetFile = Pick<StateFile<StoredTargets>, "load" | "save">;

export class RetainedTargets {
  readonly #file: TargetFile;
  /** The targets of the previous run. Those of a sink that no longer runs are not saved again. */
  readonly #restored = new Map<string, readonly RetainedTarget[]>();
  readonly #bySink = new Map<string, readonly RetainedTarget[]>();
  #saved = Promise.resolve();

  constructor(file: TargetFile) {
    this.#file = file;
  }

  /** Resolves once the file has the present targets, or its write has failed. */
  get saved(): Promise<void> {
    return this.#saved;
  }

  /** Await it before a sink starts. */
  async restore(): Promise<void> {
    for (const { sink, targets } of await this.#file.load() ?? []) {
      this.#restored.set(sink, targets);
    }
  }

  of(sink: string): TargetRecord {
    this.#bySink.set(sink, this.#bySink.get(sink) ?? this.#restored.get(sink) ?? []);
    return { get: () => this.#bySink.get(sink)!, set: (targets) => this.#set(sink, targets) };
  }

  #set(sink: string, targets: readonly RetainedTarget[]): void {
    const before = this.#bySink.get(sink)!;
    const isKnown = ({ target, mayBeLocal, object }: RetainedTarget, at: number): boolean =>
      target === before[at]!.target && mayBeLocal === before[at]!.mayBeLocal &&
      object === before[at]!.object;
    if (targets.length === before.length && targets.every(isKnown)) return;
    this.#bySink.set(sink, targets);
    const stored = Array.from(this.#bySink, ([sink, targets]) => ({ sink, targets }))
      .filter(({ targets }) => targets.length > 0);
    this.#saved = this.#file.save(stored.length > 0 ? stored : undefined);
  }
}
