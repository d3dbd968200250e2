/**
 * One wave: takes what the wave before it passed, and passes on what its members accepted. Pure: members
 * and the time, in milliseconds, are handed in. docs/rollout.md says the same for people.
 *
 *     input ──(less what is parked)──► candidate ──(all answered)──► acked ──(hold)──► passed
 *
 * @module
 */
import type { WaveSettings } from "../model/settings.ts";
import { Difference, sameContent } from "../snapshot/difference.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Member, Nack } from "./member.ts";
import { Trial } from "./trial.ts";

/** How long members are waited for after a restart: istiod's longest pause between two attempts. Milliseconds. */
export const RETURN_WITHIN = 60_000;

/** How many steps late a NACK may be and still park at once. */
const STEPS_KEPT = 16;

/** How a wave behaves. */
export interface WavePolicy extends WaveSettings {
  /** Whether what one member refused is taken back from all. */
  readonly rollback: boolean;
}

/** Why content is parked. */
export interface Stop {
  readonly peer: string;
  readonly message: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
}

/** What a wave needs to go on after a restart; `S` is a snapshot, or its id. */
export interface WaveState<S = Snapshot> {
  readonly wave: number;
  /** Streams that it had. */
  readonly members: number;
  readonly passed: S;
  readonly acked: S;
  readonly stop?: (Stop & { readonly input: S; readonly candidate: S }) | undefined;
}

/** What a wave can be at; docs/rollout.md explains each. */
export const PHASES = ["settled", "returning", "pushing", "holding", "manual", "stopped"] as const;

/** One of {@link PHASES}. */
export type Phase = typeof PHASES[number];

/** A refusal that was acted on. */
interface Known extends Nack {
  /** Whether what it is about may be among what is parked. */
  readonly parked: boolean;
  /** Whether it is of what the wave had passed already: then no change is to blame. */
  readonly hopeless: boolean;
}

/** One wave. */
export class Wave {
  readonly number: number;
  #policy: WavePolicy;
  #input: Snapshot;
  #candidate: Snapshot;
  #acked: Snapshot;
  #passed: Snapshot;
  #stop: Stop | undefined;
  #target: Snapshot;
  #step = 1;
  #trial: Trial | undefined;
  /** By member. */
  readonly #known = new Map<number, Known>();
  /** The candidates of recent steps that some member may yet answer. */
  readonly #unanswered = new Map<number, Snapshot>();
  #members: number;
  /** Until when those of before the restart are waited for. */
  #returnBy: number | undefined;
  #awaited: readonly Member[] = [];

  constructor({ wave, members, passed, acked, stop }: WaveState, policy: WavePolicy, now: number) {
    this.number = wave;
    this.#policy = policy;
    this.#passed = passed;
    this.#acked = acked;
    this.#input = stop?.input ?? acked;
    this.#candidate = stop?.candidate ?? acked;
    this.#stop = stop && { peer: stop.peer, message: stop.message, since: stop.since };
    this.#target = this.#input;
    this.#members = members;
    this.#returnBy = members > 0 ? now + RETURN_WITHIN : undefined;
    this.#aim(now);
  }

  /** What its members are served. */
  get target(): Snapshot {
    return this.#target;
  }

  /** Counts what its members had to answer; see {@link Member.answered}. */
  get step(): number {
    return this.#step;
  }

  /** What it would pass on. */
  get candidate(): Snapshot {
    return this.#candidate;
  }

  /** What the next wave gets. */
  get passed(): Snapshot {
    return this.#passed;
  }

  /** Why something is parked, as long as it is. */
  get stop(): Stop | undefined {
    return this.#stop;
  }

  /** What is kept from later waves. */
  get parked(): Difference {
    return new Difference(this.#candidate, this.#input);
  }

  /** The changes that are on their way through it. */
  get trial(): Trial | undefined {
    return this.#trial;
  }

  /** Members that those changes waited for at the last look. */
  get awaited(): readonly Member[] {
    return this.#trial === undefined ? [] : this.#awaited;
  }

  /** Whether every member has accepted the candidate. */
  get isAcked(): boolean {
    return this.#awaited.length === 0 && sameContent(this.#acked, this.#candidate);
  }

  /** What it is at. Other changes may be on their way while something is parked. */
  get phase(): Phase {
    if (this.#trial === undefined) return this.#stop === undefined ? "settled" : "stopped";
    if (this.#returnBy !== undefined) return "returning";
    if (this.#policy.advance === "manual") return this.isAcked ? "manual" : "pushing";
    return this.#trial.answeredAt === undefined || this.#awaited.length > 0 ? "pushing" : "holding";
  }

  /** What is to be stored. */
  get state(): WaveState {
    const stop = this.#stop && { ...this.#stop, input: this.#input, candidate: this.#candidate };
    const { number: wave } = this;
    return { wave, members: this.#members, passed: this.#passed, acked: this.#acked, stop };
  }

  /** Takes what the wave before has passed. What is parked is tried again as soon as any of it changes. */
  take(input: Snapshot, policy: WavePolicy, now: number): void {
    this.#policy = policy;
    if (input !== this.#input) {
      const parked = this.#stop && this.parked;
      const stands = parked !== undefined && parked.standsIn(input);
      this.#input = input;
      this.#candidate = stands ? parked.undoneIn(input) : input;
      if (parked !== undefined && !stands) this.#retry();
    }
    this.#aim(now);
  }

  /** Parks what a member refuses, unless that is known or has been changed since. */
  hear({ key, name, refusal }: Member, now: number): void {
    if (refusal === undefined || this.#knows(key, refusal)) return;
    const { step, count, message } = refusal;
    if (!this.#stands(step)) {
      // The ACK of a correction must not count for a trial of what was refused.
      if (this.#trial !== undefined && this.#trial.step <= step) {
        this.#trial = undefined;
        this.#aim(now);
      }
      return;
    }
    // Who comes while refused content is served refuses that, and no other change is to blame.
    const isExplained = count === 0 && !refusal.spared && this.#target !== this.#candidate;
    const bases = count === 0 ? [this.#passed] : [this.#acked, this.#passed];
    const base = bases.find((one) => !sameContent(one, this.#candidate));
    // Others refuse the same push a moment later.
    const isSame = this.#stop !== undefined && base !== this.#acked && count > 0;
    if (base !== undefined && !isExplained && !isSame) {
      this.#candidate = this.#acked = base;
      this.#stop = { peer: name, message, since: this.#stop?.since ?? now };
      if (sameContent(base, this.#input)) this.#stop = undefined;
      this.#trial = undefined;
      if (refusal.spared) this.#step++; // it is served something else, though the others are not
      this.#aim(now);
    }
    const hopeless = base === undefined && !isExplained;
    this.#known.set(key, { ...refusal, hopeless, parked: this.#stop !== undefined });
  }

  /** Looks at all its members, and passes on what is due. */
  look(members: readonly Member[], now: number): void {
    for (const member of members) this.hear(member, now);
    const refusing = new Set(members.filter(({ refusal }) => refusal).map(({ key }) => key));
    for (const key of this.#known.keys()) if (!refusing.has(key)) this.#known.delete(key);
    if (members.length < this.#members && now < (this.#returnBy ?? -Infinity)) return;
    this.#returnBy = undefined;
    this.#members = members.length;
    if (this.#behind(members, this.#step).length === 0) {
      this.#acked = this.#candidate;
      this.#unanswered.clear();
    }
    const trial = this.#trial;
    const { advance, hold } = this.#policy;
    const step = advance === "auto" ? trial?.step : undefined;
    this.#awaited = this.#behind(members, step ?? this.#step);
    if (trial === undefined || this.#awaited.length > 0) return;
    trial.answeredAt ??= now;
    if (advance === "auto" && now - trial.answeredAt >= hold) {
      this.#pass(trial.snapshot, now);
    }
  }

  /** Passes the candidate on now. */
  promote(now: number): void {
    this.#pass(this.#candidate, now);
  }

  /** Is at this snapshot from now on, whatever members said of it: nothing is parked or on its way. */
  settle(now: number, snapshot: Snapshot = this.#input): void {
    this.#input = this.#candidate = this.#acked = snapshot;
    this.#stop = undefined;
    for (const [key, one] of this.#known) this.#known.set(key, { ...one, parked: false });
    this.#pass(snapshot, now);
  }

  #pass(snapshot: Snapshot, now: number): void {
    if (sameContent(this.#acked, this.#passed)) this.#acked = snapshot;
    this.#passed = snapshot;
    this.#trial = undefined;
    this.#aim(now);
  }

  /** Who refuses what was parked still, when it has answered, stops the wave anew. */
  #retry(): void {
    this.#stop = undefined;
    for (const [key, { parked }] of this.#known) if (parked) this.#known.delete(key);
  }

  #knows(key: number, { count, total, spared, step }: Nack): boolean {
    const known = this.#known.get(key);
    if (known?.count !== count) return false;
    // Who has accepted nothing counts no refusals; that it refuses without what is parked is news.
    const isWithout = total && known.parked && (spared || this.#target === this.#candidate);
    return !isWithout || known.hopeless || (known.step === step && known.spared === spared);
  }

  /** Whether what was new at a step is in the candidate still. */
  #stands(step: number): boolean {
    if (step === this.#step) return true;
    const then = this.#unanswered.get(step);
    return then !== undefined && !sameContent(this.#acked, then) &&
      new Difference(this.#acked, then).standsIn(this.#candidate);
  }

  /** Members whose word on a step is missing. */
  #behind(members: readonly Member[], step: number): readonly Member[] {
    if (members.every(({ refusal }) => refusal?.total)) return members;
    return members.filter(({ key, answered, refusal }) =>
      answered < step || (refusal !== undefined && !this.#knows(key, refusal))
    );
  }

  /** Brings target and trial in step with input and candidate. */
  #aim(now: number): void {
    const candidate = this.#candidate;
    const target = this.#policy.rollback ? candidate : this.#input;
    if (!sameContent(target, this.#target)) this.#step++;
    this.#target = target;
    if (sameContent(candidate, this.#passed)) {
      this.#passed = this.#acked = candidate;
      this.#trial = undefined;
      this.#unanswered.clear();
      return;
    }
    this.#unanswered.set(this.#step, candidate).delete(this.#step - STEPS_KEPT);
    const next = { snapshot: candidate, base: this.#passed, step: this.#step };
    this.#trial = this.#trial?.after(next, this.#policy.hold, now) ??
      new Trial(next, now);
  }
}
