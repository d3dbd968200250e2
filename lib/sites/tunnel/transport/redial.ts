/** Chooses the time, the address and the timeout of an edge's next dial. Has no I/O or clock. */

import { type Backoff, backoffDelay } from "../../../base/util/backoff.ts";
import type { Need } from "./edge_links.ts";

/** Milliseconds. */
export const MAX_SPARE_DELAY = 15_000;
/** Times are in milliseconds. The first limit is low, because traffic fails until the next attempt. */
const DELAYS: Readonly<Record<Exclude<Need, "none">, Backoff>> = {
  urgent: { initial: 200, max: 4000 },
  spare: { initial: 200, max: MAX_SPARE_DELAY },
};
/** The wait for an answer before another dial starts. The first is short, to get past a dead replica. */
const TIMEOUTS: Backoff = { initial: 3000, max: 10_000 };
/** The part of a backoff step that a refusal counts for, as the next dial may reach another replica. */
const REFUSAL_STEP = 1 / 2;

type DialResult = "opened" | "refused" | "timedOut" | "failed";

function isAnswer(result: DialResult): boolean {
  return result === "opened" || result === "refused";
}

export class Redial {
  #steps = 0;
  #timeouts = 0;
  #lastHost: string | undefined;
  #lastResult: DialResult = "opened";
  #hasReturned = false;

  /** Whether a receiver answered the last dial, but not the one before it. */
  get hasReturned(): boolean {
    return this.#hasReturned;
  }

  /** Takes the hosts in turn. The timeout grows only after all of them have had their turn. */
  next(hosts: readonly string[]): { readonly host: string | undefined; readonly timeout: number } {
    const count = Math.max(1, hosts.length);
    const last = hosts.findIndex((host) => host === this.#lastHost);
    this.#lastHost = hosts[(last + 1) % count];
    const round = 1 + Math.floor(this.#timeouts / count);
    return { host: this.#lastHost, timeout: backoffDelay(round, 0, TIMEOUTS) };
  }

  record(result: DialResult): void {
    this.#steps += result === "refused" ? REFUSAL_STEP : 1;
    this.#hasReturned = isAnswer(result) && !isAnswer(this.#lastResult);
    this.#lastResult = result;
    if (result === "timedOut") this.#timeouts++;
    else if (result !== "failed") this.#timeouts = 0;
  }

  /** A timeout has been a wait already. */
  delay(need: Exclude<Need, "none">, random: number): number {
    const steps = this.#lastResult === "timedOut" ? 1 : Math.max(1, this.#steps);
    return backoffDelay(steps, random, DELAYS[need]);
  }

  reset(): void {
    this.#steps = 0;
    this.#timeouts = 0;
  }
}
