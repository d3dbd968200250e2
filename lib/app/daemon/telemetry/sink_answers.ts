/** Counts the answers of a sink without a stream, in the metrics and in the event log. */
import { DEFAULT_EVENT_LIMIT, type EventLog, type PushOutcome } from "../../admin/events.ts";
import type { Metrics } from "../../admin/metrics.ts";
import type { SinkSettings } from "../../../base/model/settings.ts";
import type { AnswerObserver } from "../../../core/plugin/sink.ts";

/** The `type` label. One answer covers all kinds. */
const ALL_TYPES = "all";

export function observeSink(
  { kind = "", name }: SinkSettings,
  metrics: Metrics,
  events: EventLog,
): AnswerObserver {
  /** The newest event at the last delivery. */
  let last: number | undefined;
  /** The events that unanswered deliveries carry. */
  let waiting: readonly number[] = [];
  const settle = (upTo: number, outcome: PushOutcome) => {
    events.answered(waiting.filter((seq) => seq <= upTo), outcome);
    waiting = waiting.filter((seq) => seq > upTo);
  };
  return {
    delivered({ id }) {
      const seq = events.seqOf(id);
      const carried = last === undefined ? [] : events.since(last).filter((one) => one <= seq);
      events.sent(carried);
      waiting = [...waiting, ...carried].slice(-DEFAULT_EVENT_LIMIT);
      last = seq;
    },
    answered({ id }, answer) {
      settle(events.seqOf(id), answer);
      if (answer === "ack") metrics.acked(kind, ALL_TYPES, undefined);
      else metrics.nacked(kind, ALL_TYPES, name);
    },
    [Symbol.dispose]: () => settle(Infinity, "lost"),
  };
}
