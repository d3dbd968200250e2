/**
 * Tracks the last content that each xDS client was sent, ACKed and NACKed, per type. The client
 * status service needs this, and sessions do not keep it.
 */
import type { Event, Push } from "../../protocol/stream.ts";
import type { Clock } from "../../base/clock.ts";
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
  readonly accepted?: SentContent;
  /** Content that awaits an ACK or NACK. */
  readonly pending?: SentContent;
  /** The last NACKed content. */
  readonly refused?: NackedContent;
  /** The client's last response. */
  readonly answered?: "ack" | "nack";
}

/** Tracks xDS sessions. It must be registered as a session observer. */
export class ClientWatch implements SessionObserver {
  readonly #clock: Pick<Clock, "now">;
  readonly #sessions = new Map<number, Map<string, WatchedType>>();

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  /** Returns the state of a type on a session, or undefined if nothing was sent. */
  of(key: number, type: string): WatchedType | undefined {
    return this.#sessions.get(key)?.get(type);
  }

  opened({ key, protocol }: SessionInfo): void {
    if (isXds(protocol)) this.#sessions.set(key, new Map());
  }

  sent({ key }: SessionInfo, { type, version, content }: Push): void {
    const collection = content.kind === "full" ? content.collection : content.diff.to;
    const pending = { version, collection, at: this.#clock.now() };
    this.#update(key, type, (before) => ({ ...before, pending }));
  }

  event({ key }: SessionInfo, event: Event): void {
    const at = this.#clock.now();
    if (event.kind === "ack") {
      const { version, collection } = event;
      this.#update(key, event.type, ({ refused }) => ({
        answered: "ack",
        accepted: { version, collection, at },
        ...(refused === undefined ? {} : { refused }),
      }));
    } else if (event.kind === "nack") {
      const { version, message, names } = event;
      this.#update(key, event.type, ({ accepted }) => ({
        answered: "nack",
        ...(accepted === undefined ? {} : { accepted }),
        refused: { version, message, names, at },
      }));
    }
  }

  stalled(): void {}

  throttled(): void {}

  transitionOverdue(): void {}

  closed({ key }: SessionInfo): void {
    this.#sessions.delete(key);
  }

  #update(key: number, type: string, change: (before: WatchedType) => WatchedType): void {
    const types = this.#sessions.get(key);
    types?.set(type, change(types.get(type) ?? {}));
  }
}

/** Whether the protocol is a variant of xDS. */
export function isXds(protocol: SessionInfo["protocol"]): boolean {
  return protocol === "ads" || protocol === "ads-delta";
}
