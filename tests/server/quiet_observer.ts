/**
 * An observer of sessions that does nothing; tests replace what they look at.
 *
 * @module
 */
import type { SessionObserver } from "../../lib/server/session/session.ts";

export const quietObserver: SessionObserver = {
  opened() {},
  sent() {},
  event() {},
  stalled() {},
  throttled() {},
  transitionOverdue() {},
  closed() {},
};
