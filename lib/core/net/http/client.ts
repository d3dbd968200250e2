/**
 * The HTTP/1.1 client. It replaces `fetch`, which sends loopback requests to a proxy and does not
 * let us verify the server's chain. It follows no redirects, because they would take a token to a
 * server that was not configured.
 */
import { Buffer } from "node:buffer";
import http from "node:http";
import { pipeline, type Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { type HttpConnection, type HttpRoute, openRoute } from "./route.ts";
import { TlsFilesError } from "../tls/tls_files.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { tlsError } from "../tls/tls_errors.ts";
import { limitJson, parseJson } from "../../../base/util/bounded_json.ts";

export interface HttpRequest {
  readonly method: string;
  /** Sent as a bearer token. */
  readonly token?: string;
  /** The body, already serialized. */
  readonly json?: string;
  /** Sent as a URL-encoded body, instead of `json`. */
  readonly form?: Readonly<Record<string, string>>;
  /** More headers, by lower-case name. They replace the defaults, such as `host`. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Lets the server compress the response. Size limits apply to the decompressed text. */
  readonly gzip?: boolean;
  /** Also limits the time for reading the response. */
  readonly signal: AbortSignal;
}

/** A response. Disposing it closes the connection. */
export interface HttpResponse extends Disposable {
  readonly status: number;
  /** Whether the status is 2xx. */
  readonly ok: boolean;
  /** The `Date` header in milliseconds since the epoch, if there is a valid one. */
  readonly date: number | undefined;
  /** Returns a header by lower-case name. */
  header(name: string): string | undefined;
  /** The body as UTF-8. Iteration throws if it is cut short. */
  readonly body: AsyncGenerator<string, void, void>;
}

/** Maximum size of a JSON response, in UTF-16 code units. */
const MAX_JSON = 256 * 1024 * 1024;

/** The default limit on its values, for commands. They read the status of up to 20,000 peers. */
const MAX_VALUES = 20_000_000;

/** Maximum size of a response's headers, in bytes. A login proxy's cookies can exceed the default. */
const MAX_HEADERS = 64 * 1024;

/** The server closed the connection before the first byte of a response. */
export class NoResponseError extends Error {}

/** Sends a request on a new connection. No error repeats the URL's path or query. */
export async function sendRequest(route: HttpRoute, request: HttpRequest): Promise<HttpResponse> {
  const closing = new AbortController();
  const signal = AbortSignal.any([request.signal, closing.signal]);
  try {
    const connection = await openRoute(route, signal);
    const response = await sendOn(connection, route.url, { ...request, signal });
    return { ...response, [Symbol.dispose]: () => closing.abort() };
  } catch (error) {
    closing.abort();
    request.signal.throwIfAborted();
    throw withHint(error);
  }
}

/** Sends a request on an open connection. The caller closes it if the request's signal aborts. */
export async function sendOn(
  connection: HttpConnection,
  url: URL,
  request: HttpRequest,
): Promise<Omit<HttpResponse, typeof Symbol.dispose>> {
  const response = await untilAborted(exchange(connection, url, request), request.signal);
  const status = response.statusCode!;
  const isCompressed = request.gzip && response.headers["content-encoding"] === "gzip";
  // An error of either stream ends the last one, where `readBody` sees it.
  const body = isCompressed ? pipeline(response, createGunzip(), () => {}) : response;
  return {
    status,
    ok: status >= 200 && status < 300,
    date: Date.parse(response.headers.date ?? "") || undefined,
    header: (name) => response.headers[name]?.toString(),
    body: readBody(body, request.signal),
  };
}

/** Moves the remedy of an error about TLS files into its message. */
export function withHint(error: unknown): unknown {
  return error instanceof TlsFilesError ? new Error(`${error.message}; ${error.hint}`) : error;
}

/** Describes an error status of `server`. A proxy that forwards the request may have sent it. */
export function describeStatus(
  server: string,
  { url, proxy }: HttpRoute,
  { status }: Pick<HttpResponse, "status">,
): string {
  const isForwarded = url.protocol === "http:" && proxy?.scheme.startsWith("http");
  const via = isForwarded ? `, or the proxy ${formatHostPort(proxy!.host, proxy!.port)},` : "";
  return `${server}${via} returned HTTP ${status}`;
}

/** Reads a body of at most `limit` UTF-16 code units. */
export async function readText(
  { body }: Pick<HttpResponse, "body">,
  limit: number,
): Promise<string> {
  let text = "";
  for await (const piece of body) {
    text += piece;
    if (text.length > limit) throw new RangeError(`the response exceeds ${limit} bytes`);
  }
  return text;
}

/** Reads and parses a JSON body of bounded size. */
export async function readJson(response: HttpResponse, maxValues = MAX_VALUES): Promise<unknown> {
  const body = limitJson(response.body, maxValues);
  return parseJson(await readText({ body }, MAX_JSON), maxValues);
}

function exchange(
  { socket, prefix, tls, ...connection }: HttpConnection,
  { host, pathname, search }: URL,
  { method, token, json, form, signal, ...more }: HttpRequest,
): Promise<http.IncomingMessage> {
  const body = form === undefined ? json : new URLSearchParams(form).toString();
  const headers = {
    host,
    accept: "*/*",
    "user-agent": "pinnace",
    ...connection.headers,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(json !== undefined && { "content-type": "application/json" }),
    ...(form !== undefined && { "content-type": "application/x-www-form-urlencoded" }),
    // The runtime adds no length to a DELETE, so the server would not see its body.
    ...(body !== undefined && { "content-length": Buffer.byteLength(body) }),
    ...(more.gzip && { "accept-encoding": "gzip" }),
    ...more.headers,
  };
  return new Promise((resolve, reject) => {
    const fail = (error: Error) => reject(explain(error, tls));
    const closed = () => socket.errored ? fail(socket.errored) : reject(noResponse());
    if (socket.destroyed) return closed();
    // The runtime's client never reports a socket that ends before the request is written.
    socket.once("close", closed);
    const request = http.request(
      {
        method,
        path: prefix + pathname + search,
        headers,
        maxHeaderSize: MAX_HEADERS,
        createConnection: () => socket,
      },
      resolve,
    );
    const abort = () => request.destroy();
    signal.addEventListener("abort", abort, { once: true });
    request.once("close", () => signal.removeEventListener("abort", abort));
    request.once("response", () => socket.off("close", closed));
    request.on("error", fail);
    request.end(body);
  });
}

function explain(error: NodeJS.ErrnoException, tls: HttpConnection["tls"]): Error {
  // With TLS 1.3, a server refuses our certificate only after our handshake has completed.
  if (tls !== undefined && error.message.includes("fatal alert")) {
    return tlsError(error, tls);
  }
  if (error.code === "HPE_HEADER_OVERFLOW") {
    return new Error(`the headers of the response exceed ${MAX_HEADERS} bytes`);
  }
  // The parser accepts folded headers only in a mode that also drops its checks of message framing.
  if (error.code === "HPE_INVALID_HEADER_TOKEN") {
    return new Error(
      "a header of the response is folded over lines or has an invalid character; " +
        "correct it in the server or its proxy",
    );
  }
  if (error.code?.startsWith("HPE_")) {
    const mayBeTls = tls === undefined && error.code === "HPE_INVALID_CONSTANT";
    const hint = mayBeTls ? "; if the port uses TLS, use https://" : "";
    return new Error(`the response is not valid HTTP/1.1 (${error.code})${hint}`);
  }
  return error.code === "ECONNRESET" || error.code === "EPIPE"
    ? noResponse()
    : new Error(error.message);
}

function noResponse(): NoResponseError {
  return new NoResponseError("the connection closed without a response");
}

async function* readBody(
  body: Readable,
  signal: AbortSignal,
): HttpResponse["body"] {
  try {
    yield* body.setEncoding("utf8");
  } catch {
    if (!signal.aborted) throw new Error("the connection closed before the response was complete");
  }
  signal.throwIfAborted();
}
