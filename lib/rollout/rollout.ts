/**
 * The rollout at work: follows what is published, looks at the members, saves each step of the plan and
 * then serves it. {@link Rollout.of} is all that transport asks.
 *
 * @module
 */
import { errorMessage } from "../base/error_message.ts";
import { viewSettings } from "../snapshot/difference.ts";
import type { Publication, SnapshotCache } from "../snapshot/cache.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type SnapshotStore } from "../store/store.ts";
import type { Clock } from "../base/clock.ts";
import type { Member } from "./member.ts";
import { Plan, type Promotion, type RolloutState } from "./plan.ts";
import { SAVE_BUDGET } from "../publish/publisher_status.ts";
import type { Alert, Outcome } from "../publish/publishing.ts";
import { RolloutReport, type RolloutStatus } from "./rollout_status.ts";
import type { RolloutStore } from "./rollout_store.ts";
import { Saver } from "../store/saver.ts";
import { NO_STATE, recordOf, type StateRecord } from "./state_file.ts";

/** How often members are looked at: while a change is on its way, and otherwise. Milliseconds. */
const LOOK = { busy: 100, idle: 1000 };

/** How long a person waits to hear that an action was saved. Milliseconds. */
const ACTION_BUDGET = 5000;

/** What a {@link Rollout} works with. */
export interface RolloutOptions {
  readonly cache: SnapshotCache;
  readonly store: RolloutStore;
  readonly history: Pick<SnapshotStore, "list" | "read">;
  readonly clock: Clock;
  readonly members: () => readonly Member[];
  /** Told when a wave gets other content, where there are waves or rollbacks. Must not throw. */
  readonly onServed?: (wave: number, id: string) => void;
}

/** What one wave is to be served. */
interface Aim {
  readonly number: number;
  readonly target: Snapshot;
  readonly candidate: Snapshot;
  readonly step: number;
}

/** Says which wave gets what. To be made, and restored, before anything is published. */
export class Rollout implements AsyncDisposable {
  readonly #options: RolloutOptions;
  readonly #saver: Saver<StateRecord>;
  readonly #report = new RolloutReport();
  readonly #subscription: Disposable;
  readonly #subscribers = new Set<() => void>();
  readonly #loop: Promise<void>;
  #wake = new AbortController();
  #isIdle = true;
  #closed = false;
  #bypassed = false;
  /** Counts snapshots served during a bypass. They supersede aims that are still being saved. */
  #bypasses = 0;
  #stored: RolloutState = NO_STATE;
  #lost: Alert | undefined;
  #plan: Plan | undefined;
  /** Id of the record that the saver was given last. */
  #recorded = recordOf(NO_STATE).id;
  #saving: Promise<void> | undefined;
  #served: readonly (Aim & { readonly publication: Publication })[] = [];
  /** Whose settings those have. */
  #newest: Publication | undefined;

  constructor(options: RolloutOptions) {
    this.#options = options;
    this.#saver = new Saver(options.store, options.clock);
    this.#subscription = options.cache.subscribe(({ snapshot }) => this.#take(snapshot));
    this.#loop = this.#run();
  }

  /** Reads where the last process was. Where that cannot be had every wave begins at the newest, with an alert. */
  async restore(): Promise<void> {
    const { store, history, clock } = this.#options;
    try {
      this.#stored = await store.load(async (id) => (await history.read(id))?.snapshot);
      this.#recorded = recordOf(this.#stored).id;
    } catch (error) {
      const message =
        `the rollout cannot be resumed (${errorMessage(error)}): every wave got the ` +
        "newest snapshot and nothing is pinned; `pinnace snapshots pin ID` goes back to another";
      this.#lost = { kind: "rolloutLost", since: clock.now(), message };
      this.#recorded = ""; // or the next start might go back to it
    }
  }

  /** What the peers of a wave are to get; undefined before the first publication, and of a wave that is gone. */
  of(wave: number): Publication | undefined {
    return this.#served.find(({ number }) => number === wave)?.publication;
  }

  /** Calls `changed`, which must not throw, whenever {@link of} may give something else, until disposed. */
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
      this.#take(this.#options.cache.current!.snapshot);
    }
  }

  /** A member has just refused something. */
  refused(member: Member): void {
    if (this.#closed || this.#plan?.isStaged !== true) return;
    this.#plan.hear(member, this.#now);
    // Not from within the request that brought it.
    queueMicrotask(() => this.#commit());
  }

  /** Every snapshot that is served, or that a wave may go back to, by id. */
  inUse(): ReadonlyMap<string, Snapshot> {
    const plan = this.#plan;
    if (plan === undefined) return new Map();
    const others = [this.#options.cache.current!.snapshot, ...plan.waves.map((one) => one.target)];
    const { snapshots } = recordOf(plan.state);
    return new Map([...snapshots, ...others.map((one) => [one.id, one] as const)]);
  }

  /** The snapshot whose id begins so, or why there is not exactly one. Throws `StoreError`. */
  async find(prefix: string): Promise<Snapshot | string> {
    const { history } = this.#options;
    const inUse = this.inUse();
    const all = new Set([...inUse.keys(), ...(await history.list()).map(({ id }) => id)]);
    const [id, ...more] = all.values().filter((one) => one.startsWith(prefix));
    if (more.length > 0) return `several snapshots begin so: ${[id, ...more].join(", ")}`;
    const found = id && (inUse.get(id) ?? (await history.read(id))?.snapshot);
    return found ||
      `there is no snapshot ${prefix}; \`pinnace snapshots list\` shows which there are`;
  }

  /** Serves the snapshot whose id begins so to every peer, whatever is published. Throws `StoreError`. */
  async pin(prefix: string): Promise<Outcome> {
    const found = await this.find(prefix);
    if (typeof found === "string") return { ok: false, message: found };
    return await this.#act((plan) => plan.pin(found, this.#now));
  }

  /** Lets what is published be rolled out again. */
  unpin(): Promise<Outcome> {
    return this.#act((plan) => plan.unpin(this.#now));
  }

  /** Lets what one wave has pass on now. */
  promote(promotion: Promotion): Promise<Outcome> {
    this.#look();
    return this.#act((plan) => plan.promote(promotion, this.#now));
  }

  /** How the waves stand, and what a person should see to. For alerts, the members that may refuse something will do. */
  status(members: readonly Member[] = this.#options.members()): RolloutStatus {
    if (this.#plan === undefined) return { waves: [], alerts: [] };
    return this.#report.of(this.#plan, {
      newest: this.#options.cache.current!.snapshot,
      members,
      save: this.#saver.status,
      lost: this.#lost,
      now: this.#now,
    });
  }

  /** Stands still from the call on, so that peers that are sent away are not taken for gone; saves for 2 s at most. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#subscription[Symbol.dispose]();
    this.#wake.abort();
    await this.#loop;
    while (this.#saving !== undefined) await this.#saving;
    await this.#saver[Symbol.asyncDispose]();
  }

  get #now(): number {
    return this.#options.clock.now();
  }

  #take(snapshot: Snapshot): void {
    if (this.#plan === undefined) {
      this.#plan = new Plan(snapshot, this.#stored, this.#now);
      this.#stored = NO_STATE;
    }
    this.#plan.bypassed = this.#bypassed;
    this.#plan.take(snapshot, this.#now);
    this.#commit();
    if (this.#bypassed) {
      this.#bypasses++;
      return this.#serve(aimsOf(this.#plan));
    }
    // Which waves there are, and who may have what, does not wait for a disk.
    const served = new Map(this.#served.map((one) => [one.number, one]));
    this.#serve(aimsOf(this.#plan).map((aim) => served.get(aim.number) ?? aim));
  }

  async #act(action: (plan: Plan) => Outcome): Promise<Outcome> {
    if (this.#plan === undefined || this.#closed) {
      return { ok: false, message: "Pinnace is starting or stopping; try again" };
    }
    const outcome = action(this.#plan);
    if (!outcome.ok) return outcome;
    this.#lost = undefined;
    this.#commit();
    await this.#saving;
    await this.#saving; // the first may have been of the state before
    if (await this.#saver.settled(ACTION_BUDGET)) return outcome;
    const why = this.#saver.status.failing?.message ?? "the disk is slow";
    return { ok: true, message: `${outcome.message}; a restart would not know it yet: ${why}` };
  }

  async #run(): Promise<void> {
    while (!this.#closed) {
      this.#wake = new AbortController();
      this.#isIdle = !this.#isBusy;
      await this.#options.clock.sleep(this.#isIdle ? LOOK.idle : LOOK.busy, this.#wake.signal);
      this.#look();
    }
  }

  get #isBusy(): boolean {
    return this.#plan?.waves.some(({ trial }) => trial !== undefined) ?? false;
  }

  #look(): void {
    if (this.#closed || this.#plan?.isStaged !== true) return;
    this.#plan.look(this.#options.members(), this.#now);
    this.#commit();
  }

  /** Saves, then serves: no restart is to take from a wave what it had. A disk is waited for as long as by the publisher. */
  #commit(): void {
    if (this.#isIdle && this.#isBusy) this.#wake.abort();
    if (this.#saving !== undefined) return;
    const aims = aimsOf(this.#plan!);
    const record = recordOf(this.#plan!.state);
    if (record.id === this.#recorded) return this.#serve(aims);
    this.#recorded = record.id;
    const bypasses = this.#bypasses;
    this.#saving = this.#saver.save(record, SAVE_BUDGET).then(() => {
      this.#saving = undefined;
      if (bypasses === this.#bypasses) this.#serve(aims);
      this.#commit();
    });
  }

  #serve(aims: readonly Aim[]): void {
    const { cache, clock, onServed } = this.#options;
    const newest = cache.current!;
    const before = this.#served;
    this.#served = aims.map((aim) => {
      const { number, target, candidate, step } = aim;
      const had = before.find((one) => one.number === number);
      const isSame = had?.target === target && had.candidate === candidate && had.step === step;
      if (isSame && this.#newest === newest) return had;
      const isNews = had?.step !== step;
      if (isNews && this.#plan!.isStaged) onServed?.(number, target.id);
      // Time in earlier waves, or under a pin, is no latency of ours.
      const isFresh = number === 1 && this.#newest !== newest;
      const changedAt = isFresh
        ? newest.changedAt
        : isNews
        ? clock.now()
        : had.publication.changedAt;
      const of = (content: Snapshot) => ({
        snapshot: under(newest.snapshot, content),
        changedAt,
        step,
      });
      const sound = candidate.id === target.id ? {} : { sound: of(candidate) };
      return { ...aim, publication: { ...of(target), ...sound } };
    });
    this.#newest = newest;
    const isSame = before.length === aims.length && before.every((a, i) => a === this.#served[i]);
    if (!isSame) { for (const changed of [...this.#subscribers]) changed(); }
  }
}

function aimsOf({ waves }: Plan): Aim[] {
  return waves.map(({ number, target, candidate, step }) => ({ number, target, candidate, step }));
}

/** Content under the rules and rights that are in force, which no wave or pin holds back. */
function under(newest: Snapshot, content: Snapshot): Snapshot {
  if (content.id === newest.id) return newest;
  return { ...content, settings: { ...newest.settings, ...viewSettings(content.settings) } };
}
