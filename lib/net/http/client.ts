/**
 * The HTTP client of the webhook, `verify` and the admin commands. It replaces `fetch`, which sends
 * loopback requests to a proxy and does not let us verify the server's chain. It follows no
 * redirects, because they would take a token to a server that was not configured.
 */
import http from "node:http";
import { formatHostPort } from "../../base/host_port.ts";
import { explainTls } from "../tls/client_tls.ts";
import { type HttpConnection, type HttpRoute, openRoute } from "./route.ts";
import { TlsFilesError } from "../tls/tls_files.ts";
import { untilAborted } from "../../base/until_aborted.ts";

export interface HttpRequest {
  readonly method: string;
  /** Sent as a bearer token. */
  readonly token?: string;
  /** The body, already serialized. */
  readonly json?: string;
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
  /** The body as UTF-8. Iteration throws if it is cut short. */
  readonly body: AsyncGenerator<string, void, void>;
}

/** Maximum size of a JSON response, in UTF-16 code units. */
const MAX_JSON = 256 * 1024 * 1024;

/** Sends a request on a new connection. No error repeats the URL's path or query. */
export async function sendRequest(route: HttpRoute, request: HttpRequest): Promise<HttpResponse> {
  const closing = new AbortController();
  const signal = AbortSignal.any([request.signal, closing.signal]);
  try {
    const connection = await openRoute(route, signal);
    const response = await untilAborted(
      exchange(connection, route.url, { ...request, signal }),
      signal,
    );
    const status = response.statusCode!;
    return {
      status,
      ok: status >= 200 && status < 300,
      date: Date.parse(response.headers.date ?? "") || undefined,
      body: readBody(response, signal),
      [Symbol.dispose]: () => closing.abort(),
    };
  } catch (error) {
    closing.abort();
    request.signal.throwIfAborted();
    throw error instanceof TlsFilesError ? new Error(`${error.message}; ${error.hint}`) : error;
  }
}

/** Describes an error status of `server`. A proxy that forwards the request may have sent it. */
export function describeStatus(
  server: string,
  { url, proxy }: HttpRoute,
  { status }: HttpResponse,
): string {
  const isForwarded = url.protocol === "http:" && proxy?.scheme.startsWith("http");
  const via = isForwarded ? `, or the proxy ${formatHostPort(proxy!.host, proxy!.port)},` : "";
  return `${server}${via} returned HTTP ${status}`;
}

/** Reads and parses a JSON body of bounded size. */
export async function readJson({ body }: HttpResponse): Promise<unknown> {
  let text = "";
  for await (const piece of body) {
    text += piece;
    if (text.length > MAX_JSON) throw new RangeError(`the response exceeds ${MAX_JSON} bytes`);
  }
  try {
    return JSON.parse(text);
  } catch {
    throw new SyntaxError("the response is not JSON"); // the parser's error quotes the body
  }
}

function exchange(
  { socket, path, tls, ...connection }: HttpConnection,
  { host }: URL,
  { method, token, json, signal }: HttpRequest,
): Promise<http.IncomingMessage> {
  const headers = {
    host,
    accept: "*/*",
    "user-agent": "pinnace",
    ...connection.headers,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(json !== undefined && { "content-type": "application/json" }),
  };
  return new Promise((resolve, reject) => {
    const request = http.request(
      { method, path, headers, createConnection: () => socket },
      resolve,
    );
    signal.addEventListener("abort", () => request.destroy(), { once: true });
    request.on("error", (error: NodeJS.ErrnoException) => reject(new Error(describe(error, tls))));
    request.end(json);
  });
}

function describe(error: NodeJS.ErrnoException, tls: HttpConnection["tls"]): string {
  // With TLS 1.3, a server refuses our certificate only after our handshake has completed.
  if (tls !== undefined && error.message.includes("fatal alert")) return explainTls(error, tls);
  if (error.code?.startsWith("HPE_")) {
    const hint = tls === undefined ? "; if the port uses TLS, use https://" : "";
    return `the response is not valid HTTP/1.1 (${error.code})${hint}`;
  }
  return error.code === "ECONNRESET" ? "the connection closed without a response" : error.message;
}

async function* readBody(
  response: http.IncomingMessage,
  signal: AbortSignal,
): HttpResponse["body"] {
  try {
    yield* response.setEncoding("utf8");
  } catch {
    if (!signal.aborted) throw new Error("the connection closed before the response was complete");
  }
  signal.throwIfAborted();
}
