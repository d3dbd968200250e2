/**
 * Decides when each check runs and when it times out. One timer serves all checks.
 *
 * A check that hangs holds a socket until its timeout, so checks wait in lanes by how their last
 * one went. The slow lanes together get only a part of the sockets.
 */
import type { Clock } from "../../base/util/clock.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import type { CheckTiming } from "../../base/model/health_check.ts";
import { DueQueue } from "./due_queue.ts";
import type { MonitorCounters } from "./monitor_types.ts";
import { blocked, type ProbeResult } from "./probe/result.ts";

/** The resolution of intervals and timeouts, in milliseconds. */
export const TICK = 50;

/** The most that one tick counts towards a timeout. The rest is a stall of this process. */
const MAX_TICK = 2 * TICK;

/** A check that has run this many milliseconds is slow. */
const SLOW = 250;

/** The share of the sockets that the slow lanes may hold. */
const SLOW_SHARE = 0.75;

/** Each interval is longer or shorter by up to this share. */
const JITTER = 0.1;

/** First checks are spread over this many milliseconds per job, up to their interval. */
const SPREAD = 10;

/** The fewest sockets after running out of descriptors. */
const MIN_SOCKETS = 8;

/**
 * The reduced limit holds for this many milliseconds per check that was running, so it holds long
 * only if checks caused the shortage. Then it grows by one socket a second.
 */
const HOLD_PER_SOCKET = 5000;

/** The most checks that start in one tick, and the least while the event loop is behind. */
const [MAX_STARTS, MIN_STARTS] = [512, 8];

/** A recurring check. */
export interface Job {
  readonly timing: CheckTiming;
  /** Whether its target is known to be unhealthy, so that a failure is no news. */
  readonly isUnhealthy: boolean;
  /** Runs the check once, and ends soon after the signal aborts. A rejection counts as blocked. */
  run(signal: AbortSignal): Promise<ProbeResult>;
  report(result: ProbeResult): void;
}

export interface ScheduleOptions {
  readonly clock: Clock;
  /** Returns a number from 0 to below 1. */
  readonly random: () => number;
  /** The most checks that run at once. */
  readonly sockets: number;
  /** Called at the end of each tick. */
  readonly ticked: () => void;
}

interface Lane {
  readonly isFast: boolean;
  readonly waiting: Set<Slot>;
  /** In order of start. */
  readonly running: Set<Slot>;
}

/** The place of a job in the schedule. */
interface Slot {
  readonly job: Job;
  due: number;
  /** The lane in which it waits or runs. */
  lane: Lane | undefined;
  wasSlow: boolean;
  /** The tick time at which its last check ended. */
  endedAt: number;
  run: Run | undefined;
}

interface Run {
  readonly controller: AbortController;
  /** The start on the clock, and in time without stalls. */
  readonly startedAt: number;
  readonly activeAt: number;
  /** Set if it was cancelled to free its socket. */
  isDeferred: boolean;
}

const newLane = (isFast: boolean): Lane => ({ isFast, waiting: new Set(), running: new Set() });

export class Schedule {
  readonly #options: ScheduleOptions;
  readonly #slots = new Map<Job, Slot>();
  readonly #due = new DueQueue<Slot>();
  /** Fast since the sockets became scarce, so not among many that have just stopped answering. */
  readonly #proven = newLane(true);
  readonly #fast = newLane(true);
  readonly #slow = newLane(false);
  /** Slow and already unhealthy. Thousands of these must not delay the verdict on another. */
  readonly #dead = newLane(false);
  readonly #lanes: readonly Lane[] = [this.#proven, this.#fast, this.#slow, this.#dead];
  /** New jobs, which get their first time once their number is known. */
  readonly #added = new Set<Slot>();
  readonly #totals = { passed: 0, failed: 0, blocked: 0 };
  #loop: Promise<void> | undefined;
  /** Ends a sleep that is longer than a tick, or the last one. */
  #wake = new AbortController();
  #isIdle = false;
  /** Milliseconds that have passed without stalls. */
  #active = 0;
  #tickedAt = 0;
  #startsPerTick = MAX_STARTS / 8;
  #startsLeft = 0;
  /** The tick time since which the fast lane has had a queue. */
  #congestedAt = Infinity;
  #shortage: { readonly at: number; readonly until: number; readonly sockets: number } | undefined;
  #drained: PromiseWithResolvers<void> | undefined;

  constructor(options: ScheduleOptions) {
    this.#options = options;
  }

  get running(): number {
    return this.#lanes.reduce((sum, { running }) => sum + running.size, 0);
  }

  get waiting(): number {
    return this.#lanes.reduce((sum, { waiting }) => sum + waiting.size, 0);
  }

  counters(): MonitorCounters {
    const { running, waiting } = this;
    return { ...this.#totals, targets: this.#slots.size, running, waiting };
  }

  add(job: Job): void {
    const slot: Slot = { job, due: 0, lane: undefined, wasSlow: false, endedAt: 0, run: undefined };
    this.#slots.set(job, slot);
    this.#added.add(slot);
    if (this.#isIdle) this.#wake.abort();
    this.#loop ??= this.#runLoop();
  }

  /** Makes a job's next check due now, unless it is already queued or running. */
  expedite(job: Job): void {
    const slot = this.#slots.get(job);
    if (slot === undefined || slot.lane !== undefined) return;
    this.#added.delete(slot);
    this.#due.delete(slot, slot.due);
    this.#plan(slot, this.#options.clock.now());
    if (this.#isIdle) this.#wake.abort();
  }

  /** The job gets no further report. */
  remove(job: Job): void {
    const slot = this.#slots.get(job);
    if (slot === undefined) return;
    this.#slots.delete(job);
    this.#added.delete(slot);
    this.#due.delete(slot, slot.due);
    slot.lane?.waiting.delete(slot);
    slot.run?.controller.abort();
    if (this.#slots.size === 0) this.#wake.abort();
  }

  /** Removes all jobs, and resolves when none is running. */
  async close(): Promise<void> {
    for (const job of this.#slots.keys()) this.remove(job);
    if (this.running > 0) await (this.#drained ??= Promise.withResolvers()).promise;
    await this.#loop;
  }

  async #runLoop(): Promise<void> {
    const { clock } = this.#options;
    this.#tickedAt = clock.now();
    let delay = TICK;
    do {
      if (this.#wake.signal.aborted) this.#wake = new AbortController();
      this.#isIdle = delay > TICK;
      await clock.sleep(delay, this.#wake.signal);
      this.#tick(clock.now());
      const isBusy = this.running + this.waiting + this.#added.size > 0;
      delay = isBusy ? TICK : Math.max(TICK, this.#due.next() * TICK - clock.now());
    } while (this.#slots.size > 0);
    this.#loop = undefined;
  }

  #tick(now: number): void {
    const elapsed = now - this.#tickedAt;
    this.#tickedAt = now;
    this.#active += Math.min(elapsed, MAX_TICK);
    this.#pace(!this.#isIdle && elapsed > MAX_TICK);
    this.#isIdle = false;
    this.#congestedAt = this.#fast.waiting.size > 0 ? Math.min(this.#congestedAt, now) : Infinity;
    for (const slot of this.#added) {
      const spread = Math.min(slot.job.timing.interval, this.#added.size * SPREAD);
      this.#plan(slot, now + this.#options.random() * spread);
    }
    this.#added.clear();
    for (const slot of this.#due.take(Math.round(now / TICK))) this.#enqueue(slot);
    this.#expire();
    this.#startWaiting();
    this.#options.ticked();
  }

  /** Starts fewer checks while the event loop is behind, so that they cannot hold up pushes. */
  #pace(isBehind: boolean): void {
    if (isBehind) this.#startsPerTick = Math.max(MIN_STARTS, this.#startsPerTick / 2);
    else if (this.#startsLeft <= 0) {
      this.#startsPerTick = Math.min(MAX_STARTS, this.#startsPerTick * 1.25);
    }
    this.#startsLeft = this.#startsPerTick;
  }

  #plan(slot: Slot, at: number): void {
    slot.due = Math.round(at / TICK);
    this.#due.add(slot, slot.due);
  }

  #enqueue(slot: Slot): void {
    if (slot.wasSlow) slot.lane = slot.job.isUnhealthy ? this.#dead : this.#slow;
    else slot.lane = slot.endedAt >= this.#congestedAt ? this.#proven : this.#fast;
    slot.lane.waiting.add(slot);
  }

  /** Ends the checks that are over their timeout, and those that block the fast lanes. */
  #expire(): void {
    const free = this.#sockets() - this.running;
    let needed = this.#proven.waiting.size + this.#fast.waiting.size - free;
    for (const lane of this.#lanes) {
      for (const { job, run } of lane.running) {
        // A check may start just before a tick, so the first tick after its start does not count.
        const age = this.#active - run!.activeAt - TICK;
        if (age >= Math.max(MAX_TICK, job.timing.timeout)) run!.controller.abort();
        else if (lane.isFast && age >= SLOW && needed-- > 0) {
          run!.isDeferred = true;
          run!.controller.abort();
        }
      }
    }
  }

  #sockets(): number {
    const { sockets } = this.#options;
    if (this.#shortage === undefined) return sockets;
    const regained = Math.max(0, Math.floor((this.#tickedAt - this.#shortage.until) / 1000));
    return Math.min(sockets, this.#shortage.sockets + regained);
  }

  #startWaiting(): void {
    const sockets = this.#sockets();
    while (this.#startsLeft > 0 && this.running < sockets) {
      const mayBeSlow = this.#slow.running.size + this.#dead.running.size < sockets * SLOW_SHARE;
      let next: Lane | undefined;
      for (const lane of this.#lanes) {
        if (lane.waiting.size === 0 || !(lane.isFast || mayBeSlow)) continue;
        if (next === undefined || lane.running.size < next.running.size) next = lane;
      }
      if (next === undefined) return;
      this.#startsLeft--;
      this.#start(next.waiting.values().next().value!, next);
    }
  }

  #start(slot: Slot, lane: Lane): void {
    lane.waiting.delete(slot);
    lane.running.add(slot);
    const run = slot.run = {
      controller: new AbortController(),
      startedAt: this.#options.clock.now(),
      activeAt: this.#active,
      isDeferred: false,
    };
    void slot.job.run(run.controller.signal)
      .catch((error) => blocked(errorMessage(error)))
      .then((result) => this.#finish(slot, run, result));
  }

  #finish(slot: Slot, run: Run, result: ProbeResult): void {
    const { clock, random } = this.#options;
    const { job } = slot;
    if (result.outcome === "blocked" && result.outOfFiles) this.#noteShortage();
    slot.lane!.running.delete(slot);
    slot.lane = slot.run = undefined;
    if (this.running === 0) this.#drained?.resolve();
    if (this.#slots.get(job) !== slot) return;
    const age = this.#active - run.activeAt;
    slot.wasSlow = age > SLOW || run.controller.signal.aborted;
    slot.endedAt = this.#tickedAt;
    if (run.isDeferred && result.outcome !== "passed") this.#enqueue(slot);
    else {
      // A server may have given up on a connection that this process neglected during a stall.
      const stalled = clock.now() - run.startedAt - age - MAX_TICK;
      const isUnfair = result.outcome === "failed" && !run.controller.signal.aborted &&
        stalled > Math.max(1000, job.timing.timeout);
      const counted = isUnfair ? STALLED : result;
      this.#totals[counted.outcome]++;
      job.report(counted);
      this.#plan(slot, run.startedAt + job.timing.interval * (1 + JITTER * (2 * random() - 1)));
    }
    this.#startWaiting();
  }

  /** Gives half of the sockets back, which leaves descriptors for listeners and files. */
  #noteShortage(): void {
    if (this.#shortage?.at === this.#tickedAt) return;
    const sockets = Math.max(MIN_SOCKETS, Math.floor(this.running / 2));
    this.#shortage = {
      at: this.#tickedAt,
      until: this.#tickedAt + this.running * HOLD_PER_SOCKET,
      sockets,
    };
  }
}

const STALLED: ProbeResult = { outcome: "blocked", error: "Pinnace stalled during the check" };
