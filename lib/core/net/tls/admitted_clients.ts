/**
 * Reverifies the open connections of a TLS port, because certificates expire and CAs and allowed
 * names can be removed after the handshake.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { systemClock } from "../../../base/util/clock.ts";
import { type ClientCriteria, reverifyClient } from "./server_handshake.ts";
import { RECHECK_BATCH_SIZE, RECHECK_INTERVAL } from "../auth/stream_authorizer.ts";
import { unmapAddress } from "../../../base/util/host_port.ts";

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
  async reverify(criteria: ClientCriteria, signal: AbortSignal): Promise<void> {
    const { ca, policy } = criteria;
    if (ca === undefined) return;
    const now = policy.now();
    const due = [...this.#clients].filter(([, client]) => {
      const fresh = Math.abs(now - client.at) < RECHECK_INTERVAL; // the clock may have been set back
      return !fresh || client.ca !== ca || client.policy !== policy;
    });
    for (let start = 0; start < due.length && !signal.aborted; start += RECHECK_BATCH_SIZE) {
      const batch = due.slice(start, start + RECHECK_BATCH_SIZE);
      await Promise.all(
        batch.map(([raw, { secured }]) => this.#check(raw, { ...criteria, secured, at: now })),
      );
      if (batch.length === RECHECK_BATCH_SIZE) await systemClock.sleep(0, signal);
    }
  }

  async #check(raw: Socket, client: Client): Promise<void> {
    const { secured } = client;
    if (secured.destroyed) return;
    const reason = await reverifyClient(secured, client);
    if (secured.destroyed || raw.destroyed) return; // closed during the check
    if (reason === undefined) {
      this.#clients.set(raw, client);
      return;
    }
    this.#onEvicted(unmapAddress(raw.remoteAddress ?? ""), reason);
    secured.destroy();
    raw.destroy();
  }
}
