/**
 * Starts tasks one by one, as the machine has room for them.
 *
 * @module
 */
import { forEachConcurrently } from "../../lib/base/util/semaphore.ts";

/**
 * Like `forEachConcurrently`, but each task starts only once `mayStart` is true. That is asked again
 * at once, so a refusal must take time. It is first asked after the previous task has started.
 */
export async function forEachAdmitted<T>(
  items: Iterable<T>,
  limit: number,
  mayStart: (item: T) => Promise<boolean>,
  task: (item: T) => Promise<void>,
): Promise<void> {
  let previous = Promise.resolve();
  await forEachConcurrently(items, limit, async (item) => {
    const turn = previous;
    const started = Promise.withResolvers<void>();
    previous = started.promise;
    await turn;
    try {
      while (true) {
        if (await mayStart(item)) break;
      }
    } finally {
      started.resolve();
    }
    await task(item);
  });
}
