/**
 * Tracks the last content that each xDS client was sent, ACKed and NACKed, per type. The client
 * status service needs this, and sessions do not keep it.
 */
import type { Event, Push } from "../../protocol/stream.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { SessionInfo, SessionObserver } from "../session/session_info.ts";

/** Content sent to a client. `at` is in milliseconds since the epoch. */
export interface SentContent {
  readonly version: string;
  readonly collection: Collection;
  readonly at: number;
}

/** Content that a client NACKed. */
export interface NackedContent {
  readonly version: string;
  /** The client's error message. */
  readonly message: string;
  /** Names of the changed resources, at most 20. */
  readonly names: readonly string[];
  readonly at: number;
}

/** The delivery state of one type for one client. */
export interface WatchedType {
  /** The last ACKed content. Read only names and versions, because the bytes may be missing. */
  readonly accepted?: SentContent | undefined;
  /** Content that awaits an ACK or NACK. */
  readonly pending?: SentContent | undefined;
  /** The last NACKed content. */
  readonly refused?: NackedContent | undefined;
  /** The client's last response. */
  readonly answered?: "ack" | "nack" | undefined;
}

type State = { -readonly [Key in keyof WatchedType]: WatchedType[Key] };

/** Tracks xDS sessions. It must be registered as a session observer. */
export class ClientWatch implements SessionObserver {
  readonly #clock: Pick<Clock, "now">;
  readonly #sessions = new Map<number, Map<string, State>>();

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  /** Returns the live state of a type on a session, or undefined if nothing was sent. */
  of(key: number, type: string): WatchedType | undefined {
    return this.#sessions.get(key)?.get(type);
  }

  opened({ key, protocol }: SessionInfo): void {
    if (isXds(protocol)) this.#sessions.set(key, new Map());
  }

  sent({ key }: SessionInfo, { type, version, content }: Push): void {
    const collection = content.kind === "full" ? content.collection : content.diff.to;
    const state = this.#stateOf(key, type);
    if (state !== undefined) state.pending = { version, collection, at: this.#clock.now() };
  }

  event({ key }: SessionInfo, event: Event): void {
    if (event.kind !== "ack" && event.kind !== "nack") return;
    const state = this.#stateOf(key, event.type);
    if (state === undefined) return;
    const { version } = event;
    const at = this.#clock.now();
    state.pending = undefined;
    state.answered = event.kind;
    if (event.kind === "ack") state.accepted = { version, collection: event.collection, at };
    else state.refused = { version, message: event.message, names: event.names, at };
  }

  stalled(): void {}

  throttled(): void {}

  transitionOverdue(): void {}

  closed({ key }: SessionInfo): void {
    this.#sessions.delete(key);
  }

  #stateOf(key: number, type: string): State | undefined {
    const types = this.#sessions.get(key);
    let state = types?.get(type);
    if (state === undefined && types !== undefined) {
      state = { accepted: undefined, pending: undefined, refused: undefined, answered: undefined };
      types.set(type, state);
    }
    return state;
  }
}

/** Whether the protocol is a variant of xDS. */
export function isXds(protocol: SessionInfo["protocol"]): boolean {
  return protocol === "ads" || protocol === "ads-delta";
}
