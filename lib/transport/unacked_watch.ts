/**
 * Ends streams whose peer takes a push and never answers it: nothing more of that type would reach
 * it, and a new stream starts afresh.
 *
 * @module
 */
import type { SessionInfo } from "./session_info.ts";

/** What is needed of a session. */
export type Watched = Pick<SessionInfo, "oldestUnacked" | "subscriptions">;

/** Finds such sessions by looking now and then, so that pushes and ACKs cost no timer. */
export class UnackedWatch {
  readonly #limit: number;
  /** Which push was the oldest, and when it was first seen to be: its own time is of a clock that may be set. */
  readonly #seen = new WeakMap<Watched, { readonly push: number; readonly at: number }>();

  /** `limit`: milliseconds. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** How often each session is to be looked at. Milliseconds. */
  get every(): number {
    return Math.max(50, Math.min(5000, this.#limit / 10));
  }

  /** Whether the session is to be ended. `now`: milliseconds of a clock that is never set. */
  overdue(session: Watched, now: number): boolean {
    const push = session.oldestUnacked;
    if (push === undefined) return false;
    const seen = this.#seen.get(session);
    if (seen?.push !== push) {
      this.#seen.set(session, { push, at: now });
      return false;
    }
    return now - seen.at >= this.#limit && session.subscriptions().some(({ pending }) => pending);
  }
}
