/** A gRPC check, or an HTTP check of an HTTP/2 port, on a connection of its own. */
import { Buffer } from "node:buffer";
import http2, { type ClientHttp2Stream, type IncomingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";
import { status as GrpcStatus } from "@grpc/grpc-js";
import { monotonicNow } from "../../../base/util/monotonic_time.ts";
import { drainReason, violationError } from "../../../core/net/dial/dial_failure.ts";
import { Http2Filter } from "../../../core/net/http2/filter.ts";
import {
  healthCheckRequestCodec,
  healthCheckResponseCodec,
} from "../../../base/wire/grpc_messages.ts";
import {
  authorityOf,
  closedEarly,
  type Exchange,
  MAX_BODY,
  REQUIRES_TLS,
  resultOfStatus,
} from "./request.ts";
import { failed, PASSED, type ProbeResult } from "./result.ts";

/** Bytes before a gRPC message: a compression flag and a length. */
const PREFIX = 5;

/** The largest gRPC response, in bytes. A valid one has 7. */
const MAX_RESPONSE = 1024;

type Finish = (result: ProbeResult) => void;

/** Makes the request. The session ends when the caller destroys the socket. */
export function http2Request(socket: Socket, exchange: Exchange): Promise<ProbeResult> {
  const { target, headers } = exchange;
  const { check } = target;
  // A server's own words may repeat a secret header.
  const mayQuote = check.headers === undefined;
  return new Promise((resolve, reject) => {
    let cause: string | undefined;
    const filter = new Http2Filter(socket, {
      side: "client",
      now: monotonicNow,
      singleStream: true,
      hooks: {
        drain: (notice) => cause = mayQuote ? drainReason(notice) : "the server is going away",
        violation: (violation) => cause = violationError(violation).message,
      },
    });
    const scheme = check.tls === undefined ? "http" : "https";
    const session = http2.connect(`${scheme}://localhost`, {
      createConnection: () => filter,
      settings: { enablePush: false },
    });
    socket.on("error", reject);
    session.on("error", () => {}); // the stream closes too
    filter.on("close", () => session.destroy());
    const stream = session.request({
      ":authority": authorityOf(target),
      ...headers,
      ...(check.kind === "http" ? { ":path": check.path } : GRPC_HEADERS),
    });
    stream.on("error", () => {}); // "close" follows
    stream.on("close", () => {
      if (filter.greeting.startsWith("\x15\x03")) return resolve(REQUIRES_TLS);
      const reset = stream.rstCode
        ? `the server reset the stream (code ${stream.rstCode})`
        : "the server ended the stream without a status";
      const isSilent = cause === undefined && filter.greeting === "";
      resolve(isSilent ? closedEarly(target) : failed(cause ?? reset, "closed"));
    });
    if (check.kind === "grpc") call(stream, { service: check.service, mayQuote }, resolve);
    else readResponse(stream, exchange, resolve);
  });
}

function readResponse(
  stream: ClientHttp2Stream,
  { target, decide }: Exchange,
  finish: Finish,
): void {
  stream.on("response", (headers) => {
    const result = resultOfStatus(Number(headers[":status"]), target.check);
    decide(result);
    let length = 0;
    stream.on("data", (chunk: Buffer) => {
      length += chunk.length;
      if (length > MAX_BODY) finish(result);
    });
    stream.on("end", () => finish(result));
  });
}

interface Query {
  readonly service: string;
  /** Whether an error may contain the server's message. */
  readonly mayQuote: boolean;
}

const GRPC_HEADERS = {
  ":method": "POST",
  ":path": "/grpc.health.v1.Health/Check",
  "content-type": "application/grpc",
  te: "trailers",
} as const;

function call(stream: ClientHttp2Stream, query: Query, finish: Finish): void {
  let body = Buffer.alloc(0);
  let trailers: IncomingHttpHeaders | undefined;
  let hasEnded = false;
  // The runtime emits the body, its end and the trailers in any order.
  const conclude = () => {
    if (trailers !== undefined && hasEnded) finish(resultOfCall(trailers, body, query));
  };
  stream.on("response", (headers) => {
    if (headers["grpc-status"] !== undefined) return finish(resultOfCall(headers, body, query));
    if (headers[":status"] === 200 && headers["content-type"]?.startsWith("application/grpc")) {
      return;
    }
    finish(failed(`the response is not gRPC (HTTP status ${headers[":status"]})`));
  });
  stream.on("data", (chunk: Buffer) => {
    if (body.length + chunk.length <= MAX_RESPONSE) body = Buffer.concat([body, chunk]);
    else finish(failed("the response is too long for a gRPC health check"));
  });
  stream.on("trailers", (headers) => {
    trailers = headers;
    conclude();
  });
  stream.on("end", () => {
    hasEnded = true;
    conclude();
  });
  const message = healthCheckRequestCodec.encode({ service: query.service });
  const frame = Buffer.concat([Buffer.alloc(PREFIX), message]);
  frame.writeUInt32BE(message.length, 1);
  stream.end(frame);
}

function resultOfCall(
  trailers: IncomingHttpHeaders,
  body: Buffer,
  { service, mayQuote }: Query,
): ProbeResult {
  const code = Number(trailers["grpc-status"] ?? GrpcStatus.UNKNOWN);
  if (code === GrpcStatus.UNIMPLEMENTED) return failed("the server does not serve grpc.health.v1");
  if (code === GrpcStatus.NOT_FOUND) {
    return failed(`the server has no health status for the service "${service}"`);
  }
  if (code !== GrpcStatus.OK) {
    const message = mayQuote ? String(trailers["grpc-message"] ?? "").replaceAll("%20", " ") : "";
    return failed(`gRPC status ${GrpcStatus[code] ?? code}${message && `: ${message}`}`);
  }
  const status = servingStatus(body);
  if (status === undefined) return failed("the gRPC response is malformed");
  return status === "SERVING" ? PASSED : failed(`the server reports ${status}`, "notServing");
}

function servingStatus(body: Buffer): string | undefined {
  const isFramed = body.length >= PREFIX && body[0] === 0 &&
    body.readUInt32BE(1) === body.length - PREFIX;
  try {
    return isFramed ? healthCheckResponseCodec.decode(body.subarray(PREFIX)).status : undefined;
  } catch {
    return undefined;
  }
}
