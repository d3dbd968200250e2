/** The budgets for the data that the connections of one site hold, at either end. */

import { WindowBudget } from "../http2/receive_window.ts";
import { QuietOutput } from "./quiet_output.ts";
import { ReaderCheck } from "./reader_check.ts";
import { Stalls } from "./stalls.ts";
import { MIB, ProcessTally } from "./tally.ts";

const PROCESS_WINDOWS = new WindowBudget(128 * MIB);
const PROCESS_STALLS = new ProcessTally();
const PROCESS_QUIET = new ProcessTally();
const PROCESS_UNCHECKED = new ProcessTally();

/** In milliseconds. It is shorter than a tick, so that each tick causes a review. */
const REVIEW_INTERVAL = 900;

export class SiteMemory {
  readonly windows = new WindowBudget(48 * MIB, PROCESS_WINDOWS);
  readonly stalls = new Stalls(PROCESS_STALLS);
  readonly quiet = new QuietOutput(PROCESS_QUIET, PROCESS_STALLS);
  readonly readers = new ReaderCheck(PROCESS_UNCHECKED, this.stalls);
  #reviewedAt = -Infinity;

  /** Every connection calls it. `now` is in milliseconds. */
  tick(now: number): void {
    if (now - this.#reviewedAt < REVIEW_INTERVAL) return;
    this.#reviewedAt = now;
    this.stalls.review(now);
    this.readers.review(now);
  }
}
