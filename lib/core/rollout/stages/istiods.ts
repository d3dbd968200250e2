/**
 * Tracks the istiods of each wave, for the stages and for the alert `istiodGone`. A wave whose last
 * istiod or Pilot has left is _missing_ one, until one connects or the operator forgets it.
 *
 * A stage may end only when every istiod of its wave has it, including one that has just
 * disconnected and may be restarting. So the stages _await_ an absent istiod for a limited time,
 * and its proxies then get time to reconnect. Pilot gets no stages. This has no I/O or clock.
 */
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";

/** The longest that one istiod delays the stages of the others, in milliseconds. */
export const ISTIOD_TIMEOUT = 30_000;

/**
 * The longest that a change waits while no istiod is connected, in milliseconds. Proxies then keep
 * the old routes and endpoints, so `status --wait` must not succeed within its default timeout.
 */
export const OUTAGE_TIMEOUT = 600_000;

/**
 * The time that proxies get to reconnect to an istiod that is back, as a multiple of
 * `push.stagePause`. By default it equals Envoy's longest backoff, which is 30 s.
 * https://www.envoyproxy.io/docs/envoy/latest/api-v3/config/core/v3/grpc_service.proto
 */
const RECONNECT_PAUSES = 15;

/** A proxy doubles its backoff and waits for a random part of it, so a short outage keeps it short. */
const BACKOFF_PER_OUTAGE = 4;

/**
 * Returns the time that proxies get to reconnect after an istiod was away for `outage`, or the
 * longest such time. `pause` is `push.stagePause`. All are in milliseconds.
 */
export function reconnectTime(pause: number, outage = Infinity): number {
  return Math.min(BACKOFF_PER_OUTAGE * outage, RECONNECT_PAUSES * pause);
}

/** The stream of an istiod. */
export interface IstiodStream {
  readonly wave: number;
  readonly desired?: { readonly view: Snapshot } | undefined;
  readonly isAnswered?: boolean;
  accepted?(kind: string): Collection | undefined;
}

export class Istiods {
  /** Every istiod and Pilot. */
  readonly #connected = new Set<IstiodStream>();
  /** The istiods among them that have had a push, and so count for the stages. */
  readonly #streams = new Set<IstiodStream>();
  readonly #missing = new Set<number>();
  /** By wave, the number of istiods before one left, and the start of the wait for it. */
  readonly #awaited = new Map<number, { readonly count: number; readonly since: number }>();
  /** By wave, the last time without any istiod. */
  readonly #outages = new Map<number, { readonly from: number; readonly to: number }>();

  /** The waves that have an istiod or Pilot, or are missing one. */
  get waves(): ReadonlySet<number> {
    return new Set(this.#connected.values().map(({ wave }) => wave)).union(this.#missing);
  }

  isMissing(wave: number): boolean {
    return this.#missing.has(wave);
  }

  /** Registers the stream of an istiod or Pilot. Returns whether its wave had none. */
  connect(stream: IstiodStream): boolean {
    const { wave } = stream;
    if (this.#connected.has(stream)) return false;
    const wasMissing = this.#missing.delete(wave);
    const isFirst = !this.#isConnected(wave);
    this.#connected.add(stream);
    // An istiod in a wave that had none may be a missing one that `peers` has moved.
    if (isFirst && !wasMissing) this.#missing.clear();
    return isFirst || wasMissing;
  }

  /** Returns whether the stream was the last of its wave, which is then missing one. */
  disconnect(stream: IstiodStream): boolean {
    if (!this.#connected.delete(stream) || this.#isConnected(stream.wave)) return false;
    this.#missing.add(stream.wave);
    return true;
  }

  /** Restores a wave that had an istiod or Pilot in the previous run. */
  remember(wave: number): void {
    this.#missing.add(wave);
  }

  /** Follows the settings, which may remove a wave or move a stream into one. */
  keepWaves(exists: (wave: number) => boolean): void {
    for (const wave of this.#missing) {
      if (!exists(wave) || this.#isConnected(wave)) this.#missing.delete(wave);
    }
  }

  /** Stops expecting an istiod in the waves that have none. Returns whether one was expected. */
  forget(now: number): boolean {
    const awaited = [...this.#awaited.keys()].filter((wave) => this.isInOutage(wave, now));
    const wasExpected = awaited.length + this.#missing.size > 0;
    for (const wave of awaited) this.#awaited.delete(wave);
    this.#missing.clear();
    return wasExpected;
  }

  /** Whether the stream counts for the stages. */
  has(stream: IstiodStream): boolean {
    return this.#streams.has(stream);
  }

  add(stream: IstiodStream, now: number): void {
    const { wave } = stream;
    if (this.isInOutage(wave, now)) {
      this.#outages.set(wave, { from: this.#awaited.get(wave)!.since, to: now });
    }
    this.#streams.add(stream);
  }

  /** Outside stages, an istiod that leaves is awaited only if it was the last. */
  remove(stream: IstiodStream, isMidStage: boolean, now: number): void {
    if (!this.#streams.delete(stream)) return;
    if (!isMidStage && this.hasAny(stream.wave)) return;
    const count = this.#streamsOf(stream.wave).length + 1;
    this.expect(stream.wave, this.countOf(stream.wave, now, count), now);
  }

  expect(wave: number, count: number, now: number): void {
    this.#awaited.set(wave, { count, since: now });
  }

  /** Returns the number of istiods, including those that are awaited. */
  countOf(wave: number, now: number, connected = this.#streamsOf(wave).length): number {
    const { count = 0, since = -Infinity } = this.#awaited.get(wave) ?? {};
    const timeout = connected === 0 ? OUTAGE_TIMEOUT : ISTIOD_TIMEOUT;
    if (now >= since + timeout || connected >= count) this.#awaited.delete(wave);
    return this.#awaited.has(wave) ? count : connected;
  }

  hasAny(wave: number): boolean {
    return this.#streams.values().some((stream) => stream.wave === wave);
  }

  isAwaiting(wave: number, now: number): boolean {
    return this.countOf(wave, now) > this.#streamsOf(wave).length;
  }

  isInOutage(wave: number, now: number): boolean {
    return !this.hasAny(wave) && this.isAwaiting(wave, now);
  }

  /** Whether proxies may be without an istiod, because none is connected or one has just returned. */
  mayLackProxies(wave: number, now: number, pause: number): boolean {
    if (!this.hasAny(wave)) return true;
    const outage = this.#outages.get(wave);
    return outage !== undefined && now < outage.to + reconnectTime(pause, outage.to - outage.from);
  }

  /** Whether every connected istiod has answered all that it was sent. */
  haveAnswered(wave: number): boolean {
    return this.#streamsOf(wave).every(({ isAnswered }) => isAnswered === true);
  }

  /** Whether every connected istiod has acknowledged these objects as it is served them. */
  haveAccepted(wave: number, objects: readonly ObjectName[]): boolean {
    return this.#streamsOf(wave).every((stream) =>
      objects.every(({ kind, name }) => {
        const served = stream.desired?.view.collections.get(kind);
        const accepted = stream.accepted?.(kind);
        // An istiod that has answered everything else does not subscribe to this kind.
        if (served === undefined || accepted === undefined) return stream.isAnswered === true;
        return accepted.get(name)?.version === served.get(name)?.version;
      })
    );
  }

  #isConnected(wave: number): boolean {
    return this.#connected.values().some((stream) => stream.wave === wave);
  }

  #streamsOf(wave: number): IstiodStream[] {
    return [...this.#streams].filter((stream) => stream.wave === wave);
  }
}
