/**
 * The open connections of a TLS port. A handshake is no pass for ever: certificates expire, and
 * authorities and names are withdrawn.
 *
 * @module
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { systemClock } from "../../base/clock.ts";
import { type ClientPolicy, judgeAgain } from "./server_handshake.ts";
import { RECHECK_EVERY, RECHECKS_AT_ONCE } from "../auth/stream_authorizer.ts";

/** What a connection is judged by. */
export interface Terms {
  /** PEM; undefined: no certificates are asked for. */
  readonly ca: string | undefined;
  /** The same object as long as it says the same. */
  readonly policy: ClientPolicy;
}

interface Client extends Terms {
  readonly secured: TLSSocket;
  /** When it was last judged. Milliseconds since the epoch. */
  readonly at: number;
}

/** Knows connections until they close. */
export class AdmittedClients {
  readonly #clients = new Map<Socket, Client>();
  readonly #onPutOut: (address: string, why: string) => void;

  /** `onPutOut` is told of each connection that is closed here, and must not throw. */
  constructor(onPutOut: (address: string, why: string) => void) {
    this.#onPutOut = onPutOut;
  }

  /** A connection came in on these terms. */
  add(raw: Socket, secured: TLSSocket, terms: Terms): void {
    if (raw.destroyed) return;
    this.#clients.set(raw, { ...terms, secured, at: terms.policy.now() });
    raw.once("close", () => this.#clients.delete(raw));
  }

  /**
   * Judges those again that were judged on other terms, or 5 minutes ago. Who fails loses the
   * connection and not only its streams: a client shows a renewed certificate on a new one only.
   */
  async review({ ca, policy }: Terms, signal: AbortSignal): Promise<void> {
    if (ca === undefined) return;
    const now = policy.now();
    let judged = 0;
    for (const [raw, client] of this.#clients) {
      const { secured, at } = client;
      const fresh = Math.abs(now - at) < RECHECK_EVERY; // the clock may have been set back
      if (secured.destroyed || (fresh && client.ca === ca && client.policy === policy)) continue;
      const why = await judgeAgain(secured, ca, policy);
      if (why === undefined) this.#clients.set(raw, { secured, ca, policy, at: now });
      else {
        this.#onPutOut(raw.remoteAddress ?? "", why);
        secured.destroy();
        raw.destroy();
      }
      if (++judged % RECHECKS_AT_ONCE === 0) await systemClock.sleep(0, signal);
      if (signal.aborted) return;
    }
  }
}
