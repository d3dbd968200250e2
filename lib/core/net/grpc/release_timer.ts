/** Delays the reset of a stream that the server has ended, because some peers never close it. */

/** Time for the peer to close its side, in milliseconds. */
const RELEASE_AFTER = 1000;

/**
 * Calls `release` after the delay, and returns a function that cancels it. The delay runs in two
 * halves so that the event loop turns in between. After a blocked event loop, a single timer would
 * fire before the stream's status is written, and the reset would discard the status.
 */
export function scheduleRelease(release: () => void): () => void {
  const half = RELEASE_AFTER / 2;
  let timer = setTimeout(() => timer = setTimeout(release, half), half);
  return () => clearTimeout(timer);
}
