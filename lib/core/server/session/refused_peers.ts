/** Remembers the clients whose requests were refused. They have no stream that status could list. */
import type { Clock } from "../../../base/util/clock.ts";
import { truncate } from "../../../base/util/text.ts";
import type { SessionInfo, SessionObserver } from "./session_info.ts";

export interface RefusedPeer {
  /** The IP address. The port changes with each attempt. */
  readonly address: string;
  readonly node: string | undefined;
  readonly reason: string;
  /** The time of the last attempt, in milliseconds since the epoch. */
  readonly at: number;
}

/** Milliseconds for which a refusal counts. Envoy tries again within 30 s, and istiod within 60 s. */
const LIFETIME = 120_000;

/** Milliseconds after which a new stream has shown that its client no longer makes the request. */
const RECOVERY_TIME = 3000;

const MAX_PEERS = 20;
const MAX_NODE = 256;
const MAX_REASON = 1000;

export class RefusedPeers implements Pick<SessionObserver, "closed"> {
  readonly #clock: Clock;
  /** In the order of their last attempts. */
  readonly #byPeer = new Map<string, RefusedPeer>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A sink's link reports its own failures. */
  closed(session: SessionInfo): void {
    const { refusal, sink } = session;
    if (refusal === undefined || sink !== undefined) return;
    const peer = peerOf(session);
    const key = JSON.stringify(peer);
    this.#byPeer.delete(key);
    const reason = truncate(refusal, MAX_REASON);
    this.#byPeer.set(key, { ...peer, reason, at: this.#clock.now() });
    if (this.#byPeer.size > MAX_PEERS) this.#byPeer.delete(this.#byPeer.keys().next().value!);
  }

  list(live: () => readonly SessionInfo[]): RefusedPeer[] {
    const now = this.#clock.now();
    for (const [key, { at }] of this.#byPeer) if (now - at >= LIFETIME) this.#byPeer.delete(key);
    for (const session of this.#byPeer.size === 0 ? [] : live()) {
      const key = JSON.stringify(peerOf(session));
      const isLater = session.openedAt > (this.#byPeer.get(key)?.at ?? Infinity);
      if (isLater && now - session.openedAt >= RECOVERY_TIME) this.#byPeer.delete(key);
    }
    return [...this.#byPeer.values()];
  }
}

function peerOf({ address, peer }: SessionInfo): Pick<RefusedPeer, "address" | "node"> {
  const node = peer?.id ? truncate(peer.id, MAX_NODE) : undefined;
  return { address: address.replace(/:\d+$/, ""), node };
}
