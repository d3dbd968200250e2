/**
 * Builds the views that clients used before a restart, without waiting for those clients. Only the
 * choice of views is stored: a client is always assigned its view by the current rules.
 */
import type { Clock } from "../../base/util/clock.ts";
import type { Sessions } from "./session/sessions.ts";
import type { UsedView } from "./session/wave_assignments.ts";
import { StateFile } from "../store/state_file.ts";

/** The first views of a run are likely the most used. The limit bounds the work at a start. */
const MAX_VIEWS = 4;

/**
 * How long a view waits for its clients, in milliseconds. It outlasts gRPC's longest backoff:
 * https://github.com/grpc/grpc/blob/master/doc/connection-backoff.md
 */
export const PREPARED_FOR = 150_000;

export interface PreparedViewsOptions {
  readonly file: Pick<StateFile<UsedView>, "load" | "save">;
  readonly sessions: Pick<Sessions, "prepare" | "dropUnusedViews" | "onChange">;
  readonly clock: Clock;
}

export class PreparedViews implements Disposable {
  readonly #options: PreparedViewsOptions;
  readonly #stop = new AbortController();
  readonly #used = new Map<string, UsedView>();
  /** The views of the previous run, until they expire. */
  #earlier: readonly UsedView[] = [];
  #loading: Promise<void> | undefined;
  #isBuilding = false;

  constructor(options: PreparedViewsOptions) {
    this.#options = options;
  }

  /** Reads the stored views and starts to build them. Later calls do nothing. */
  start(): Promise<void> {
    return this.#loading ??= this.#load();
  }

  /** Whether the previous run had clients that need a view. */
  get expectsClients(): boolean {
    return this.#earlier.length > 0;
  }

  get isBuilding(): boolean {
    return this.#isBuilding;
  }

  record(view: UsedView): void {
    const known = this.#used.get(view.key);
    const isNew = known ? known.endpointsOnly && !view.endpointsOnly : this.#used.size < MAX_VIEWS;
    if (!isNew) return;
    this.#used.set(view.key, view);
    this.#save();
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }

  async #load(): Promise<void> {
    this.#earlier = await this.#options.file.load() ?? [];
    if (this.#earlier.length > 0) void this.#keepPrepared();
  }

  async #keepPrepared(): Promise<void> {
    const { sessions, clock } = this.#options;
    const { signal } = this.#stop;
    await clock.sleep(0, signal);
    using _ = sessions.onChange(() => this.#prepare());
    this.#prepare();
    await clock.sleep(PREPARED_FOR, signal);
    if (signal.aborted) return;
    const hasUnused = this.#unused().length > 0;
    this.#earlier = [];
    if (!hasUnused) return;
    sessions.dropUnusedViews();
    this.#save();
  }

  /** Builds one view at a time, so that a client of another view waits little. */
  #prepare(): void {
    if (this.#stop.signal.aborted) return;
    this.#isBuilding = !this.#unused().every((view) => this.#options.sessions.prepare(view));
  }

  #unused(): UsedView[] {
    return this.#earlier.filter(({ key }) => !this.#used.has(key));
  }

  #save(): void {
    if (this.#stop.signal.aborted) return;
    const views = [...this.#used.values(), ...this.#unused()].slice(0, MAX_VIEWS);
    void this.#options.file.save(views.length === 0 ? undefined : views);
  }
}
