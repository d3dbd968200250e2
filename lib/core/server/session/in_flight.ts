/** Tracks unacknowledged pushes, to report their age and the propagation latency of changes. */
import type { Event, Push } from "../../protocol/stream.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Publication } from "../../snapshot/cache.ts";

/** The last push of one type. */
interface LastPush {
  /** Undefined once the push is ACKed or NACKed. */
  nonce: string | undefined;
  readonly sentAt: number;
  readonly publication: Publication;
  /** Whether the push carries a change. False for the first response to a subscription. */
  readonly change: boolean;
}

/** The unanswered pushes of one stream. */
export class InFlight {
  readonly #clock: Clock;
  readonly #byType = new Map<string, LastPush>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** When the oldest unanswered push, if any, was written, in milliseconds since the epoch. */
  get oldest(): number | undefined {
    let oldest: number | undefined;
    for (const { nonce, sentAt } of this.#byType.values()) {
      if (nonce !== undefined) oldest = Math.min(oldest ?? sentAt, sentAt);
    }
    return oldest;
  }

  /** Returns the publication from which the last push of a type was built. */
  publicationOf(type: string): Publication | undefined {
    return this.#byType.get(type)?.publication;
  }

  /** Records a push built from `publication`. Returns whether it carries a change. */
  sent({ type, nonce }: Push, publication: Publication): boolean {
    const before = this.publicationOf(type);
    const change = before !== undefined && before !== publication;
    this.#byType.set(type, { nonce, sentAt: this.#clock.now(), publication, change });
    return change;
  }

  /**
   * Marks a push as answered if `event` is its ACK or NACK. If the push carried a change, returns
   * the milliseconds since that change.
   */
  settle(event: Event): number | undefined {
    if (event.kind !== "ack" && event.kind !== "nack") return undefined;
    const pending = this.#byType.get(event.type);
    if (pending?.nonce !== event.nonce) return undefined;
    pending.nonce = undefined;
    return pending.change ? this.#clock.now() - pending.publication.changedAt : undefined;
  }
}
