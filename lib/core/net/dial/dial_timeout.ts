/** Applies one timeout to all stages of opening a stream. */
import type { Clock } from "../../../base/util/clock.ts";
import type { PushStream } from "../grpc/push_stream.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { TimeoutError } from "../connect_error.ts";
import { MTU_ADVICE } from "../path_advice.ts";
import type { DialStage } from "./dial.ts";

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
 * or a timeout error, which has advice if `dial` reports its stages. A stream that opens after that
 * is cancelled.
 */
export async function dialWithTimeout<Stream extends PushStream>(
  dial: (signal: AbortSignal, onStage: (stage: DialStage) => void) => Promise<Stream>,
  { deadline, clock, signal }: DialTimeoutOptions,
): Promise<Stream> {
  const timeout = new AbortController();
  const cancelTimer = new AbortController();
  let stage: DialStage | undefined;
  clock.sleep(deadline, cancelTimer.signal).then(() => {
    if (cancelTimer.signal.aborted) return;
    const advice = stage === "tls" ? `, although TLS succeeded; ${MTU_ADVICE}` : "";
    timeout.abort(new TimeoutError(`no connection within ${deadline / 1000} s${advice}`));
  });
  const either = AbortSignal.any([signal, timeout.signal]);
  try {
    const dialled = dial(either, (reached) => stage = reached);
    dialled.then((stream) => {
      if (either.aborted) stream.end({ code: "CANCELLED", message: "the stream opened too late" });
    }, () => {});
    return await untilAborted(dialled, either);
  } finally {
    cancelTimer.abort(); // otherwise the deadline would end a stream that opened in time
  }
}
