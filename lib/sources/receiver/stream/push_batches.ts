/**
 * Publishing waits while any push is being saved, so an unbroken series of saves from many sources
 * would hold it up for good. This file admits the pushes to the store in batches, between which a
 * publication can happen. The time limit for saving a push starts only once the push is admitted.
 */

/** The pushes that are admitted before all of them must have finished. */
export const BATCH_SIZE = 64;

/** Each stream has at most one push here, which bounds the queue. */
export class PushBatches {
  readonly #waiting: (() => void)[] = [];
  #admitted = 0;
  #running = 0;

  /** Runs `save` in the current batch or, if that is full, in order of arrival in a later one. */
  async run<T>(save: () => Promise<T>): Promise<T> {
    if (this.#admitted < BATCH_SIZE) {
      this.#admitted++;
      this.#running++;
    } else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await save();
    } finally {
      if (--this.#running === 0) this.#startBatch();
    }
  }

  #startBatch(): void {
    const batch = this.#waiting.splice(0, BATCH_SIZE);
    this.#admitted = this.#running = batch.length;
    for (const start of batch) start();
  }
}
