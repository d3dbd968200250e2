/** Runs generator-based work synchronously. */

/** Runs `work` to completion without pausing, and returns its result. */
export function runToCompletion<Result>(work: Generator<void, Result>): Result {
  while (true) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}
