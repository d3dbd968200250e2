/**
 * Ends streams whose peer takes a push and never answers it: nothing more of that type would reach
 * it, and a new stream starts afresh.
 *
 * @module
 */
import type { SessionInfo } from "./session_info.ts";

/** What is needed of a session. */
export type Watched = Pick<SessionInfo, "oldestUnacked" | "bytesSent" | "subscriptions">;

/** The oldest unanswered push of a session. */
interface Seen {
  readonly push: number;
  /** The stream offset by which the push is delivered. Bytes. */
  readonly end: number;
  delivered: number;
  /** When the push was first seen, or last made progress. */
  at: number;
}

/** Finds such sessions by looking now and then, so that pushes and ACKs cost no timer. */
export class UnackedWatch {
  readonly #limit: number;
  readonly #seen = new WeakMap<Watched, Seen>();

  /** `limit`: milliseconds. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** How often each session is to be looked at. Milliseconds. */
  get every(): number {
    return Math.max(50, Math.min(5000, this.#limit / 10));
  }

  /**
   * Whether the session is to be ended. `now` is monotonic, in milliseconds. `delivered` counts the
   * bytes that the peer has confirmed: the time that a push spends in transit is not counted.
   */
  overdue(session: Watched, now: number, delivered = 0): boolean {
    const push = session.oldestUnacked;
    if (push === undefined) return false;
    const seen = this.#seen.get(session);
    if (seen?.push !== push) {
      this.#seen.set(session, { push, end: session.bytesSent, delivered, at: now });
      return false;
    }
    if (delivered > seen.delivered && seen.delivered < seen.end) seen.at = now;
    seen.delivered = delivered;
    return now - seen.at >= this.#limit && session.subscriptions().some(({ pending }) => pending);
  }
}
