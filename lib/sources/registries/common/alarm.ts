/** A timer that can be moved. */
import type { Clock } from "../../../base/util/clock.ts";

export class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #time = Infinity;
  #abort: AbortController | undefined;

  /** `ring` must not throw. */
  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Replaces the time at which the alarm rings. Infinity turns it off. */
  set(time: number): void {
    if (time === this.#time) return;
    this.#abort?.abort();
    this.#time = time;
    if (time === Infinity) return;
    const { signal } = this.#abort = new AbortController();
    this.#clock.sleep(Math.max(0, Math.ceil(time - this.#clock.now())), signal).then(() => {
      if (signal.aborted) return;
      this.#time = Infinity;
      this.#ring();
    });
  }
}
