/** Records in the event log which events each push carries and how the peer responded. */
import { DEFAULT_EVENT_LIMIT, type EventLog, type PushOutcome } from "../../admin/events.ts";
import { kindByType } from "../../../base/model/kind.ts";
import type { SessionObserver } from "../../../core/server/session/session.ts";

/** The pushes of one type to one peer. */
interface SentState {
  /** Undefined if the type is built from several kinds. */
  readonly kind: string | undefined;
  /** The newest event at the time of the last push. */
  seq: number;
  /** The events carried by unanswered pushes. */
  waiting: readonly number[];
}

const NONE: readonly number[] = [];

/** Returns an observer that counts the responses to pushes that carry changes. */
export function recordAnswers(
  events: EventLog,
): Pick<SessionObserver, "sent" | "event" | "closed"> {
  const sessions = new Map<number, Map<string, SentState>>();
  const settle = (state: SentState, answer: PushOutcome) => {
    if (state.waiting.length > 0) events.answered(state.waiting, answer);
    state.waiting = NONE;
  };
  return {
    sent: ({ key, desired }, { type }, { change }) => {
      const seq = events.seqOf(desired?.id); // A later wave may be behind the newest event.
      const state = sessions.get(key)?.get(type);
      if (state === undefined) {
        const types = sessions.get(key) ?? new Map<string, SentState>();
        sessions.set(key, types.set(type, { kind: kindByType(type)?.kind, seq, waiting: NONE }));
        return;
      }
      const later = change ? events.since(state.seq, state.kind) : NONE;
      // Peers share the array where they can, because it lives until the response.
      const carried = seq === events.newest ? later : later.filter((one) => one <= seq);
      events.sent(carried);
      state.seq = seq;
      // If a push supersedes an unanswered one, its response counts for both.
      state.waiting = state.waiting.length === 0
        ? carried
        : [...state.waiting, ...carried].slice(-DEFAULT_EVENT_LIMIT);
    },
    event: ({ key }, event) => {
      if (event.kind !== "ack" && event.kind !== "nack") return;
      const state = sessions.get(key)?.get(event.type);
      if (state !== undefined) settle(state, event.kind);
    },
    closed: ({ key }) => {
      for (const state of sessions.get(key)?.values() ?? []) settle(state, "lost");
      sessions.delete(key);
    },
  };
}
