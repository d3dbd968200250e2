/** Observers that log peers' streams and responses, and connections to sinks. */
import type { Suggest } from "../../../base/util/shell.ts";
import type { LinkObserver } from "../../../core/plugin/plugin.ts";
import type { Event, Push } from "../../../core/protocol/stream.ts";
import {
  type Fields,
  type Log,
  type Logger,
  suppressedField,
  Throttle,
} from "../../../base/log/log.ts";
import type { AckCounts } from "./ack_summary.ts";
import { DownTargets } from "../../../base/log/down_targets.ts";
import { LineBudget } from "./listener_log.ts";
import { logRouteLimits } from "./route_log.ts";
import { keptStream } from "../../../core/server/session/duplicate_streams.ts";
import type { SessionInfo, SessionObserver } from "../../../core/server/session/session.ts";
import { isReconnectRequest } from "../../../core/plugin/reconnect_loop.ts";

/** Minimum milliseconds between repeats of a warning that a peer can trigger at will. */
const THROTTLE_PERIOD = 10_000;

/** Maximum lines per category, address and period. A peer can choose any node id and types. */
const MAX_LINES_PER_ADDRESS = 200;

const OVERDUE =
  "client did not move to the new clusters in time; routes now wait only for unsent clusters";

/**
 * Returns an observer that logs session events. NACKs are logged once per peer and type every 10 s;
 * ended streams and overdue transitions once per peer. `now` is a monotonic clock in milliseconds.
 */
export function logSessions(
  log: Log,
  { now = () => performance.now() }: { readonly now?: () => number } = {},
): SessionObserver {
  const logger = log.logger("peer");
  const nackThrottle = new Throttle({ period: THROTTLE_PERIOD, keys: 10_000, now });
  const endThrottle = new Throttle({ period: THROTTLE_PERIOD, keys: 10_000, now });
  const late = new Throttle({ period: THROTTLE_PERIOD, keys: 10_000, now });
  const withinBudget = lineBudget(logger, now);
  const routeLimits = logRouteLimits(log);
  return {
    opened: (session) => logger.debug("stream opened", fieldsOf(session)),
    sent: (session, push, { bytes }) => {
      if (logger.enabled("debug")) logger.debug("pushed", { ...pushFields(session, push), bytes });
    },
    event: (session, event, latency) => {
      routeLimits(session, event);
      if (event.kind === "opened" && !withinBudget("subscriptions", session)) return;
      if (event.kind !== "nack") return logEvent(logger, session, event, latency);
      // A peer may NACK repeatedly, on one stream or many, usually for the same reason.
      nackThrottle.run(`${peerKey(session)} ${event.type}`, (suppressed) => {
        if (withinBudget("NACKs", session)) logNack(logger, session, event, suppressed);
      });
    },
    throttled: (session) => logger.debug("request loop; delaying responses", fieldsOf(session)),
    transitionOverdue: (session, phase) => {
      late.run(peerKey(session), (suppressed) => {
        const fields = { ...fieldsOf(session), phase, ...suppressedField(suppressed) };
        logger.warn(OVERDUE, fields);
      });
    },
    stalled: (session) => logger.warn("stream ended: peer is not reading", fieldsOf(session)),
    closed: (session, reason) => {
      const fields = fieldsOf(session);
      const standby = session.sink !== undefined && keptStream(reason ?? "") !== undefined;
      const isRetried = session.sink !== undefined && isGzipRefusal(reason);
      if (reason === undefined || standby || isRetried) {
        return logger.debug("stream closed", fields);
      }
      endThrottle.run(peerKey(session), (suppressed) => {
        if (!withinBudget("ended streams", session)) return;
        logger.info("stream ended", { ...fields, reason, ...suppressedField(suppressed) });
      });
    },
  };
}

/** grpc-go's answer to a stream that declares gzip. The link dials again at once without it. */
function isGzipRefusal(reason: string | undefined): boolean {
  return /^UNIMPLEMENTED: .*Decompressor is not installed/.test(reason ?? "");
}

/**
 * Returns a function that checks the line budget of a category and a session's address. It
 * periodically logs that a budget is exhausted.
 */
function lineBudget(logger: Logger, now: () => number) {
  const budget = new LineBudget(now);
  const overflow = new Throttle({ period: THROTTLE_PERIOD, now });
  return (category: string, { address }: SessionInfo): boolean => {
    const peer = address.replace(/:\d+$/, "");
    if (budget.take(`${category} ${peer}`, MAX_LINES_PER_ADDRESS)) return true;
    overflow.run(category, (suppressed) => {
      logger[category === "NACKs" ? "warn" : "info"](`${category}: too many to log individually`, {
        peer,
        ...suppressedField(suppressed),
      });
    });
    return false;
  };
}

function logNack(
  logger: Logger,
  session: SessionInfo,
  event: Extract<Event, { kind: "nack" }>,
  suppressed: number,
): void {
  const { type, nonce, version, code, message, names } = event;
  const fields = { ...fieldsOf(session), type, nonce, version, code, reason: message };
  const more = suppressedField(suppressed);
  logger.warn("rejected by the peer (NACK)", { ...fields, resources: names.join(" "), ...more });
}

function logEvent(
  logger: Logger,
  session: SessionInfo,
  event: Exclude<Event, { kind: "nack" }>,
  latency: number | undefined,
): void {
  if (!logger.enabled("debug")) return;
  const fields: Fields = { ...fieldsOf(session), type: event.type };
  const ms = latency === undefined ? {} : { ms: Math.round(latency) };
  if (event.kind === "ack") {
    logger.debug("ACK", { ...fields, nonce: event.nonce, version: event.version, ...ms });
  } else if (event.kind === "stale") logger.debug("stale nonce", { ...fields, nonce: event.nonce });
  else logger.info("subscribed", fields);
}

/** Returns a key shared by all streams of a peer. It omits the port, which varies by connection. */
function peerKey({ address, peer, sink }: SessionInfo): string {
  return JSON.stringify([address.replace(/:\d+$/, ""), peer?.id, sink]);
}

function fieldsOf(session: SessionInfo): Fields {
  const { address: peer, peer: node, protocol, sink, identity } = session;
  // The logger omits undefined fields.
  return { peer, node: node?.id, identity, protocol, sink };
}

function pushFields(session: SessionInfo, push: Push): Fields {
  const { type, nonce, version, content } = push;
  const resources = content.kind === "full"
    ? { resources: content.collection.size }
    : { changed: content.diff.changed.length, removed: content.diff.removed.length };
  return { ...fieldsOf(session), type, nonce, version, ...resources };
}

/** Returns a function that logs when all peers have answered a change, or some have timed out. */
export function logSummaries(log: Log): (summary: AckCounts) => void {
  const logger = log.logger("peer");
  // Instance changes can come many times a second.
  const routine = new Throttle({ period: THROTTLE_PERIOD, burst: 20 });
  return ({ acks, nacks, lost, waiting, late, slowest }) => {
    const fields = { acks, ...(nacks > 0 ? { nacks } : {}), ...(lost > 0 ? { lost } : {}) };
    const ms = Math.round(slowest);
    if (waiting > 0) {
      logger.warn("some peers have not responded to the change", { ...fields, waiting, ms });
    } else if (late) {
      logger.info("slow peers have responded or disconnected", { ...fields, ms });
    } else {
      const write = (suppressed: number) => {
        const all = { ...fields, ms, ...suppressedField(suppressed) };
        logger.info("all peers have responded to the change", all);
      };
      if (nacks + lost > 0) write(0);
      else routine.run("", write);
    }
  };
}

/** Returns an observer that logs sink connection changes, and repeated failures at debug level. */
export function logLinks(
  log: Log,
  down: DownTargets = new DownTargets(),
  offline?: Suggest,
): LinkObserver {
  const logger = log.logger("sink");
  return {
    up: (sink, address, standbyFor) => {
      down.up(`${sink} ${address}`);
      if (standbyFor === undefined) logger.info("sink connected", { sink, address });
      else {
        const what = "receiver is already connected through another address; standing by";
        logger.info(what, { sink, address, standbyFor });
      }
    },
    standby: (sink, address, isStandby) => {
      const what = isStandby
        ? "the receiver does not serve this machine; standing by"
        : "taking over the site";
      logger.info(what, { sink, address });
    },
    cutOff: (sink, isCutOff) => {
      const hint = "check this machine's network and firewall, and whether the backends are up";
      if (isCutOff) logger.warn("this machine reaches no backend", { sink, hint });
      else logger.info("this machine reaches a backend again", { sink });
    },
    down: (sink, address, reason, retryInMs) => {
      const fields = { sink, address, reason, retryInMs: Math.round(retryInMs) };
      if (isReconnectRequest(reason)) {
        return logger.info("reconnecting at the sink's request", fields);
      }
      const known = down.failed(`${sink} ${address}`, reason, retryInMs);
      if (known) logger.debug("still cannot connect to sink", fields);
      else {
        logger.warn("cannot connect to sink; retrying", {
          ...fields,
          try: offline?.("check", "--sink", sink),
        });
      }
    },
  };
}

/** Returns a function that logs DNS failures at most once a minute per sink. */
export function logUnresolved(
  log: Log,
  offline?: Suggest,
): (sink: string, host: string, reason: string) => void {
  const logger = log.logger("sink");
  const throttle = new Throttle({ period: 60_000 });
  return (sink, host, reason) =>
    throttle.run(sink, () => {
      logger.warn("cannot resolve the sink's host; retrying", {
        sink,
        host,
        reason,
        try: offline?.("check", "--sink", sink),
      });
    });
}
