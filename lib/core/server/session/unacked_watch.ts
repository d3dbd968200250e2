/**
 * Detects peers that receive a push and never ACK or NACK it. Such a peer would get no further
 * pushes of that type, so its stream is ended to make it start over.
 */
import type { SessionInfo } from "./session_info.ts";

export type WatchedSession = Pick<SessionInfo, "oldestUnacked" | "bytesSent" | "subscriptions">;

/** The oldest unanswered push of a session. */
interface PendingPush {
  readonly push: number;
  /** The stream offset, in bytes, at which the push is fully delivered. */
  readonly end: number;
  delivered: number;
  /** When the push was first seen, or last made progress. */
  at: number;
}

/** Detects overdue pushes by polling, so that pushes and ACKs need no timers. */
export class UnackedWatch {
  readonly #limit: number;
  readonly #pending = new WeakMap<WatchedSession, PendingPush>();

  /** `limit` is in milliseconds. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** The interval at which to check each session, in milliseconds. */
  get interval(): number {
    return Math.max(50, Math.min(5000, this.#limit / 10));
  }

  /**
   * Whether the session must be ended. `now` is monotonic, in milliseconds. `delivered` counts the
   * bytes that the peer has confirmed, so that time in transit does not count against the limit.
   */
  isOverdue(session: WatchedSession, now: number, delivered = 0): boolean {
    const push = session.oldestUnacked;
    if (push === undefined) return false;
    const seen = this.#pending.get(session);
    if (seen?.push !== push) {
      this.#pending.set(session, { push, end: session.bytesSent, delivered, at: now });
      return false;
    }
    if (delivered > seen.delivered && seen.delivered < seen.end) seen.at = now;
    seen.delivered = delivered;
    return now - seen.at >= this.#limit && session.subscriptions().some(({ pending }) => pending);
  }
}
