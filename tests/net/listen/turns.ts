/**
 * A client scheduler whose clock and turns of the event loop the test controls.
 *
 * @module
 */
import { ClientScheduler } from "../../../lib/net/listen/client_scheduler.ts";
import { ConnectionShare } from "../../../lib/net/listen/connection_share.ts";

export class Turns {
  now = 0;
  /** The clients that were reported as slowed. */
  readonly slowed: string[] = [];
  readonly scheduler = new ClientScheduler({
    now: () => this.now,
    nextTurn: (callback) => this.#next = callback,
    slowed: (client) => void this.slowed.push(client),
  });
  #next: (() => void) | undefined;

  /** Runs one turn. Returns false if none was due. */
  run(): boolean {
    const next = this.#next;
    this.#next = undefined;
    next?.();
    return next !== undefined;
  }

  /** Runs turns until nothing waits, and returns their number. */
  drain(): number {
    let turns = 0;
    while (this.run()) turns++;
    return turns;
  }

  /** Puts a client as far into debt as possible, on a connection that then closes. */
  exhaust(client: string): void {
    const share = new ConnectionShare(this.scheduler, client);
    share.chargeMessage(1e9);
    share.close();
  }

  /** Whether a new connection of the client would have to wait. */
  isOverBudget(client: string): boolean {
    const share = new ConnectionShare(this.scheduler, client);
    let isAdmitted = false;
    share.whenAdmitted({ tls: false }, () => isAdmitted = true);
    share.close();
    return !isAdmitted;
  }
}
