/**
 * A restart in the middle of an edit must continue its stages, or istiod would get the final
 * objects at once. This saves the current stage of each wave in `stages.state`. It encodes the file
 * in time slices, one version at a time, and only if its content has changed.
 */
import type { Slices } from "../../../base/util/slices.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { StateFile } from "../../store/state_file.ts";
import {
  encodeSubstitute,
  type StoredStages,
  type StoredSubstitute,
  type Substitute,
} from "./stored.ts";

export interface WaveRecord extends Omit<StoredStages, "substitutes"> {
  readonly substitutes: Generator<void, readonly Substitute[]>;
}

export interface StageRecorderOptions {
  readonly file: Pick<StateFile<StoredStages>, "load" | "save">;
  readonly slices: Slices;
  /** Returns the waves that have an istiod. */
  readonly waves: () => readonly WaveRecord[];
}

export class StageRecorder {
  readonly #options: StageRecorderOptions;
  /** Identifies the content of the file. Undefined while it is that of an earlier process. */
  #saved: string | undefined = "";
  #running: Promise<void> | undefined;
  #queued: Promise<void> | undefined;

  constructor(options: StageRecorderOptions) {
    this.#options = options;
  }

  async load(): Promise<readonly StoredStages[]> {
    const stored = await this.#options.file.load() ?? [];
    if (stored.length > 0) this.#saved = undefined;
    return stored;
  }

  /** Resolves once the file has the present state or a later one, or its write has failed. */
  save(): Promise<void> {
    if (this.#running === undefined) {
      return this.#running = this.#write().finally(() => this.#running = undefined);
    }
    return this.#queued ??= this.#running.then(() => {
      this.#queued = undefined;
      return this.save();
    });
  }

  async #write(): Promise<void> {
    const { file, slices, waves } = this.#options;
    const stored = await slices.finish(this.#encodeIfChanged(waves()));
    if (stored !== undefined) await file.save(stored.length > 0 ? stored : undefined);
  }

  *#encodeIfChanged(waves: readonly WaveRecord[]): Generator<void, StoredStages[] | undefined> {
    const lines: string[] = [];
    const lists: (readonly Substitute[])[] = [];
    for (const { wave, istiods, substitutes } of waves) {
      lines.push(`${wave} ${istiods}`);
      lists.push(yield* substitutes);
      for (const one of lists.at(-1)!) {
        lines.push(`${keyOf(one)} ${one.resource?.version} ${one.source}`);
        yield;
      }
    }
    const id = lines.join("\n");
    if (id === this.#saved) return undefined;
    this.#saved = id;

    const stored: StoredStages[] = [];
    for (const [at, { wave, istiods }] of waves.entries()) {
      const substitutes: StoredSubstitute[] = [];
      for (const one of lists[at]!) {
        substitutes.push(encodeSubstitute(one));
        yield;
      }
      stored.push({ wave, istiods, substitutes });
    }
    return stored;
  }
}
