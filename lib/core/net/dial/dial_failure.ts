/** Builds the error messages for failed outbound calls. */
import * as grpc from "@grpc/grpc-js";
import type { Violation } from "../http2/frame_rules.ts";
import type { DrainNotice } from "../http2/frame_scanner.ts";
import { sanitizeStatusMessage } from "../grpc/grpc_bytes.ts";
import { STATUS_CODES, type StatusName } from "../grpc/push_stream.ts";
import { ConnectError } from "../connect_error.ts";

/** Describes a call's final status. Returns undefined for OK. */
export function failureOf({ code, details }: grpc.StatusObject): string | undefined {
  if (code === grpc.status.OK) return undefined;
  // grpc-js wraps the system error in its own message.
  const system = /Last error: (?:Error: )?(.*?)(?: \([\d-]+T[\d:.]+Z\))?\.? Resolution note:/;
  const cause = system.exec(details)?.[1];
  if (cause !== undefined) return cause;
  const unresolved = /^Name resolution failed for target (?:dns:)?(.+?)(?::\d+)?$/.exec(details)
    ?.[1];
  if (unresolved !== undefined) return `the name ${unresolved} does not resolve`;
  return [grpc.status[code], details].filter(Boolean).join(": ");
}

/** Returns the gRPC status code in the result of {@link failureOf}, if the server sent one. */
export function statusCodeOf(failure: string): StatusName | undefined {
  const [code = ""] = failure.split(": ", 1);
  return Object.hasOwn(STATUS_CODES, code) ? code as StatusName : undefined;
}

/** Whether a gRPC server lacks the method. grpc-js gives the same code for a proxy's HTTP 404. */
export function lacksMethod(failure = ""): boolean {
  return statusCodeOf(failure) === "UNIMPLEMENTED" && !failure.includes("HTTP status code");
}

/** Ends the message of {@link notGrpc}. A check replaces it with its own remedy. */
export const NOT_GRPC_ADVICE =
  ": a proxy may have no working backend, or the port serves something else";

/** Explains a non-gRPC response. grpc-js reports its body as an oversized message. */
export function notGrpc(
  contentType: string | undefined,
  httpStatus: number | undefined,
  { details }: grpc.StatusObject,
): string | undefined {
  if (contentType === undefined || contentType.startsWith("application/grpc")) return undefined;
  if (details.includes("HTTP status code")) return undefined;
  const status = httpStatus === undefined ? "" : ` with HTTP status code ${httpStatus}`;
  return `the response is ${contentType.slice(0, 100)}${status}, not gRPC${NOT_GRPC_ADVICE}`;
}

/** Explains a failed plaintext connection from the server's first bytes, if they show the cause. */
export function wrongProtocol(greeting: string): Error | undefined {
  const remedy = "enable `tls` for this address";
  // A TLS alert record: content type 21, major version 3 (RFC 8446, section 5.1).
  if (greeting.startsWith("\x15\x03")) {
    return new ConnectError(
      "needsTls",
      `the port requires TLS, but the connection is plaintext: ${remedy}`,
    );
  }
  if (greeting.startsWith("HTTP/1.")) {
    return new ConnectError(
      "http1",
      "the peer does not speak HTTP/2: it answered plaintext with HTTP/1. " +
        `If the port requires TLS, ${remedy}; if it is a proxy, enable HTTP/2 there`,
    );
  }
  if (greeting !== "") return undefined;
  return new Error(
    "the server closed the plaintext connection without answering. " +
      `The port may require TLS (${remedy}), or be a proxy without a backend`,
  );
}

/** Describes a GOAWAY. */
export function drainReason({ code, debug }: DrainNotice): string {
  const cause = debug === "" ? "" : `: ${sanitizeStatusMessage(debug)}`;
  return `${drainReasonStart(code)}${cause})`;
}

/** Returns the text by which the {@link drainReason} of an HTTP/2 error code is recognized. */
export function drainReasonStart(code: number): string {
  return `the peer is going away (GOAWAY, code ${code}`;
}

/** Describes the server's HTTP/2 violation. */
export function violationError({ reason, detail }: Violation): Error {
  return reason === "preface"
    ? new ConnectError("notHttp2", "the peer does not speak HTTP/2")
    : new Error(`the peer violated the HTTP/2 protocol: ${detail}`);
}
