/**
 * Works around header and trailer bugs in grpc-js 1.14.7. It sends `grpc-message` with status OK,
 * pads the base64 of `-bin` values, takes an HTTP status from a constant that Deno 2.9 lacks, and
 * responds to destroyed streams.
 */
import type { OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";

/**
 * Patches a stream to fix its headers and trailers, and to send none once it is destroyed. If a
 * peer resets a stream right after opening it, the stream may be destroyed before grpc-js sees it.
 * grpc-js responds anyway, and the uncaught exception from `respond` would end the process.
 */
export function patchHeaders(stream: ServerHttp2Stream): void {
  const sendTrailers = stream.sendTrailers.bind(stream);
  stream.sendTrailers = (trailers) => {
    if (!stream.destroyed) sendTrailers(fixHeaders(trailers));
  };
  const respond = stream.respond.bind(stream);
  stream.respond = (headers, options) => {
    if (stream.destroyed) return;
    respond(headers === undefined ? headers : fixHeaders(headers as OutgoingHttpHeaders), options);
  };
}

/** The status that grpc-js intends for a request that is not gRPC. */
const UNSUPPORTED_MEDIA_TYPE = 415;

/** Returns a copy with no `grpc-message` for OK, unpadded base64 and the intended `:status`. */
export function fixHeaders(headers: OutgoingHttpHeaders): OutgoingHttpHeaders {
  const out: OutgoingHttpHeaders = {};
  for (const [name, value] of Object.entries(headers)) {
    if (name === "grpc-message" && Number(headers["grpc-status"]) === 0) continue;
    if (name === ":status" && value === undefined) out[name] = UNSUPPORTED_MEDIA_TYPE;
    else out[name] = name.endsWith("-bin") ? unpadded(value) : value;
  }
  return out;
}

function unpadded(value: OutgoingHttpHeaders[string]): OutgoingHttpHeaders[string] {
  if (typeof value === "string") return value.replace(/=+$/, "");
  return Array.isArray(value) ? value.map((one) => one.replace(/=+$/, "")) : value;
}
