/** Records when a peer last rejected each type, and whether that rejection still stands. */
import { timestampOf } from "../../../base/util/monotonic_time.ts";
import type { SubscriptionStatus } from "../../protocol/stream.ts";

export interface DatedSubscription extends SubscriptionStatus {
  /** An RFC 3339 timestamp. */
  readonly lastNackAt?: string;
  readonly nackResolved?: boolean;
}

export class NackHistory {
  readonly #times = new Map<string, string>();
  /** The types whose last answer was a NACK. */
  readonly #rejected = new Set<string>();

  nack(type: string, now: number): void {
    this.#times.set(type, timestampOf(now));
    this.#rejected.add(type);
  }

  ack(type: string): void {
    this.#rejected.delete(type);
  }

  /** `isRejecting` says whether a NACK of any type keeps the peer out of date. */
  describe(status: SubscriptionStatus, isRejecting: boolean): DatedSubscription {
    const { type, pending, parked } = status;
    const lastNackAt = this.#times.get(type);
    if (lastNackAt === undefined) return status;
    // A revert to what the peer has may need no push, so no ACK follows it.
    const isSettled = !this.#rejected.has(type) || (!pending && !isRejecting);
    return { ...status, lastNackAt, nackResolved: parked === 0 && isSettled };
  }
}
