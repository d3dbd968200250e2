/** Observers that log events of remote sources, both received and pulled. */
import type { Suggest } from "../../../base/util/shell.ts";
import type { PullObserver } from "../../../sources/plugin/source.ts";
import {
  explain,
  type Log,
  type Logger,
  suppressedField,
  Throttle,
} from "../../../base/log/log.ts";
import type { SourceEvent } from "../../../sources/ingest/source_events.ts";
import type {
  ReceivedStreamInfo,
  ReceiverObserver,
} from "../../../sources/receiver/stream/receiver_observer.ts";
import type { Withholding } from "../../../core/server/session/withholding.ts";
import { DownTargets } from "../../../base/log/down_targets.ts";
import { isReconnectRequest } from "../../../core/plugin/reconnect_loop.ts";

/** Minimum milliseconds between repeats of a warning that a source can trigger at will. */
const THROTTLE_PERIOD = 10_000;

/**
 * Returns a function that logs source events: connections, and rejected, held and unsaved updates.
 * Repeated events are throttled and counted, but the last change of connection state is always
 * logged.
 */
export function logSources(log: Log, changes: Throttle): (event: SourceEvent) => void {
  const logger = log.logger("source");
  const throttle = new Throttle({ period: THROTTLE_PERIOD });
  return (event) => {
    const { name: source } = event;
    switch (event.kind) {
      case "connected":
      case "disconnected":
      case "forgotten":
        return changes.run(
          `source ${source}`,
          (suppressed) => logPresence(logger, event, suppressed),
        );
      case "synced":
        return logger.debug("source synced", { source });
      case "pushed": {
        const { type, version, resources, removed } = event;
        const fields = { source, type, version, resources, removed };
        if (!event.held) return logger.debug("push accepted", fields);
        return throttle.run(`${source} ${type} held`, (suppressed) => {
          const what = "source update needs confirmation: it deletes too many resources";
          logger.warn(what, { ...fields, ...suppressedField(suppressed) });
        });
      }
      case "refused":
        return throttle.run(`${source} ${event.type}`, (suppressed) => {
          const fields = {
            source,
            type: event.type,
            reason: event.message,
            ...suppressedField(suppressed),
          };
          logger.warn("rejected a push from the source (NACK)", fields);
        });
      case "blocked":
        return throttle.run(`${source} blocked`, (suppressed) => {
          const fields = { source, reason: event.message, ...suppressedField(suppressed) };
          logger.warn("some objects of the source are blocked", fields);
        });
      case "recovered": {
        const { resources } = event;
        return logger.warn("source's stored set is lost; rebuilt it from the snapshot", {
          source,
          resources,
        });
      }
      case "saveFailed":
        return throttle.run(`${source} save`, (suppressed) => {
          const fields = { source, error: explain(event.error), ...suppressedField(suppressed) };
          logger.error("cannot save the source's resources; serving them anyway", fields);
        });
    }
  };
}

type Presence = Extract<SourceEvent, { kind: "connected" | "disconnected" | "forgotten" }>;

function logPresence(logger: Logger, event: Presence, suppressed: number): void {
  const { name: source } = event;
  const more = suppressedField(suppressed);
  if (event.kind === "connected") {
    const { address, instance, namedBy } = event;
    logger.info("source connected", { source, address, instance, namedBy, ...more });
  } else if (event.kind === "disconnected") {
    logger.warn("source disconnected; keeping its resources", { source, ...more });
  } else logger.info("source forgotten", { source, why: event.why, ...more });
}

/** Returns an observer that logs receiver streams. {@link logSources} warns of rejected pushes. */
export function logReceiver(log: Log): ReceiverObserver {
  const logger = log.logger("source");
  const throttle = new Throttle({ period: THROTTLE_PERIOD });
  return {
    opened: (stream) => {
      const { source } = stream;
      logger.debug("stream opened", fieldsOf(stream));
      const collections = deferredCollections(stream);
      if (collections.length === 0) return;
      throttle.run(`not asked ${source}`, (suppressed) => {
        const what = "source closed earlier streams on these collections; retrying later";
        logger.warn(what, { source, collections, ...suppressedField(suppressed) });
      });
    },
    push: (stream, { head, kind }, bytes) => {
      if (!logger.enabled("debug")) return;
      const { type, nonce, version, incremental } = head;
      logger.debug("push", { ...fieldsOf(stream), type, nonce, version, incremental, kind, bytes });
    },
    acked: (stream, { type, nonce }) => {
      if (logger.enabled("debug")) logger.debug("ACK", { ...fieldsOf(stream), type, nonce });
    },
    nacked: (stream, { type, nonce }, { code, message: reason }) => {
      if (!logger.enabled("debug")) return;
      logger.debug("NACK", { ...fieldsOf(stream), type, nonce, code, reason });
    },
    closed: (stream, reason) => {
      const fields = fieldsOf(stream);
      if (reason === undefined) logger.debug("stream closed", fields);
      else {
        throttle.run(`ended ${stream.source}`, (suppressed) => {
          logger.info("stream ended", { ...fields, reason, ...suppressedField(suppressed) });
        });
      }
    },
    denied: (address, reason) =>
      // Throttle by address, because the client can influence the reason.
      throttle.run(`denied ${address.replace(/:\d+$/, "")}`, (suppressed) => {
        logger.warn("access denied for source", {
          peer: address,
          reason,
          ...suppressedField(suppressed),
        });
      }),
  };
}

function deferredCollections(stream: ReceivedStreamInfo): string[] {
  return stream.collections().flatMap(({ collection, askedAgainAt }) =>
    askedAgainAt === undefined ? [] : [collection]
  );
}

function fieldsOf({ source, address: peer, instance }: ReceivedStreamInfo) {
  return { source, peer, ...(instance === source ? {} : { instance }) };
}

/** Returns an observer that logs pull connection changes, and repeated failures at debug level. */
export function logPulls(
  log: Log,
  down: DownTargets = new DownTargets(),
  offline?: Suggest,
): PullObserver {
  const logger = log.logger("pull");
  const throttle = new Throttle({ period: THROTTLE_PERIOD });
  return {
    up: (url, address, variant) => {
      down.up(url);
      logger.info("pulling", { url, address, variant });
    },
    down: (url, address, reason, retryInMs) => {
      const fields = { url, address, reason, retryInMs: Math.round(retryInMs) };
      if (isReconnectRequest(reason)) {
        return logger.info("reconnecting at the source's request", fields);
      }
      const known = down.failed(url, reason, retryInMs);
      if (known) logger.debug("still cannot connect to source", fields);
      else {
        logger.warn("cannot connect to source; keeping its resources and retrying", {
          ...fields,
          try: offline?.("check", "--source", url),
        });
      }
    },
    learned: (url, address, reason) =>
      throttle.run(url, (suppressed) => {
        const fields = { url, address, reason, ...suppressedField(suppressed) };
        logger.info("server does not support a request; reconnecting without it", fields);
      }),
  };
}

/** Returns a function that logs a source's token file problem, or its recovery if undefined. */
export function logTokenProblems(log: Log): (source: string, problem: string | undefined) => void {
  const logger = log.logger("source");
  return (source, problem) =>
    problem === undefined
      ? logger.info("source token is usable again", { source })
      : logger.warn("cannot use the source token", { source, problem });
}

/** Returns a function that logs the progress of warm-up and applies it to `withholding`. */
export function reportWarmup(
  log: Log,
  withholding: Withholding,
): (reason: string | undefined) => void {
  return (reason) => {
    log.logger("source").info(reason ?? "warm-up is over; serving");
    withholding.set("warmup", reason);
  };
}
