/** Handles unary and server-streaming methods, which on the wire are streams with one request. */
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Message } from "../../../base/wire/compose.ts";
import type { EndStatus, PushStream } from "./push_stream.ts";
import type { Attachment, Sender } from "./sender.ts";

/** Handles the lifecycle of one stream of a method. */
export interface StreamHandler {
  readonly opened: (stream: PushStream) => void;
  /** Called when the peer has finished sending. */
  readonly halfClosed: (stream: PushStream) => void;
  /** Whether new streams are accepted while the server drains. Default: false. */
  readonly whileDraining?: boolean;
  /** Whether the server sends the requests, so that the peer may stay silent. Default: false. */
  readonly outbound?: boolean;
}

/** Options for a method with one request. */
export interface CallOptions {
  /** Whether new calls are accepted while the server drains. Default: false. */
  readonly whileDraining?: boolean;
  /** Maximum request size in bytes. Default: 4 MiB. */
  readonly maxRequestBytes?: number;
}

/** Default maximum request size in bytes, the same as gRPC's. */
const DEFAULT_MAX_REQUEST_SIZE = 4 * 1024 * 1024;

/**
 * Returns a handler that requires exactly one request within the size limit, and passes it to the
 * callback once the peer half-closes.
 */
export function oneRequest(
  path: string,
  onRequest: (stream: PushStream, request: Uint8Array) => void,
  maxRequestBytes: number = DEFAULT_MAX_REQUEST_SIZE,
): StreamHandler {
  // gRPC specifies UNIMPLEMENTED for a wrong number of requests.
  const wrongCount = (count: string): EndStatus => ({
    code: "UNIMPLEMENTED",
    message: `${path} takes exactly one request, but received ${count}`,
  });
  let request: Uint8Array | undefined;
  return {
    opened: (stream) =>
      stream.onRequest((bytes) => {
        if (bytes.length > maxRequestBytes) {
          return stream.end(tooLarge(bytes.length, maxRequestBytes));
        }
        if (request !== undefined) return stream.end(wrongCount("more than one"));
        request = bytes;
      }),
    halfClosed: (stream) => {
      if (stream.signal.aborted) return;
      if (request === undefined) return stream.end(wrongCount("none"));
      try {
        onRequest(stream, request);
      } catch (error) { // ends one call, not the process
        const why = errorMessage(error);
        stream.end({ code: "INTERNAL", message: `cannot handle the request: ${why}` });
      }
    },
  };
}

/** Returns the status for a request that exceeds the size limit. Sizes are in bytes. */
export function tooLarge(length: number, maxRequestBytes: number): EndStatus {
  return {
    code: "RESOURCE_EXHAUSTED",
    message: `request of ${length} bytes exceeds the limit of ${maxRequestBytes}`,
  };
}

/** Sends the only response of a call and ends the call. */
export function respond(stream: PushStream, response: Uint8Array): void {
  stream.write({ pieces: [response], length: response.length }).catch(() => {}); // client is gone
  stream.end();
}

/**
 * Sends the only response of a call through the sender and ends the call. `make` runs when the
 * response can be written, and may return a status to end the call with instead. If it returns
 * undefined, it runs again after the returned attachment is woken.
 */
export function respondViaSender(
  stream: PushStream,
  sender: Sender,
  make: () => Message | EndStatus | undefined,
): Attachment {
  const next = () => {
    const response = make();
    if (response === undefined || "pieces" in response) return response;
    stream.end(response);
    return undefined;
  };
  const attachment = sender.attach(stream, next, { onSent: () => stream.end() });
  attachment.wake();
  return attachment;
}
