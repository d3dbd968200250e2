/** Keeps the state of every checked target, and reports those that turn unhealthy or recover. */
import { type Clock, monotonicClock } from "../../base/util/clock.ts";
import { wallTimeOf } from "../../base/util/monotonic_time.ts";
import type { CheckFailure } from "../../base/model/check_results.ts";
import type { CheckTiming } from "../../base/model/health_check.ts";
import type {
  Monitor,
  MonitorCounters,
  MonitorOptions,
  SavedTarget,
  TargetHealth,
} from "./monitor_types.ts";
import { networkProbe } from "./probe/probe.ts";
import { failureOf, oneLine, type Probe, type ProbeResult } from "./probe/result.ts";
import { type Job, Schedule } from "./schedule.ts";
import { socketLimit } from "./socket_limit.ts";
import { afterCheck, type CheckState, passesNeeded, UNKNOWN } from "./state.ts";
import { addressOfKey, type CheckTarget, isSameRequest } from "./target.ts";
import { CANNOT_CONNECT } from "../../base/model/wire_phrases.ts";

/** Replacements for tests. */
export interface MonitorParts {
  readonly probe?: Probe;
  readonly random?: () => number;
  /** The most checks that run at once. Default: derived from the open file limit. */
  readonly sockets?: number;
}

/**
 * Above this many checks a second of one address and port, connections end with a reset. Each
 * would otherwise hold a local port for a minute, and a destination has about 28,000 of them.
 */
const MAX_CLOSES = 50;

/** The `goodUntil` of a target that only damping keeps out. A service that fails open prefers it. */
const STILL_PASSING = Number.MAX_SAFE_INTEGER;

/** The checks of one address and port. */
interface Destination {
  checks: number;
  perSecond: number;
}

interface Host {
  readonly probe: Probe;
  readonly clock: Clock;
  record(entry: Entry, result: ProbeResult): void;
}

/** A target and its state. Times are on the monitor's clock, except `since` and `goodUntil`. */
class Entry implements Job {
  users = 1;
  state: CheckState = UNKNOWN;
  checkedAt: number | undefined;
  startedAt = 0;
  passStartedAt: number | undefined;
  failingSince: number | undefined;
  lastError: string | undefined;
  lastErrorAt: number | undefined;
  lastFailure: CheckFailure | undefined;
  wasHealthy = false;
  blocked: string | undefined;
  advice: string | undefined;
  isExpedited = false;
  readonly watched = { passed: false, failed: false };

  constructor(
    public target: CheckTarget,
    readonly destination: Destination,
    readonly host: Host,
    public since: number,
    public goodUntil: number = since,
  ) {}

  get timing(): CheckTiming {
    return this.target.check;
  }

  get isUnhealthy(): boolean {
    return this.state.state === "unhealthy";
  }

  run(signal: AbortSignal): Promise<ProbeResult> {
    this.startedAt = this.host.clock.now();
    const reset = this.destination.perSecond > MAX_CLOSES;
    return this.host.probe(this.target, { signal, reset });
  }

  report(result: ProbeResult): void {
    this.host.record(this, result);
  }
}

export class HealthMonitor implements Monitor {
  firstPasses = 0;
  readonly #options: MonitorOptions;
  readonly #clock: Clock;
  readonly #host: Host;
  readonly #schedule: Schedule;
  readonly #entries = new Map<string, Entry>();
  readonly #destinations = new Map<string, Destination>();
  /** The unhealthy targets by address and port, then by key, including those only restored. */
  readonly #unhealthy = new Map<string, Map<string, Entry | SavedTarget>>();
  /** The changes since the last tick, which are reported together. */
  readonly #changed = new Set<string>();
  #blockedBy: string | undefined;
  #isClosed = false;

  constructor(options: MonitorOptions, parts: MonitorParts = {}) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
    this.#host = {
      probe: parts.probe ?? networkProbe(options.folder),
      clock: this.#clock,
      record: (entry, result) => this.#record(entry, result),
    };
    this.#schedule = new Schedule({
      clock: this.#clock,
      random: parts.random ?? Math.random,
      sockets: parts.sockets ?? socketLimit(),
      ticked: () => this.#notify(),
    });
    for (const saved of options.restored ?? []) this.#index(saved.key, saved);
  }

  add(target: CheckTarget): void {
    const { key, check } = target;
    const known = this.#entries.get(key);
    if (known !== undefined) {
      // An edit can change the call and keep the key.
      known.target = target;
      known.users++;
      return;
    }
    const address = addressOfKey(key);
    const destination = this.#destinations.get(address) ?? { checks: 0, perSecond: 0 };
    this.#destinations.set(address, destination);
    destination.checks++;
    destination.perSecond += 1000 / check.interval;
    const entry = new Entry(target, destination, this.#host, this.#wallTime(this.#clock.now()));
    this.#entries.set(key, entry);
    this.#inherit(entry, this.#unhealthy.get(address));
    if (entry.isUnhealthy) this.#index(key, entry);
    if (!this.#isClosed) this.#schedule.add(entry);
  }

  expedite(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined || entry.isExpedited) return;
    entry.isExpedited = true;
    this.#schedule.expedite(entry);
  }

  watch(key: string, outcome: "passed" | "failed"): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined) entry.watched[outcome] = true;
  }

  remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined || --entry.users > 0) return;
    this.#entries.delete(key);
    this.#changed.delete(key);
    this.#index(key, undefined);
    entry.destination.perSecond -= 1000 / entry.timing.interval;
    if (--entry.destination.checks === 0) this.#destinations.delete(addressOfKey(key));
    this.#schedule.remove(entry);
  }

  dropRestored(): void {
    for (const { key } of this.saved()) if (!this.#entries.has(key)) this.#index(key, undefined);
  }

  isUnhealthy(key: string): boolean {
    return this.#entries.get(key)?.isUnhealthy ?? false;
  }

  healthOf(key: string): TargetHealth | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    const { since, goodUntil, checkedAt, lastError, lastErrorAt, blocked, timing } = entry;
    const { passStartedAt, failingSince } = entry;
    const { state, failures, passes, flaps } = entry.state;
    const remaining = (passesNeeded(flaps, timing) - passes) * timing.interval;
    const isDamped = entry.isUnhealthy && passes >= timing.healthyAfter;
    return {
      state,
      since,
      goodUntil,
      failures,
      ...(checkedAt === undefined ? {} : { checkedAt: this.#wallTime(checkedAt) }),
      ...(passStartedAt === undefined ? {} : { passStartedAt: this.#wallTime(passStartedAt) }),
      ...(failingSince === undefined ? {} : { failingSince: this.#wallTime(failingSince) }),
      ...(lastError === undefined ? {} : { lastError }),
      ...(lastErrorAt === undefined ? {} : { lastErrorAt: this.#wallTime(lastErrorAt) }),
      ...(entry.lastFailure && { lastFailure: entry.lastFailure }),
      ...(entry.wasHealthy && { wasHealthy: true }),
      ...(isDamped ? { dampedUntil: this.#wallTime(checkedAt! + remaining) } : {}),
      ...(blocked === undefined ? {} : { blocked }),
      ...(entry.advice !== undefined && { advice: entry.advice }),
    };
  }

  saved(): readonly SavedTarget[] {
    return [...this.#unhealthy.values()].flatMap((group) => [...group.values()].map(toSaved));
  }

  counters(): MonitorCounters {
    return this.#schedule.counters();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#schedule.close();
  }

  /** Starts a new target from its saved state, or from other checks of its address and port. */
  #inherit(entry: Entry, others: ReadonlyMap<string, Entry | SavedTarget> | undefined): void {
    if (others === undefined) return;
    const { key } = entry.target;
    const failing = others.get(key) ?? others.values().find((other) => {
      const { key: otherKey, lastError } = toSaved(other);
      const isFailing = !(other instanceof Entry) || other.state.passes === 0;
      return isSameRequest(key, otherKey) || (isFailing && lastError.startsWith(CANNOT_CONNECT));
    });
    if (failing === undefined) {
      // Another request fails there, so the first failure of this one is enough.
      entry.state = { ...UNKNOWN, failures: entry.timing.unhealthyAfter - 1 };
      const lastPasses = Array.from(others.values(), ({ since, goodUntil = since }) => goodUntil);
      entry.goodUntil = Math.min(entry.goodUntil, ...lastPasses.filter(Number.isFinite));
      return;
    }
    const saved = toSaved(failing);
    // The verdict of another check holds only until this one passes.
    const recovery = saved.key === key
      ? { flaps: saved.flaps }
      : { passes: entry.timing.healthyAfter - 1 };
    entry.state = { ...UNKNOWN, state: "unhealthy", ...recovery };
    entry.since = saved.since;
    entry.goodUntil = Number.isFinite(saved.goodUntil) ? saved.goodUntil! : saved.since;
    entry.lastError = oneLine(saved.lastError);
    if (failing instanceof Entry) entry.lastFailure = failing.lastFailure;
  }

  #index(key: string, unhealthy: Entry | SavedTarget | undefined): void {
    const address = addressOfKey(key);
    const group = this.#unhealthy.get(address) ?? new Map();
    if (unhealthy === undefined) group.delete(key);
    else group.set(key, unhealthy);
    if (group.size === 0) this.#unhealthy.delete(address);
    else this.#unhealthy.set(address, group);
  }

  #record(entry: Entry, result: ProbeResult): void {
    const { key } = entry.target;
    if (result.outcome === "blocked") {
      if (entry.isExpedited && entry.blocked === undefined) this.#changed.add(key);
      this.#blockedBy = entry.blocked = oneLine(result.error);
      if (result.isStopped) this.#forget(entry);
      return;
    }
    const now = entry.checkedAt = this.#clock.now();
    entry.blocked = undefined;
    entry.advice = result.outcome === "passed" ? result.advice : undefined;
    if (entry.watched[result.outcome]) this.#changed.add(key);
    entry.watched[result.outcome] = false;
    if (result.outcome === "failed") {
      entry.lastError = oneLine(result.error);
      entry.lastErrorAt = now;
      entry.lastFailure = failureOf(result);
      entry.failingSince ??= now;
    } else {
      entry.passStartedAt = entry.startedAt;
      entry.failingSince = undefined;
    }
    const [before, wasPassing] = [entry.state.state, entry.goodUntil === STILL_PASSING];
    entry.state = afterCheck(entry.state, result.outcome === "passed", entry.timing);
    if (result.outcome === "failed") {
      if (wasPassing) entry.goodUntil = this.#wallTime(now) - entry.timing.interval;
    } else if (!entry.isUnhealthy) entry.goodUntil = this.#wallTime(now);
    else if (entry.state.passes >= entry.timing.healthyAfter) entry.goodUntil = STILL_PASSING;
    if (entry.isExpedited && entry.state.state === "healthy") {
      entry.isExpedited = false;
      this.#changed.add(key);
    }
    if (wasPassing !== (entry.goodUntil === STILL_PASSING)) this.#changed.add(key);
    if (entry.state.state === before) return;
    entry.since = this.#wallTime(now);
    if (entry.state.state === "healthy" && !entry.wasHealthy) {
      entry.wasHealthy = true;
      this.firstPasses++;
    }
    if (before !== "unhealthy" && !entry.isUnhealthy) return;
    this.#index(key, entry.isUnhealthy ? entry : undefined);
    this.#changed.add(key);
  }

  /** Puts a target that is no longer checked back in service, since no pass could do that. */
  #forget(entry: Entry): void {
    if (entry.state === UNKNOWN) return;
    const { key } = entry.target;
    entry.state = UNKNOWN;
    entry.since = entry.goodUntil = this.#wallTime(this.#clock.now());
    entry.failingSince = entry.advice = undefined;
    this.#index(key, undefined);
    this.#changed.add(key);
  }

  #notify(): void {
    const [keys, reason] = [[...this.#changed], this.#blockedBy];
    this.#changed.clear();
    this.#blockedBy = undefined;
    if (this.#isClosed) return;
    if (keys.length > 0) this.#options.changed(keys);
    if (reason !== undefined) this.#options.blocked?.(reason);
  }

  #wallTime(time: number): number {
    return this.#clock === monotonicClock ? wallTimeOf(time) : time;
  }
}

function toSaved(target: Entry | SavedTarget): SavedTarget {
  if (!(target instanceof Entry)) return target;
  const { since, goodUntil, lastError = "", state } = target;
  return { key: target.target.key, since, goodUntil, lastError, flaps: state.flaps };
}
