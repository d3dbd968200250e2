/**
 * Reverifies the open connections of a TLS port, because certificates expire and CAs and allowed
 * names can be removed after the handshake.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { systemClock } from "../../base/clock.ts";
import { type ClientPolicy, reverifyClient } from "./server_handshake.ts";
import { RECHECK_BATCH_SIZE, RECHECK_INTERVAL } from "../auth/stream_authorizer.ts";
import { unmapAddress } from "../../base/host_port.ts";

/** The criteria for verifying a client. */
export interface ClientCriteria {
  /** The trusted CAs as PEM. Undefined if client certificates are not requested. */
  readonly ca: string | undefined;
  /** Compared by identity, so it must stay the same object while its content is unchanged. */
  readonly policy: ClientPolicy;
}

interface Client extends ClientCriteria {
  readonly secured: TLSSocket;
  /** When the client was last verified, in milliseconds since the epoch. */
  readonly at: number;
}

/** Tracks admitted connections until they close. */
export class AdmittedClients {
  readonly #clients = new Map<Socket, Client>();
  readonly #onEvicted: (address: string, reason: string) => void;

  /** The callback is called for each connection that fails reverification. It must not throw. */
  constructor(onEvicted: (address: string, reason: string) => void) {
    this.#onEvicted = onEvicted;
  }

  /** Tracks a connection that was verified against these criteria. */
  add(raw: Socket, secured: TLSSocket, criteria: ClientCriteria): void {
    if (raw.destroyed) return;
    this.#clients.set(raw, { ...criteria, secured, at: criteria.policy.now() });
    raw.once("close", () => this.#clients.delete(raw));
  }

  /**
   * Reverifies the clients whose criteria changed or whose last check is 5 minutes old. A client
   * that fails loses its whole connection, because it can present a renewed certificate only on a
   * new one.
   */
  async reverify({ ca, policy }: ClientCriteria, signal: AbortSignal): Promise<void> {
    if (ca === undefined) return;
    const now = policy.now();
    let checked = 0;
    for (const [raw, client] of this.#clients) {
      const { secured, at } = client;
      const fresh = Math.abs(now - at) < RECHECK_INTERVAL; // the clock may have been set back
      if (secured.destroyed || (fresh && client.ca === ca && client.policy === policy)) continue;
      const reason = await reverifyClient(secured, ca, policy);
      if (reason === undefined) this.#clients.set(raw, { secured, ca, policy, at: now });
      else {
        this.#onEvicted(unmapAddress(raw.remoteAddress ?? ""), reason);
        secured.destroy();
        raw.destroy();
      }
      if (++checked % RECHECK_BATCH_SIZE === 0) await systemClock.sleep(0, signal);
      if (signal.aborted) return;
    }
  }
}
