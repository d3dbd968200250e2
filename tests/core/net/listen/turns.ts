/**
 * A client scheduler whose clock and turns of the event loop the test controls.
 *
 * @module
 */
import { ClientScheduler } from "../../../../lib/core/net/listen/client_scheduler.ts";
import { ConnectionShare } from "../../../../lib/core/net/listen/connection_share.ts";

export class Turns {
  now = 0;
  /** The clients that were reported as slowed. */
  readonly slowed: string[] = [];
  readonly scheduler = new ClientScheduler({
    now: () => this.now,
    nextTurn: (callback) => this.#next = callback,
    after: (ms, callback) => this.#timer = { at: this.now + ms, callback },
    slowed: (client) => void this.slowed.push(client),
  });
  #next: (() => void) | undefined;
  #timer: { readonly at: number; readonly callback: () => void } | undefined;

  /** By default another client is connected, because the only client has no limit. */
  constructor({ contended = true } = {}) {
    if (contended) new ConnectionShare(this.scheduler, "bystander");
  }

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

  /** Moves the clock forward, and runs all turns after each millisecond. */
  advance(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.drain()) {
      this.now++;
      const timer = this.#timer;
      if (timer === undefined || timer.at > this.now) continue;
      this.#timer = undefined;
      timer.callback();
    }
  }

  /** Uses up a client's burst but not its reserve, on a connection that then closes. */
  exhaust(client: string): void {
    const share = new ConnectionShare(this.scheduler, client);
    share.chargeMessage(4e7);
    share.close();
  }

  /** Whether a new connection of the client would have to wait for a turn. */
  mustWait(client: string): boolean {
    const share = new ConnectionShare(this.scheduler, client);
    let isAdmitted = false;
    share.whenAdmitted({ tls: false }, () => isAdmitted = true);
    share.close();
    return !isAdmitted;
  }
}
