/**
 * Source code for workers that must never respond.
 *
 * @module
 */

/**
 * Blocks the thread for ever without using CPU. A busy loop would run until the last test has
 * ended, because `Worker.terminate()` does not interrupt it.
 */
export const HANG = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);";
