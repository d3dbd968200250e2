/**
 * Pushes on their way to an ACK: how old each is, and how long the change that it carries has taken.
 *
 * @module
 */
import type { Event, Push } from "../../protocol/stream.ts";
import type { Clock } from "../../base/clock.ts";
import type { Publication } from "../../snapshot/cache.ts";

/** The last push of a type. */
interface Flight {
  /** Undefined once it is answered. */
  nonce: string | undefined;
  readonly sentAt: number;
  readonly publication: Publication;
  /** Whether it carries a change, as the first answer to a subscription does not. */
  readonly change: boolean;
}

/** The pushes of one stream that were not answered yet. */
export class InFlight {
  readonly #clock: Clock;
  readonly #byType = new Map<string, Flight>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Milliseconds since the epoch at which the oldest of them was written; undefined: there is none. */
  get oldest(): number | undefined {
    let oldest: number | undefined;
    for (const { nonce, sentAt } of this.#byType.values()) {
      if (nonce !== undefined) oldest = Math.min(oldest ?? sentAt, sentAt);
    }
    return oldest;
  }

  /** Out of which publication the last push of a type was made. */
  sourceOf(type: string): Publication | undefined {
    return this.#byType.get(type)?.publication;
  }

  /** Notes that a push out of this publication is written; true where it carries a change. */
  sent({ type, nonce }: Push, publication: Publication): boolean {
    const before = this.sourceOf(type);
    const change = before !== undefined && before !== publication;
    this.#byType.set(type, { nonce, sentAt: this.#clock.now(), publication, change });
    return change;
  }

  /** Notes that a push was answered, if the event says so; gives the latency of the change it carried. Milliseconds. */
  settle(event: Event): number | undefined {
    if (event.kind !== "ack" && event.kind !== "nack") return undefined;
    const pending = this.#byType.get(event.type);
    if (pending?.nonce !== event.nonce) return undefined;
    pending.nonce = undefined;
    return pending.change ? this.#clock.now() - pending.publication.changedAt : undefined;
  }
}
