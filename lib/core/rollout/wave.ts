/**
 * The state machine of one wave. A wave receives the snapshot that the previous wave passed and
 * passes on the changes that its members accept. It does no I/O; callers supply the members and the
 * time in milliseconds. See docs/reference/safety.md.
 *
 *     input ──(minus parked changes)──► candidate ──(all answered)──► acked ──(hold)──► passed
 */
import { isUnderWay } from "../../base/model/blocks.ts";
import type { WaveSettings } from "../../base/model/settings.ts";
import { Difference, sameContent } from "../snapshot/difference.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Member, Nack } from "./member.ts";
import { Trial } from "./trial.ts";

/** Milliseconds for members to reconnect after a restart: istiod's maximum reconnect backoff. */
export const RECONNECT_TIMEOUT = 60_000;

/** A NACK can be this many steps late and still park its change immediately. */
const MAX_NACK_LAG = 16;

/** The number of earlier IDs of the same content by which an operator can still promote it. */
const MAX_ALIASES = 1000;

export interface WavePolicy extends WaveSettings {
  /** Whether a change that one member rejects is rolled back for the whole wave. */
  readonly rollback: boolean;
}

/** The rejection that caused changes to be parked. */
export interface StopReason {
  readonly peer: string;
  readonly message: string;
  /** In milliseconds since the epoch. */
  readonly since: number;
}

/** The state needed to resume a wave after a restart. `S` is a snapshot or its ID. */
export interface WaveState<S = Snapshot> {
  readonly wave: number;
  /** The number of streams in the wave. */
  readonly members: number;
  readonly passed: S;
  readonly acked: S;
  readonly stop?: (StopReason & { readonly input: S; readonly candidate: S }) | undefined;
}

/** The phases of a wave, described in docs/reference/safety.md. */
export const PHASES = ["settled", "returning", "pushing", "holding", "manual", "stopped"] as const;

export type Phase = typeof PHASES[number];

/** A NACK that the wave has already handled. */
interface HandledNack extends Nack {
  /** Whether the rejected content may be among the parked changes. */
  readonly parked: boolean;
  /** Whether the NACK is for content that the wave had already passed, so no change caused it. */
  readonly preexisting: boolean;
}

export class Wave {
  readonly number: number;
  #policy: WavePolicy;
  #input: Snapshot;
  #candidate: Snapshot;
  #acked: Snapshot;
  #passed: Snapshot;
  #stop: StopReason | undefined;
  #target: Snapshot;
  /** IDs that the target had before changes of instances, oldest first. */
  #aliases: string[] = [];
  #step = 1;
  #trial: Trial | undefined;
  /** Keyed by {@link Member.key}. */
  readonly #handledNacks = new Map<number, HandledNack>();
  /** Candidates of recent steps that a member may still respond to, by step. */
  readonly #unanswered = new Map<number, Snapshot>();
  /** The parked objects that members report as blocked, by key, each with that member's name. */
  readonly #blockedBy = new Map<string, string>();
  /** False after a restart, until a member confirms that blocks caused the stop. */
  #hasVerdicts = false;
  #members: number;
  /** Deadline for members to reconnect after a restart. */
  #reconnectDeadline: number | undefined;
  #awaited: readonly Member[] = [];

  constructor({ wave, members, passed, acked, stop }: WaveState, policy: WavePolicy, now: number) {
    this.number = wave;
    this.#policy = policy;
    this.#passed = passed;
    this.#acked = acked;
    this.#input = stop?.input ?? acked;
    this.#candidate = stop?.candidate ?? acked;
    this.#stop = stop && { peer: stop.peer, message: stop.message, since: stop.since };
    for (const key of stop ? this.parked.keys : []) this.#blockedBy.set(key, stop!.peer);
    this.#target = this.#input;
    this.#members = members;
    this.#reconnectDeadline = members > 0 ? now + RECONNECT_TIMEOUT : undefined;
    this.#updateTarget(now);
  }

  /** The snapshot served to the members. */
  get target(): Snapshot {
    return this.#target;
  }

  /** Whether the target has this ID prefix, or had it with the same content. */
  isServed(prefix: string): boolean {
    return [this.#target.id, ...this.#aliases].some((id) => id.startsWith(prefix));
  }

  /** Increases whenever members have new content to respond to. See {@link Member.answered}. */
  get step(): number {
    return this.#step;
  }

  /** The input without the parked changes. */
  get candidate(): Snapshot {
    return this.#candidate;
  }

  /** The snapshot that the previous wave passed. */
  get input(): Snapshot {
    return this.#input;
  }

  /** The members that keep getting the input after a rollback, to report when their blocks end. */
  get retrying(): readonly string[] {
    return [...new Set(this.#blockedBy.values())];
  }

  /** The snapshot passed to the next wave. */
  get passed(): Snapshot {
    return this.#passed;
  }

  /** Set while changes are parked. */
  get stop(): StopReason | undefined {
    return this.#stop;
  }

  /** The rejected changes, which later waves do not receive. */
  get parked(): Difference {
    return new Difference(this.#candidate, this.#input);
  }

  /** The changes under trial, if any. */
  get trial(): Trial | undefined {
    return this.#trial;
  }

  /** The members that the trial was waiting for at the last evaluation. */
  get awaited(): readonly Member[] {
    return this.#trial === undefined ? [] : this.#awaited;
  }

  /** Whether every member has accepted the candidate. */
  get isAcked(): boolean {
    return this.#awaited.length === 0 && sameContent(this.#acked, this.#candidate);
  }

  /** The current phase. A trial of other changes can run while some are parked. */
  get phase(): Phase {
    if (this.#trial === undefined) return this.#stop === undefined ? "settled" : "stopped";
    if (this.#reconnectDeadline !== undefined) return "returning";
    if (this.#policy.advance === "manual") return this.isAcked ? "manual" : "pushing";
    return this.#trial.answeredAt === undefined || this.#awaited.length > 0 ? "pushing" : "holding";
  }

  /** The state to persist. */
  get state(): WaveState {
    const stop = this.#stop && { ...this.#stop, input: this.#input, candidate: this.#candidate };
    const { number: wave } = this;
    return { wave, members: this.#members, passed: this.#passed, acked: this.#acked, stop };
  }

  /** Applies what the previous wave passed. An edit of a parked change retries it. */
  update(input: Snapshot, policy: WavePolicy, now: number): void {
    this.#policy = policy;
    if (input !== this.#input) {
      const parked = this.#stop && this.parked;
      const kept = parked && (parked.isIntactIn(input) ? parked : this.#stillBlockedIn(input));
      this.#input = input;
      this.#candidate = kept?.revertIn(input) ?? input;
      if (parked !== undefined && kept === undefined) this.#retry();
    }
    this.#updateTarget(now);
  }

  /** Returns the unedited parked changes. After a NACK there are none: any edit may be its fix. */
  #stillBlockedIn(input: Snapshot): Difference | undefined {
    if (!this.#hasVerdicts || this.parked.keys.some((key) => !this.#blockedBy.has(key))) {
      return undefined;
    }
    for (const key of new Difference(this.#input, input).keys) this.#blockedBy.delete(key);
    const kept = new Difference(this.#candidate, input, (key) => this.#blockedBy.has(key));
    const [member] = this.#blockedBy.values();
    for (const key of kept.keys) this.#blockedBy.set(key, this.#blockedBy.get(key) ?? member!);
    return kept.keys.length === 0 ? undefined : kept;
  }

  /** Parks the changes that a member rejected, unless the NACK is already handled or outdated. */
  handleNack({ key, name, refusal }: Member, now: number): void {
    if (refusal === undefined || this.#isHandled(key, refusal)) return;
    const { step, count, message } = refusal;
    if (!this.#isStepIntact(step)) {
      // An ACK of the fix must not complete the trial of the rejected content.
      if (this.#trial !== undefined && this.#trial.step <= step) {
        this.#trial = undefined;
        this.#updateTarget(now);
      }
      return;
    }
    // A peer that joins while rejected content is served rejects it too; no other change is at
    // fault.
    const isExplained = count === 0 && !refusal.withoutParked && this.#target !== this.#candidate;
    const bases = count === 0 ? [this.#passed] : [this.#acked, this.#passed];
    const base = bases.find((one) => !sameContent(one, this.#candidate));
    // Other members reject the same push shortly afterwards.
    const isDuplicate = this.#stop !== undefined && base !== this.#acked && count > 0;
    if (base !== undefined && !isExplained && !isDuplicate) {
      this.#candidate = this.#acked = base;
      this.#stop = { peer: name, message, since: this.#stop?.since ?? now };
      if (sameContent(base, this.#input)) this.#stop = undefined;
      this.#trial = undefined;
      if (refusal.withoutParked) this.#step++; // this member's content changes even if the target does not
      this.#updateTarget(now);
    }
    const preexisting = base === undefined && !isExplained;
    this.#handledNacks.set(key, { ...refusal, preexisting, parked: this.#stop !== undefined });
  }

  /** Parks the changes of the objects that a member reports as blocked, and no others. */
  parkBlocked({ name, answered, blocks }: Member, now: number): void {
    if (!blocks?.hasFault) return;
    this.#hasVerdicts = true;
    const parked = new Set(this.parked.keys);
    for (const key of parked) {
      if (this.#blockedBy.has(key) && blocks.parks(key)) this.#blockedBy.set(key, name);
    }
    const isDue = (key: string) => blocks.parks(key) && !parked.has(key);
    // A report on an earlier step says nothing about an object that has changed since.
    const judged = answered >= this.#step
      ? this.#candidate
      : this.#unanswered.get(answered) ?? this.#passed;
    const changedSince = new Set(new Difference(judged, this.#candidate).keys);
    if (this.#trial && this.#trial.step <= answered && changedSince.values().some(isDue)) {
      this.#trial = undefined;
    }
    for (const base of [this.#acked, this.#passed]) {
      const change = new Difference(
        base,
        this.#candidate,
        (key) => isDue(key) && !changedSince.has(key),
      );
      const { keys } = change;
      if (keys.length === 0) continue;
      for (const key of keys) {
        parked.add(key);
        this.#blockedBy.set(key, name);
      }
      this.#candidate = change.revertIn(this.#candidate);
      this.#acked = change.revertIn(this.#acked);
      this.#stop = { peer: name, message: blocks.describe(), since: this.#stop?.since ?? now };
      this.#trial = undefined;
    }
    this.#updateTarget(now);
  }

  /** Unparks each object once the member that blocked it is up to date and no member blocks it. */
  #releaseUnblocked(members: readonly Member[], now: number): void {
    if (this.#blockedBy.size === 0) return;
    const judges = members.filter(({ blocks }) => blocks !== undefined);
    const isReleased = (key: string) => {
      const own = judges.filter(({ name }) => name === this.#blockedBy.get(key));
      return own.length > 0 && own.every((one) => one.answered >= this.#step && !one.refusal) &&
        !judges.some(({ blocks }) => blocks!.parks(key));
    };
    const before = this.parked.keys;
    const still = new Difference(this.#candidate, this.#input, (key) => !isReleased(key));
    const kept = new Set(still.keys);
    if (kept.size === before.length) return;
    for (const key of before) if (!kept.has(key)) this.#blockedBy.delete(key);
    this.#candidate = kept.size === 0 ? this.#input : still.revertIn(this.#input);
    if (kept.size === 0) this.#retry();
    this.#updateTarget(now);
  }

  /** Makes the members respond to the trial again, because they now get more of its endpoints. */
  repeatTrial(now: number): void {
    if (this.#trial === undefined) return;
    const next = { snapshot: this.#candidate, base: this.#passed, step: ++this.#step };
    this.#trial = this.#trial.restarted(next, this.#policy.hold, now);
    this.#updateTarget(now);
  }

  /**
   * Evaluates the members and passes the trial if it is ready. While `isChecking`, their ACKs do not
   * count, because they may be about to get new endpoints.
   */
  evaluate(members: readonly Member[], now: number, isChecking = false): void {
    this.#releaseUnblocked(members, now);
    for (const member of members) {
      this.parkBlocked(member, now);
      this.handleNack(member, now);
    }
    const rejecting = new Set(members.filter(({ refusal }) => refusal).map(({ key }) => key));
    for (const key of this.#handledNacks.keys()) {
      if (!rejecting.has(key)) this.#handledNacks.delete(key);
    }
    if (members.length < this.#members && now < (this.#reconnectDeadline ?? -Infinity)) return;
    this.#reconnectDeadline = undefined;
    this.#members = members.length;
    if (isChecking && this.#trial !== undefined && this.#trial.answeredAt === undefined) return;
    if (this.#pendingMembers(members, this.#step).length === 0) {
      this.#acked = this.#candidate;
      this.#unanswered.clear();
    }
    const trial = this.#trial;
    const { advance, hold } = this.#policy;
    const step = advance === "auto" ? trial?.step : undefined;
    const pending = this.#pendingMembers(members, step ?? this.#step);
    this.#awaited = [...new Set([...pending, ...this.#stagingMembers(members)])];
    if (trial === undefined || this.#awaited.length > 0) return;
    trial.answeredAt ??= now;
    if (advance === "auto" && now - trial.answeredAt >= hold) {
      this.#pass(trial.snapshot, now);
    }
  }

  /** Passes the candidate to the next wave immediately. */
  promote(now: number): void {
    this.#pass(this.#candidate, now);
  }

  /** Moves the wave to `snapshot` unconditionally, clearing parked changes and the trial. */
  settle(now: number, snapshot: Snapshot = this.#input): void {
    this.#input = this.#candidate = this.#acked = snapshot;
    this.#stop = undefined;
    this.#blockedBy.clear();
    for (const [key, one] of this.#handledNacks) {
      this.#handledNacks.set(key, { ...one, parked: false });
    }
    this.#pass(snapshot, now);
  }

  #pass(snapshot: Snapshot, now: number): void {
    if (sameContent(this.#acked, this.#passed)) this.#acked = snapshot;
    this.#passed = snapshot;
    this.#trial = undefined;
    this.#updateTarget(now);
  }

  /** Unparks the changes. A member that still rejects them stops the wave again. */
  #retry(): void {
    this.#stop = undefined;
    this.#blockedBy.clear();
    for (const [key, { parked }] of this.#handledNacks) if (parked) this.#handledNacks.delete(key);
  }

  #isHandled(key: number, { count, total, withoutParked, step }: Nack): boolean {
    const handled = this.#handledNacks.get(key);
    if (handled?.count !== count) return false;
    // A peer that has accepted nothing never increments its count. Its NACK is new if it also
    // rejects the content without the parked changes.
    const rejectsWithoutParked = total && handled.parked &&
      (withoutParked || this.#target === this.#candidate);
    return !rejectsWithoutParked || handled.preexisting ||
      (handled.step === step && handled.withoutParked === withoutParked);
  }

  /** Returns whether the candidate still contains the changes of `step`. */
  #isStepIntact(step: number): boolean {
    if (step === this.#step) return true;
    const stepCandidate = this.#unanswered.get(step);
    return stepCandidate !== undefined && !sameContent(this.#acked, stepCandidate) &&
      new Difference(this.#acked, stepCandidate).isIntactIn(this.#candidate);
  }

  /** Returns the members that are still applying a change of the trial in stages. */
  #stagingMembers(members: readonly Member[]): readonly Member[] {
    const staging = members.filter(({ blocks }) => blocks?.listed.some(isUnderWay));
    if (this.#trial === undefined || staging.length === 0) return [];
    const { keys } = new Difference(this.#passed, this.#trial.snapshot);
    return staging.filter(({ blocks }) =>
      keys.flatMap((key) => blocks!.get(key) ?? []).some(isUnderWay)
    );
  }

  /** Returns the members whose response to `step` is still outstanding. */
  #pendingMembers(members: readonly Member[], step: number): readonly Member[] {
    if (members.every(({ refusal }) => refusal?.total)) return members;
    return members.filter(({ key, answered, refusal }) =>
      answered < step || (refusal !== undefined && !this.#isHandled(key, refusal))
    );
  }

  /** Updates the target and the trial to match the input and the candidate. */
  #updateTarget(now: number): void {
    const candidate = this.#candidate;
    const target = this.#policy.rollback ? candidate : this.#input;
    if (!sameContent(target, this.#target)) {
      this.#step++;
      this.#aliases = [];
    } else if (target.id !== this.#target.id && this.#trial !== undefined) {
      if (this.#aliases.push(this.#target.id) > MAX_ALIASES) this.#aliases.shift();
    }
    this.#target = target;
    if (sameContent(candidate, this.#passed)) {
      this.#passed = this.#acked = candidate;
      this.#trial = undefined;
      this.#unanswered.clear();
      return;
    }
    this.#unanswered.set(this.#step, candidate).delete(this.#step - MAX_NACK_LAG);
    const next = { snapshot: candidate, base: this.#passed, step: this.#step };
    this.#trial = this.#trial?.after(next, this.#policy.hold, now) ??
      new Trial(next, now);
  }
}
