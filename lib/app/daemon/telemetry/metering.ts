/** Observers that turn events into metrics, so that other components do not depend on metrics. */
import type { PullObserver } from "../../../sources/plugin/source.ts";
import type { LinkObserver } from "../../../core/plugin/plugin.ts";
import type { Metrics } from "../../admin/metrics.ts";
import type { SourceEvent } from "../../../sources/ingest/source_events.ts";
import type { PublisherEvent } from "../../../core/publish/publisher.ts";
import { REFUSAL_LIMITS } from "../../../core/net/listen/connection_acceptor.ts";
import type { ListenerHooks } from "../../../core/net/listen/listener.ts";
import type { SessionObserver } from "../../../core/server/session/session.ts";
import type { ReceiverObserver } from "../../../sources/receiver/stream/receiver_observer.ts";

/** Counts session events. */
export function meterSessions(metrics: Metrics): SessionObserver {
  return {
    opened: ({ protocol }) => metrics.opened(protocol),
    sent: ({ protocol }, { type }, { bytes }) => metrics.pushed(protocol, type, bytes),
    event: ({ protocol, peer }, event, latency) => {
      if (event.kind === "ack") metrics.acked(protocol, event.type, latency);
      else if (event.kind === "nack") metrics.nacked(protocol, event.type, peer?.id ?? "");
    },
    stalled: () => metrics.streamStalled(),
    throttled: () => metrics.throttled(),
    transitionOverdue: () => metrics.transitionOverdue(),
    closed: () => {},
  };
}

/** Counts failed connections to sinks. */
export function meterLinks(metrics: Metrics): LinkObserver {
  return { up: () => {}, down: (sink) => metrics.dialFailed(sink) };
}

/** Counts rejected connections, protocol violations and exceeded limits. */
export function meterListeners(metrics: Metrics): ListenerHooks {
  return {
    refused: (reason) => {
      metrics.refused(reason);
      const limit = REFUSAL_LIMITS[reason];
      if (limit !== undefined) metrics.limitReached(limit);
    },
    violation: ({ reason, limit }) => {
      metrics.protocolViolation(reason);
      if (limit !== undefined) metrics.limitReached(limit);
    },
    limited: (limit) => metrics.limitReached(limit),
  };
}

/** Counts published, held and saved snapshots, and failed saves. */
export function meterPublisher(metrics: Metrics): (event: PublisherEvent) => void {
  return (event) => {
    if (event.kind === "published") {
      metrics.published((event.publication.causes ?? []).map(({ kind }) => kind));
    } else if (event.kind === "held") metrics.held();
    else if (event.kind === "saved") metrics.saved(event.ms);
    else if (event.kind === "saveFailed") metrics.saveFailed();
  };
}

/** Counts pushes, rejections and failed saves of both received and pulled sources. */
export function meterSources(metrics: Metrics): (event: SourceEvent) => void {
  return ({ kind, name }) => {
    if (kind === "pushed" || kind === "refused") metrics.sourcePushed(name);
    if (kind === "refused") metrics.sourceRejected(name);
    else if (kind === "saveFailed") metrics.sourceSaveFailed(name);
  };
}

/** Counts received bytes and denied streams. {@link meterSources} counts the rest. */
export function meterReceiver(metrics: Metrics): ReceiverObserver {
  return {
    opened: () => {},
    push: ({ source }, _push, bytes) => metrics.sourceReceived(source, bytes),
    acked: () => {},
    nacked: () => {},
    closed: () => {},
    denied: () => metrics.sourceDenied(),
  };
}

/** Counts failed pull connections. {@link meterSources} counts the rest. */
export function meterPulls(metrics: Metrics): PullObserver {
  return { up: () => {}, down: (url) => metrics.pullFailed(url) };
}
