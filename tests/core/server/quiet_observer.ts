/**
 * A no-op session observer. Tests override the callbacks that they need.
 *
 * @module
 */
import type { SessionObserver } from "../../../lib/core/server/session/session.ts";

export const quietObserver: SessionObserver = {
  opened() {},
  sent() {},
  event() {},
  stalled() {},
  throttled() {},
  transitionOverdue() {},
  closed() {},
};
