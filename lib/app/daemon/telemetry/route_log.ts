/** Tells the operator what an istiod cannot do with resources that it gets over `xds://`. */
import type { Log } from "../../../base/log/log.ts";
import { isIstiod, type SessionObserver } from "../../../core/server/session/session_info.ts";

const LIMITS = "istiod connected over xds://. On this route, ambient mode (ztunnel) gets none of " +
  "these resources, policies included, and istiod exits if Pinnace is down when it starts. " +
  "A Kubernetes sink has neither limit. Keep k8s:// in istiod's configSources, or it ignores " +
  "in-cluster config";

/** Returns an observer that logs the limits once, when the first istiod subscribes. */
export function logRouteLimits(log: Log): SessionObserver["event"] {
  let isLogged = false;
  return (session, { kind }) => {
    if (isLogged || kind !== "opened" || session.kind !== "istio" || !isIstiod(session.peer)) {
      return;
    }
    isLogged = true;
    log.logger("peer").info(LIMITS, { node: session.peer!.id });
  };
}
