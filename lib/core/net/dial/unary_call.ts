/** Unary calls on a client from `unframedClient`. */
import { Buffer } from "node:buffer";
import type * as grpc from "@grpc/grpc-js";
import { grpcPrefix } from "../grpc/pieces.ts";
import { failureOf } from "./dial_failure.ts";

/** A unary call ended with an error status. */
export class CallError extends Error {
  override readonly name = "CallError";

  /** `code` is one of `STATUS_CODES`. */
  constructor(message: string, readonly code: number) {
    super(message);
  }
}

/** Resolves to the response. Rejects with a {@link CallError} or with the signal's reason. */
export function unaryCall(
  client: grpc.Client,
  path: string,
  request: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const call = client.makeUnaryRequest(path, frame, (bytes) => bytes, request, (error, bytes) => {
      signal.removeEventListener("abort", abort);
      if (error === null) resolve(bytes!);
      else reject(new CallError(failureOf(error) ?? error.message, error.code));
    });
    const abort = () => {
      reject(signal.reason);
      call.cancel();
    };
    signal.addEventListener("abort", abort, { once: true });
  });
}

function frame(message: Uint8Array): Buffer {
  return Buffer.concat([grpcPrefix({ pieces: [message], length: message.length }), message]);
}
