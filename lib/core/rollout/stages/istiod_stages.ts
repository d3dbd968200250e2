/**
 * An edit of a route together with its subsets and endpoints can fail requests, because proxies get
 * the parts at different times. istiods are therefore served such an edit in stages, each of which
 * ends with their ACKs and a pause. This runs the stages of each wave that has an istiod: it polls
 * the ACKs, saves the progress, and reports the objects that wait. Other waves cost nothing.
 */
import type { Clock } from "../../../base/util/clock.ts";
import { type SlicedTask, type Slices, systemSlices } from "../../../base/util/slices.ts";
import { type BlockedObject, Blocks, keyOf } from "../../../base/model/blocks.ts";
import { stagePauseOf } from "../../../base/model/settings.ts";
import type { Staged } from "../../snapshot/cache.ts";
import { sameContent } from "../../snapshot/difference.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { StateFile } from "../../store/state_file.ts";
import { ObjectsBySource } from "../objects_by_source.ts";
import { ISTIOD_TIMEOUT, type Istiods, type IstiodStream, reconnectTime } from "./istiods.ts";
import { missedChanges } from "./missed_changes.ts";
import { StageRecorder, type WaveRecord } from "./stage_recorder.ts";
import { decodeSubstitute, type StoredStages } from "./stored.ts";
import { type StageInput, WaveStages } from "./wave_stages.ts";

/** Milliseconds between two looks at the ACKs and pauses, while a stage runs or an istiod is awaited. */
const POLL_INTERVAL = 50;

export interface IstiodStagesOptions extends Pick<StageInput, "isWithdrawn"> {
  readonly file: Pick<StateFile<StoredStages>, "load" | "save">;
  readonly istiods: Istiods;
  readonly clock: Clock;
  /** Default: {@link systemSlices}. */
  readonly slices?: Slices;
  /** Makes the overlay call {@link IstiodStages.follow} again. */
  readonly refresh: () => void;
  /** Called when a change continues although an istiod has not acknowledged its stage. */
  readonly onUnconfirmed: () => void;
  /** Called with the remote sources whose staged objects may have changed. */
  readonly onReport: (sources: ReadonlySet<string>) => void;
}

/** The two parts that save a snapshot with which a wave may start after a restart. */
type Saving = "publisher" | "rollout";

const NO_OBJECTS: readonly BlockedObject[] = [];

interface Wave {
  snapshot: Snapshot;
  /** Undefined while the wave has no istiod, or stages are off. */
  stages: WaveStages | undefined;
  /** The last call of {@link WaveStages.advance}. */
  planning: SlicedTask | undefined;
  /** The snapshots that a restart may give the wave, and that it has not had yet. */
  readonly upcoming: Map<Saving, Snapshot>;
  /** The list from which `blocks` were made. */
  staged: readonly BlockedObject[];
  blocks: Blocks;
  /** Until when proxies may lack a change that was made without an istiod. Infinity until one is back. */
  missedUntil: number;
  /** The objects that were changed without an istiod. Outdated from `missedUntil` on. */
  missed: Blocks;
}

export class IstiodStages implements Disposable {
  readonly #options: IstiodStagesOptions;
  readonly #end = new AbortController();
  readonly #istiods: Istiods;
  readonly #waves = new Map<number, Wave>();
  /** The stages of the previous run, until their wave has its first snapshot. */
  readonly #resumed = new Map<number, StoredStages>();
  readonly #bySource = new ObjectsBySource(areSameBlocks);
  readonly #slices: Slices;
  readonly #recorder: StageRecorder;
  #isPolling = false;
  #isSettleDue = false;

  constructor(options: IstiodStagesOptions) {
    const { file, slices = systemSlices() } = this.#options = options;
    this.#istiods = options.istiods;
    this.#slices = slices;
    this.#recorder = new StageRecorder({ file, slices, waves: () => this.#records() });
  }

  /** Reads the stages of the previous run. Await it before the first publication. */
  async restore(): Promise<void> {
    const { clock } = this.#options;
    for (const stored of await this.#recorder.load()) {
      this.#resumed.set(stored.wave, stored);
      this.#istiods.expect(stored.wave, stored.istiods, clock.now());
    }
  }

  /** Whether a change of a route would now go in stages. */
  get isActive(): boolean {
    return this.#waves.values().some(({ stages }) => stages !== undefined);
  }

  /** Whether a stage or another change waits for an istiod that has disconnected. */
  get isInterrupted(): boolean {
    const now = this.#options.clock.now();
    return this.hasMissedChange || this.#waves.entries()
      .some(([number, { blocks }]) => blocks.size > 0 && this.#istiods.isAwaiting(number, now));
  }

  /** Whether proxies may still lack a change that was made while no istiod was connected. */
  get hasMissedChange(): boolean {
    const now = this.#options.clock.now();
    return this.#waves.values().some(({ missedUntil }) => now < missedUntil);
  }

  /** Whether a wave has lost all its istiods, and still expects one back. */
  get isInOutage(): boolean {
    const now = this.#options.clock.now();
    return this.#waves.entries()
      .some(([number, { stages }]) => stages && this.#istiods.isInOutage(number, now));
  }

  /** Whether every connected istiod has answered all that it was sent. */
  get isAnswered(): boolean {
    return this.#waves.keys().every((number) => this.#istiods.haveAnswered(number));
  }

  /** Returns the objects that are staged, or that proxies may have missed, for each wave that has any. */
  blocks(): Blocks[] {
    const now = this.#options.clock.now();
    const all = Array.from(this.#waves.values(), ({ blocks, missed, missedUntil }) => {
      if (now >= missedUntil) return blocks;
      const unstaged = missed.listed.filter((one) => !blocks.get(keyOf(one)));
      return new Blocks([...blocks.listed, ...unstaged]);
    });
    return all.filter(({ size }) => size > 0);
  }

  blocksOf(source: string): readonly BlockedObject[] {
    return this.#bySource.of(source);
  }

  /** Registers an istiod's stream. Call it with each push to an istiod. */
  serves(stream: IstiodStream): void {
    if (this.#istiods.has(stream)) return;
    const isFirst = !this.#istiods.hasAny(stream.wave);
    this.#istiods.add(stream, this.#options.clock.now());
    this.#waves.get(stream.wave)?.stages?.restartPauses();
    if (isFirst) this.#options.refresh();
    else void this.#settleSoon();
  }

  closed(stream: IstiodStream): void {
    const stages = this.#waves.get(stream.wave)?.stages;
    this.#istiods.remove(stream, stages?.isRunning ?? false, this.#options.clock.now());
    stages?.restartPauses();
    if (this.#istiods.hasAny(stream.wave)) void this.#settleSoon();
    else this.#settle();
  }

  /**
   * Takes the snapshot of each wave. Returns the istiods' snapshot for each wave that is in a
   * stage.
   */
  follow(snapshots: ReadonlyMap<number, Snapshot>): ReadonlyMap<number, Staged> {
    for (const [number, { planning }] of this.#waves) {
      if (snapshots.has(number)) continue;
      planning?.stop();
      this.#waves.delete(number);
    }
    const staged = new Map<number, Staged>();
    for (const [number, snapshot] of snapshots) {
      const { stages, blocks } = this.#advance(number, snapshot);
      if (stages?.isRunning) staged.set(number, { snapshot: stages.served, blocks });
    }
    this.#settle();
    return staged;
  }

  /**
   * Saves the objects from which the stages to these snapshots would start. Await it before they are
   * saved, or a crash would let istiod have them at once. Does not reject if the disk fails.
   */
  async saveAhead(by: Saving, snapshotOf: (wave: number) => Snapshot | undefined): Promise<void> {
    if (!this.isActive) return;
    for (const [number, { stages, upcoming }] of this.#waves) {
      const snapshot = snapshotOf(number);
      if (stages !== undefined && snapshot !== undefined) upcoming.set(by, snapshot);
    }
    await this.#recorder.save();
  }

  /** Stops the stages. `stages.state` stays as it is, although the streams then close. */
  [Symbol.dispose](): void {
    this.#end.abort();
    for (const { planning } of this.#waves.values()) planning?.stop();
  }

  #advance(number: number, snapshot: Snapshot): Wave {
    const wave: Wave = this.#waves.get(number) ??
      {
        snapshot,
        stages: undefined,
        planning: undefined,
        upcoming: new Map(),
        staged: NO_OBJECTS,
        blocks: Blocks.NONE,
        missed: Blocks.NONE,
        missedUntil: -Infinity,
      };
    this.#waves.set(number, wave);
    const input = this.#inputFor(snapshot);
    const isStaged = input.pause > 0 && this.#istiods.countOf(number, input.now) > 0;
    wave.stages = isStaged ? wave.stages ?? this.#begin(number, wave.snapshot) : undefined;
    this.#plan(wave, snapshot, input);
    wave.missed = isStaged ? this.#missed(number, wave, snapshot, input) : Blocks.NONE;
    wave.missedUntil = isStaged ? this.#missedUntil(number, wave, snapshot, input) : -Infinity;
    wave.snapshot = snapshot;
    for (const [by, { id }] of wave.upcoming) {
      if (id === snapshot.id || !isStaged) wave.upcoming.delete(by);
    }
    const staged = wave.stages?.blocks ?? NO_OBJECTS;
    if (staged !== wave.staged) wave.blocks = wave.blocks.next(staged, input.now);
    wave.staged = staged;
    this.#resumed.delete(number);
    return wave;
  }

  /**
   * Plans the next stage. If that takes more than one time slice, the istiods keep their objects
   * meanwhile.
   */
  #plan(wave: Wave, snapshot: Snapshot, input: StageInput): void {
    const { clock, refresh } = this.#options;
    const { stages } = wave;
    if (stages === undefined) return wave.planning?.stop();
    if (this.#end.signal.aborted) return stages.hold(snapshot);
    if (!isPlanning(wave)) {
      let isLate = false;
      wave.planning = this.#slices.run(stages.advance(snapshot, input), () => {
        if (!isLate) return;
        stages.postpone(clock.now(), input.now);
        refresh();
      });
      isLate = true;
    }
    if (isPlanning(wave)) stages.hold(snapshot);
  }

  #missed(number: number, wave: Wave, next: Snapshot, { now }: StageInput): Blocks {
    const earlier = now < wave.missedUntil ? wave.missed : Blocks.NONE;
    if (!this.#istiods.isInOutage(number, now)) return earlier;
    const changes = missedChanges(wave.snapshot.collections, next.collections);
    return earlier.next([...earlier.listed, ...changes], now);
  }

  #missedUntil(number: number, wave: Wave, next: Snapshot, { now, pause }: StageInput): number {
    if (!this.#istiods.isInOutage(number, now)) {
      return Math.min(wave.missedUntil, now + reconnectTime(pause));
    }
    const isUnchanged = sameContent(wave.snapshot, next) && !wave.stages?.isRunning;
    return isUnchanged ? wave.missedUntil : Infinity;
  }

  #begin(number: number, snapshot: Snapshot): WaveStages {
    const resumed = this.#resumed.get(number)?.substitutes.map(decodeSubstitute);
    const stages = new WaveStages(snapshot, resumed);
    void this.#prepare(number, stages);
    return stages;
  }

  /**
   * Builds the index of a wave, but only once its istiods have their objects, which that would
   * delay.
   */
  async #prepare(wave: number, stages: WaveStages): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#end;
    const deadline = clock.now() + ISTIOD_TIMEOUT;
    do await clock.sleep(POLL_INTERVAL, signal); while (
      !signal.aborted && clock.now() < deadline && !this.#istiods.haveAnswered(wave)
    );
    if (signal.aborted) return;
    const task = this.#slices.run(stages.prepare(), () => {});
    if (!task.over) signal.addEventListener("abort", () => task.stop());
  }

  #inputFor({ settings }: Snapshot): StageInput {
    const { clock, isWithdrawn } = this.#options;
    return { now: clock.now(), pause: stagePauseOf(settings.push), isWithdrawn };
  }

  /** Counting and saving the istiods for each one of a burst would take quadratic time. */
  async #settleSoon(): Promise<void> {
    if (this.#isSettleDue) return;
    this.#isSettleDue = true;
    await this.#options.clock.sleep(POLL_INTERVAL, this.#end.signal);
    this.#isSettleDue = false;
    this.#settle();
  }

  #settle(): void {
    if (this.#end.signal.aborted) return;
    void this.#recorder.save();
    this.#report();
    if (!this.#isPolling && this.#needsPolling()) void this.#poll();
  }

  #records(): WaveRecord[] {
    const now = this.#options.clock.now();
    return [...this.#waves].flatMap(([wave, { stages, snapshot, upcoming }]) => {
      const istiods = this.#istiods.countOf(wave, now);
      if (stages === undefined || istiods === 0) return [];
      return {
        wave,
        istiods,
        substitutes: stages.substitutesFor([snapshot, ...upcoming.values()]),
      };
    });
  }

  #report(): void {
    const bySource = new Map<string, BlockedObject[]>();
    for (const { stages } of this.#waves.values()) {
      for (const block of stages?.blocks ?? []) {
        const source = stages!.sourceOf(block);
        if (source === undefined) continue;
        if (!bySource.has(source)) bySource.set(source, []);
        bySource.get(source)!.push(block);
      }
    }
    const changed = this.#bySource.replace(bySource);
    if (changed.size > 0) this.#options.onReport(changed);
  }

  #needsPolling(): boolean {
    const now = this.#options.clock.now();
    return this.#waves.entries().some(([number, { stages }]) =>
      stages !== undefined && (stages.isRunning || this.#istiods.isAwaiting(number, now))
    );
  }

  async #poll(): Promise<void> {
    const { clock, refresh } = this.#options;
    const { signal } = this.#end;
    this.#isPolling = true;
    do {
      await clock.sleep(POLL_INTERVAL, signal);
      if (signal.aborted) break;
      const due = [...this.#waves].filter(([number, wave]) => this.#isDue(number, wave));
      if (due.length > 0) refresh();
    } while (this.#needsPolling());
    this.#isPolling = false;
  }

  /** Records the ACKs, and returns whether the wave's stages must move on or end. */
  #isDue(number: number, wave: Wave): boolean {
    const { stages, snapshot } = wave;
    if (stages === undefined) return false;
    const input = this.#inputFor(snapshot);
    if (this.#istiods.countOf(number, input.now) === 0) {
      if (stages.isRunning) this.#options.onUnconfirmed();
      return true;
    }
    // A proxy that returns after the pause would skip the stage.
    if (this.#istiods.mayLackProxies(number, input.now, input.pause)) {
      stages.postpone(input.now); // no ACK would show that the proxies have the stage
    } else if (!this.#istiods.isAwaiting(number, input.now)) {
      stages.confirm((objects) => this.#istiods.haveAccepted(number, objects), input.now);
    }
    if (stages.isOverdue(input.now)) this.#options.onUnconfirmed();
    return !isPlanning(wave) && stages.isDue(input);
  }
}

function areSameBlocks(a: readonly BlockedObject[], b: readonly BlockedObject[]): boolean {
  return a.length === b.length &&
    a.every(({ kind, name, reason }, at) =>
      kind === b[at]!.kind && name === b[at]!.name && reason === b[at]!.reason
    );
}

function isPlanning({ planning }: Wave): boolean {
  return planning?.over === false;
}
