/** Knows which istiods a wave has, or expects back. It has no I/O or clock. */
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

/** The stream of an istiod. */
export interface IstiodStream {
  readonly wave: number;
  readonly desired?: { readonly view: Snapshot } | undefined;
  readonly isAnswered?: boolean;
  accepted?(kind: string): Collection | undefined;
}

export class Istiods {
  readonly #streams = new Set<IstiodStream>();
  /** By wave, the number of istiods before one left, and the start of the wait for it. */
  readonly #awaited = new Map<number, { readonly count: number; readonly since: number }>();

  has(stream: IstiodStream): boolean {
    return this.#streams.has(stream);
  }

  add(stream: IstiodStream): void {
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

  #streamsOf(wave: number): IstiodStream[] {
    return [...this.#streams].filter((stream) => stream.wave === wave);
  }
}
