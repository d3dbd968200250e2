/**
 * Records in the event log which events each push carries and how the peer responded.
 *
 * @module
 */
import { type Answer, type EventLog, EVENTS_KEPT } from "../../admin/events.ts";
import { kindByCollection, kindByTypeUrl } from "../../model/kind.ts";
import type { SessionObserver } from "../../server/session/session.ts";

/** The pushes of one type to one peer. */
interface Told {
  /** The newest event at the time of the last push. */
  seq: number;
  /** The events carried by unanswered pushes. */
  waiting: readonly number[];
}

/** Returns an observer that counts the responses to pushes that carry changes. */
export function recordAnswers(events: EventLog): SessionObserver {
  const sessions = new Map<number, Map<string, Told>>();
  const settle = (told: Told, answer: Answer) => {
    if (told.waiting.length > 0) events.answered(told.waiting, answer);
    told.waiting = [];
  };
  return {
    opened: () => {},
    sent: ({ key, goal }, { type }, { change }) => {
      const types = sessions.get(key) ?? new Map<string, Told>();
      sessions.set(key, types);
      const told = types.get(type);
      const seq = events.seqOf(goal?.id); // A later wave may be behind the newest event.
      const carried = change && told !== undefined
        ? events.since(told.seq, kindOf(type)).filter((one) => one <= seq)
        : [];
      events.sent(carried);
      // If a push supersedes an unanswered one, its response counts for both.
      const waiting = [...told?.waiting ?? [], ...carried].slice(-EVENTS_KEPT);
      types.set(type, { seq, waiting });
    },
    event: ({ key }, event) => {
      if (event.kind !== "ack" && event.kind !== "nack") return;
      const told = sessions.get(key)?.get(event.type);
      if (told !== undefined) settle(told, event.kind);
    },
    cut: () => {},
    paced: () => {},
    overdue: () => {},
    closed: ({ key }) => {
      for (const told of sessions.get(key)?.values() ?? []) settle(told, "lost");
      sessions.delete(key);
    },
  };
}

/**
 * Returns the kind of a collection or type URL, or undefined for a type built from several kinds.
 */
function kindOf(type: string): string | undefined {
  return (kindByCollection(type) ?? kindByTypeUrl(type))?.kind;
}
