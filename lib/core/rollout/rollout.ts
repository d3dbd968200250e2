/**
 * Runs a rollout: follows publications, polls the members, and saves each step of the plan before
 * serving it. Sessions get their snapshot from {@link Rollout.of}, through the overlay.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import { viewSettings } from "../snapshot/difference.ts";
import type { Publication, SnapshotCache } from "../snapshot/cache.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { SnapshotStore } from "../store/store.ts";
import type { Clock } from "../../base/util/clock.ts";
import { plainCommand, type Suggest } from "../../base/util/shell.ts";
import type { Member } from "./member.ts";
import { type Promotion, RolloutPlan, type RolloutState } from "./plan.ts";
import { SAVE_TIMEOUT } from "../publish/publisher_status.ts";
import type { ActionOutcome } from "../publish/types.ts";
import { RolloutReporter, type RolloutStatus, type RolloutStatusInput } from "./rollout_status.ts";
import type { RolloutStore } from "./rollout_store.ts";
import { Saver } from "../store/saver.ts";
import { NO_STATE, recordOf, resumesAlike, type StateRecord } from "./state_file.ts";

/** Member polling intervals in milliseconds, during a trial and otherwise. */
const POLL_INTERVAL = { busy: 100, idle: 1000 };

/** Milliseconds that an operator action waits for its state to be saved. */
const ACTION_SAVE_TIMEOUT = 5000;

/** The health checks of the endpoints that edits have added. Members get those once they pass. */
export interface FirstChecks {
  /** Whether a first check has yet to end, or its pass has yet to be served. */
  readonly isRunning: boolean;
  /** Increases whenever members get endpoints that have passed. */
  readonly passes: number;
}

export interface RolloutOptions {
  readonly cache: SnapshotCache;
  readonly store: RolloutStore;
  readonly history: Pick<SnapshotStore, "list" | "read">;
  readonly clock: Clock;
  readonly members: () => readonly Member[];
  /** Returns undefined while no service has had a check. */
  readonly firstChecks?: () => FirstChecks | undefined;
  /** Builds the commands in messages. Default: commands without flags. */
  readonly suggest?: Suggest;
  /** Saves what a restart needs beside these snapshots, by wave. Must not reject. */
  readonly beforeSave?: (targets: ReadonlyMap<number, Snapshot>) => Promise<void>;
  /** Called when a wave's content changes in a staged rollout. Must not throw. */
  readonly onServed?: (wave: number, id: string) => void;
}

/** The snapshots to serve to one wave. */
interface WaveTarget {
  readonly number: number;
  readonly target: Snapshot;
  /** See `Publication`. It equals `target` if no member needs a variant. */
  readonly variant: Snapshot;
  readonly retrying: readonly string[] | undefined;
  readonly step: number;
}

interface TargetedRecord extends StateRecord {
  /** By wave, the snapshots that are served once the record is saved. */
  readonly targets: ReadonlyMap<number, Snapshot>;
}

/** Assigns a snapshot to each wave. Create and restore it before the first publication. */
export class Rollout implements AsyncDisposable {
  readonly #options: RolloutOptions;
  readonly #saver: Saver<TargetedRecord>;
  readonly #report = new RolloutReporter();
  readonly #subscription: Disposable;
  readonly #subscribers = new Set<() => void>();
  readonly #loop: Promise<void>;
  #wake = new AbortController();
  #isIdle = true;
  #closed = false;
  #bypassed = false;
  /** {@link FirstChecks.passes} at the last poll. */
  #passes = 0;
  /** Counts snapshots served during a bypass. They supersede targets that are still being saved. */
  #bypasses = 0;
  #stored: RolloutState = NO_STATE;
  #lost: RolloutStatusInput["lost"];
  #plan: RolloutPlan | undefined;
  /** ID of the last record passed to the saver. */
  #lastRecordId = recordOf(NO_STATE).id;
  /** The state of that record, or a later one that needed no save. */
  #lastState: RolloutState | undefined;
  #saving: Promise<void> | undefined;
  #served: readonly (WaveTarget & { readonly publication: Publication })[] = [];
  /** The publication whose settings were applied to `#served`. */
  #newest: Publication | undefined;

  constructor(options: RolloutOptions) {
    this.#options = options;
    const { store, clock, beforeSave } = options;
    this.#saver = new Saver<TargetedRecord>(store, clock, {
      before: beforeSave && (({ targets }) => beforeSave(targets)),
    });
    this.#subscription = options.cache.subscribe(({ snapshot }) => this.#onPublished(snapshot));
    this.#loop = this.#run();
  }

  /** Loads the stored state. On failure, alerts and starts every wave at the newest snapshot. */
  async restore(): Promise<void> {
    const { store, history, clock } = this.#options;
    try {
      this.#stored = await store.load(async (id) => (await history.read(id))?.snapshot);
      this.#lastRecordId = recordOf(this.#stored).id;
    } catch (error) {
      this.#lost = { since: clock.now(), reason: errorMessage(error) };
      this.#lastRecordId = ""; // force a save, or the next start could restore the stale state
    }
  }

  /**
   * Returns the publication for a wave, or undefined before the first publication or if the wave
   * does not exist.
   */
  of(wave: number): Publication | undefined {
    return this.#served.find(({ number }) => number === wave)?.publication;
  }

  /** The numbers of the waves that have a publication. */
  get waves(): readonly number[] {
    return this.#served.map(({ number }) => number);
  }

  /** Calls `changed`, which must not throw, when {@link of} may have changed, until disposed. */
  subscribe(changed: () => void): Disposable {
    this.#subscribers.add(changed);
    return { [Symbol.dispose]: () => void this.#subscribers.delete(changed) };
  }

  /**
   * Turns staging off while responses are withheld. Otherwise an incomplete snapshot would become
   * the baseline that later waves are served and that a rollback returns to.
   */
  bypass(bypassed: boolean): void {
    this.#bypassed = bypassed;
    if (this.#plan !== undefined && !this.#closed) {
      this.#onPublished(this.#options.cache.current!.snapshot);
    }
  }

  /** Handles a NACK that a member has just sent. */
  refused(member: Member): void {
    if (this.#closed || this.#plan?.isStaged !== true) return;
    this.#plan.handleNack(member, this.#now);
    // Commit outside the handler of the request that carried the NACK.
    queueMicrotask(() => this.#commit());
  }

  /** Returns every snapshot that is served or that a wave may roll back to, by ID. */
  inUse(): ReadonlyMap<string, Snapshot> {
    const plan = this.#plan;
    if (plan === undefined) return new Map();
    const others = [this.#options.cache.current!.snapshot, ...plan.waves.map((one) => one.target)];
    const { snapshots } = recordOf(plan.state);
    return new Map([...snapshots, ...others.map((one) => [one.id, one] as const)]);
  }

  /** Returns the only snapshot with this ID prefix, or an error message. Throws `StoreError`. */
  async find(prefix: string): Promise<Snapshot | string> {
    const { history } = this.#options;
    const inUse = this.inUse();
    const all = new Set([...inUse.keys(), ...(await history.list()).map(({ id }) => id)]);
    const [id, ...more] = all.values().filter((one) => one.startsWith(prefix));
    if (more.length > 0) return `ambiguous snapshot ID; it matches ${[id, ...more].join(", ")}`;
    const found = id && (inUse.get(id) ?? (await history.read(id))?.snapshot);
    return found ||
      `snapshot ${prefix} not found; run \`${this.#suggest("snapshots", "list")}\` to see the ` +
        "available IDs (a held snapshot is not stored until it is confirmed)";
  }

  /** Pins the snapshot with this ID prefix for every peer. Throws `StoreError`. */
  async pin(prefix: string): Promise<ActionOutcome> {
    const found = await this.find(prefix);
    if (typeof found === "string") return { ok: false, message: found };
    return await this.#runAction((plan) => plan.pin(found, this.#now, this.#suggest));
  }

  get isPinned(): boolean {
    return this.#plan?.pinned !== undefined;
  }

  /** Removes the pin and resumes rolling out published snapshots. */
  unpin(): Promise<ActionOutcome> {
    return this.#runAction((plan) => plan.unpin(this.#now));
  }

  /** Passes a wave's pending change to the next wave immediately. */
  promote(promotion: Promotion): Promise<ActionOutcome> {
    this.#poll();
    return this.#runAction((plan) => plan.promote(promotion, this.#now));
  }

  /** Returns the streams and sinks of all waves. */
  members(): readonly Member[] {
    return this.#options.members();
  }

  /**
   * Returns the status of the waves and the firing alerts. A caller that needs only alerts can pass
   * just the members that may have a NACK.
   */
  status(members: readonly Member[] = this.#options.members()): RolloutStatus {
    if (this.#plan === undefined) return { waves: [], alerts: [] };
    return this.#report.of(this.#plan, {
      newest: this.#options.cache.current!.snapshot,
      members,
      save: this.#saver.status,
      lost: this.#lost,
      suggest: this.#suggest,
      now: this.#now,
    });
  }

  /**
   * Freezes the rollout immediately, so that peers disconnected by the shutdown do not count as
   * having left their wave. Waits up to 2 s for the final save.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#subscription[Symbol.dispose]();
    this.#wake.abort();
    await this.#loop;
    while (this.#saving !== undefined) await this.#saving;
    await this.#saver[Symbol.asyncDispose]();
  }

  get #suggest(): Suggest {
    return this.#options.suggest ?? plainCommand;
  }

  get #now(): number {
    return this.#options.clock.now();
  }

  #onPublished(snapshot: Snapshot): void {
    if (this.#plan === undefined) {
      this.#plan = new RolloutPlan(snapshot, this.#stored, this.#now);
      this.#stored = NO_STATE;
    }
    this.#plan.bypassed = this.#bypassed;
    this.#plan.update(snapshot, this.#now);
    this.#commit();
    if (this.#bypassed) {
      this.#bypasses++;
      return this.#serve(waveTargetsOf(this.#plan));
    }
    // Apply changes to the set of waves and to permissions without waiting for the save.
    const served = new Map(this.#served.map((one) => [one.number, one]));
    this.#serve(
      waveTargetsOf(this.#plan).map((waveTarget) => served.get(waveTarget.number) ?? waveTarget),
    );
  }

  async #runAction(action: (plan: RolloutPlan) => ActionOutcome): Promise<ActionOutcome> {
    if (this.#plan === undefined || this.#closed) {
      return { ok: false, message: "Pinnace is starting or stopping; try again" };
    }
    const outcome = action(this.#plan);
    if (!outcome.ok) return outcome;
    this.#lost = undefined;
    this.#commit();
    await this.#saving;
    await this.#saving; // the first save may have been for the previous state
    if (await this.#saver.settled(ACTION_SAVE_TIMEOUT)) return outcome;
    const why = this.#saver.status.failing?.message ?? "the disk is slow";
    return {
      ok: true,
      message: `${outcome.message}; this is not saved yet and would be lost on restart: ${why}`,
    };
  }

  async #run(): Promise<void> {
    while (!this.#closed) {
      this.#wake = new AbortController();
      this.#isIdle = !this.#isBusy;
      await this.#options.clock.sleep(
        this.#isIdle ? POLL_INTERVAL.idle : POLL_INTERVAL.busy,
        this.#wake.signal,
      );
      this.#poll();
    }
  }

  get #isBusy(): boolean {
    return this.#plan?.waves.some(({ trial }) => trial !== undefined) ?? false;
  }

  #poll(): void {
    if (this.#closed || this.#plan?.isStaged !== true) return;
    const { isRunning = false, passes = 0 } = this.#options.firstChecks?.() ?? {};
    for (const wave of passes > this.#passes ? this.#plan.waves : []) wave.repeatTrial(this.#now);
    this.#passes = passes;
    this.#plan.evaluate(this.#options.members(), this.#now, isRunning);
    this.#commit();
  }

  /**
   * Saves the plan and then serves it, so that a restart cannot move a wave backwards. Waits for
   * the save as long as the publisher does.
   */
  #commit(): void {
    if (this.#isIdle && this.#isBusy) this.#wake.abort();
    if (this.#saving !== undefined) return;
    const waveTargets = waveTargetsOf(this.#plan!);
    const { state } = this.#plan!;
    const record = recordOf(state);
    // A save copies whole snapshots, which is too much for each change of an instance.
    const isSaved = record.id === this.#lastRecordId ||
      (this.#lastState !== undefined && resumesAlike(this.#lastState, state));
    this.#lastRecordId = record.id;
    this.#lastState = state;
    if (isSaved) return this.#serve(waveTargets);
    const bypasses = this.#bypasses;
    const targets = new Map(waveTargets.map(({ number, target }) => [number, target]));
    this.#saving = this.#saver.save({ ...record, targets }, SAVE_TIMEOUT).then(() => {
      this.#saving = undefined;
      if (bypasses === this.#bypasses) this.#serve(waveTargets);
      this.#commit();
    });
  }

  #serve(waveTargets: readonly WaveTarget[]): void {
    const { cache, clock, onServed } = this.#options;
    const newest = cache.current!;
    const before = this.#served;
    this.#served = waveTargets.map((waveTarget) => {
      const { number, target, variant, retrying, step } = waveTarget;
      const previous = before.find((one) => one.number === number);
      const isSame = previous?.target === target && previous.variant === variant &&
        String(previous.retrying) === String(retrying) &&
        previous.step === step;
      if (isSame && this.#newest === newest) return previous;
      const isNewStep = previous?.step !== step;
      if (isNewStep && this.#plan!.isStaged) onServed?.(number, target.id);
      // Push latency excludes time spent in earlier waves or under a pin.
      const isFresh = number === 1 && this.#newest !== newest;
      const changedAt = isFresh
        ? newest.changedAt
        : isNewStep
        ? clock.now()
        : previous.publication.changedAt;
      const of = (content: Snapshot) => ({
        snapshot: withCurrentSettings(newest.snapshot, content),
        changedAt,
        step,
      });
      const parked = variant.id !== target.id &&
        { variant: of(variant), ...(retrying && { retrying }) };
      return { ...waveTarget, publication: { ...of(target), ...parked } };
    });
    this.#newest = newest;
    const isSame = before.length === waveTargets.length &&
      before.every((a, i) => a === this.#served[i]);
    if (!isSame) { for (const changed of [...this.#subscribers]) changed(); }
  }
}

function waveTargetsOf({ waves }: RolloutPlan): WaveTarget[] {
  return waves.map(({ number, target, candidate, input, retrying, step }) =>
    target === candidate && retrying.length > 0
      ? { number, target, step, variant: input, retrying }
      : { number, target, step, variant: candidate, retrying: undefined }
  );
}

/** Returns `content` with the newest peer rules and permissions, which no wave or pin delays. */
function withCurrentSettings(newest: Snapshot, content: Snapshot): Snapshot {
  if (content.id === newest.id) return newest;
  return { ...content, settings: { ...newest.settings, ...viewSettings(content.settings) } };
}
