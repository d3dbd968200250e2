/** Handles streams on which each request gets one response, in order. */
import { type StreamHandler, tooLarge } from "./one_request.ts";
import type { EndStatus, PushStream } from "./push_stream.ts";
import type { Attachment, Sender } from "./sender.ts";

export interface RequestResponseOptions {
  /** Schedules the responses along with all other writes of the process, within its budget. */
  readonly sender: Sender;
  /**
   * Returns the response, or a status that ends the stream. Called when the response can be
   * written.
   */
  readonly answer: (request: Uint8Array, stream: PushStream) => Uint8Array | EndStatus;
  /** Maximum request size in bytes. */
  readonly maxRequestBytes: number;
  /** Maximum number of unanswered requests. Default: 100. */
  readonly most?: number;
}

/** Returns a stream handler. After a half-close, it answers queued requests and ends the stream. */
export function requestResponseHandler(options: RequestResponseOptions): StreamHandler {
  const { sender, answer, maxRequestBytes, most = 100 } = options;
  const waiting: Uint8Array[] = [];
  let finishing = false;
  const next = (stream: PushStream) => {
    const request = waiting.shift();
    if (request === undefined) return undefined;
    const answered = answer(request, stream);
    if (!(answered instanceof Uint8Array)) return void stream.end(answered);
    return { pieces: [answered], length: answered.length };
  };
  const finish = (stream: PushStream) => {
    if (finishing && waiting.length === 0) stream.end();
  };
  return {
    opened: (stream) => {
      const attachment: Attachment = sender.attach(stream, () => next(stream), {
        onSent: () => finish(stream),
      });
      stream.onRequest((request) => {
        if (request.length > maxRequestBytes) {
          return stream.end(tooLarge(request.length, maxRequestBytes));
        }
        if (waiting.length >= most) return stream.end(tooManyPending(most));
        waiting.push(request);
        attachment.wake();
      });
      stream.signal.addEventListener("abort", () => {
        waiting.length = 0;
        attachment[Symbol.dispose]();
      }, { once: true });
    },
    halfClosed: (stream) => {
      finishing = true;
      finish(stream);
    },
  };
}

function tooManyPending(most: number): EndStatus {
  return {
    code: "RESOURCE_EXHAUSTED",
    message: `more than ${most} pending requests on one stream; read the earlier responses first`,
  };
}
