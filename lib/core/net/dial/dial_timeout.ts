/** Applies one timeout to all stages of opening a stream. */
import type { Clock } from "../../../base/util/clock.ts";
import type { PushStream } from "../grpc/push_stream.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { TimeoutError } from "../connect_error.ts";

/** Time allowed to open a stream, in milliseconds. */
export const DIAL_DEADLINE = 10_000;

export interface DialTimeoutOptions {
  /** Timeout in milliseconds. */
  readonly deadline: number;
  readonly clock: Clock;
  /** Cancels the attempt, or the stream once it is open. */
  readonly signal: AbortSignal;
}

/**
 * Opens a stream with `dial`. The signal passed to `dial` aborts at the deadline if the stream is
 * not open yet, and whenever `signal` aborts. Rejects with the error of `dial`, the signal's reason
 * or a timeout error. A stream that opens after that is cancelled.
 */
export async function dialWithTimeout<Stream extends PushStream>(
  dial: (signal: AbortSignal) => Promise<Stream>,
  { deadline, clock, signal }: DialTimeoutOptions,
): Promise<Stream> {
  const timeout = new AbortController();
  const cancelTimer = new AbortController();
  clock.sleep(deadline, cancelTimer.signal).then(() => {
    if (cancelTimer.signal.aborted) return;
    timeout.abort(new TimeoutError(`no connection within ${deadline / 1000} s`));
  });
  const either = AbortSignal.any([signal, timeout.signal]);
  try {
    const dialled = dial(either);
    dialled.then((stream) => {
      if (either.aborted) stream.end({ code: "CANCELLED", message: "the stream opened too late" });
    }, () => {});
    return await untilAborted(dialled, either);
  } finally {
    cancelTimer.abort(); // otherwise the deadline would end a stream that opened in time
  }
}
