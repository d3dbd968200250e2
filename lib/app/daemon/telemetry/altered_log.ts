/** Logs the objects that a receiver serves, but that may not work in full. */
import type { Log } from "../../../base/log/log.ts";
import type { AlteredObject } from "../../../base/model/blocks.ts";
import { formatFinding } from "../../../base/model/finding.ts";
import type { SessionInfo, SessionObserver } from "../../../core/server/session/session_info.ts";
import { leftOutFinding } from "../../../sources/grants/dns_notes.ts";

/** Logs each once for a stream, with the answer that follows the receiver's report. */
export function logAltered(log: Log): Partial<SessionObserver> {
  const logger = log.logger("peer");
  const logged = new WeakMap<SessionInfo, readonly AlteredObject[]>();
  return {
    event: (session) => {
      const altered = session.sink === undefined ? undefined : session.blocks?.altered;
      if (altered === undefined || altered === logged.get(session)) return;
      const known = new Set(logged.get(session)?.map((one) => JSON.stringify(one)));
      logged.set(session, altered);
      for (const one of altered.filter((one) => !known.has(JSON.stringify(one)))) {
        const finding = leftOutFinding(one, `at ${session.sink}`);
        logger.warn(formatFinding(finding), { rule: finding.rule });
      }
    },
  };
}
