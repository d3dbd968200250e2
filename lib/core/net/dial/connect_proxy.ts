/** Opens a tunnel through an HTTP proxy with the CONNECT method. */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { sanitizeStatusMessage } from "../grpc/grpc_bytes.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { type ConnectCode, ConnectError, type ConnectErrorOptions } from "../connect_error.ts";

export interface Proxy {
  /** Host name or IP address. */
  readonly host: string;
  readonly port: number;
  /** Value of `Proxy-Authorization`, for example {@link basicAuthorization}. */
  readonly authorization?: string;
}

/** The proxy did not open a connection. The message includes the proxy's reason, if it gave one. */
export class ProxyError extends ConnectError {
  override readonly name = "ProxyError";

  constructor(message: string, options?: ConnectErrorOptions, code: ConnectCode = "proxy") {
    super(code, message, {
      remedy: "check that the proxy URL names an HTTP proxy that supports CONNECT",
      ...options,
    });
  }
}

/** The proxy has answered with an HTTP status other than 2xx. */
export class ProxyRefusal extends ProxyError {
  constructor(
    readonly status: number,
    message: string,
    options?: ConnectErrorOptions,
    code?: ConnectCode,
  ) {
    super(message, options, code);
  }

  get wantsCredentials(): boolean {
    return CREDENTIAL_STATUSES.includes(this.status);
  }
}

const CREDENTIAL_STATUSES: readonly number[] = [401, 407];

/** Maximum size of the response headers, in bytes. */
const MAX_HEADER_SIZE = 8192;

/** Returns the `Proxy-Authorization` value for Basic authentication. */
export function basicAuthorization(user: string, password: string): string {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  return `Basic ${btoa(String.fromCharCode(...bytes))}`;
}

/**
 * Opens a tunnel to `to` on a socket that is connected to the proxy. Bytes that arrive right after
 * the proxy's response stay readable. On failure, it destroys the socket and rejects with a
 * {@link ProxyError} or with the signal's reason.
 */
export async function connectThrough(
  socket: Socket,
  to: { readonly host: string; readonly port: number },
  { authorization }: Pick<Proxy, "authorization">,
  signal: AbortSignal,
): Promise<void> {
  const at = formatHostPort(to.host, to.port);
  const lines = [
    `CONNECT ${at} HTTP/1.1`,
    `Host: ${at}`,
    ...(authorization === undefined ? [] : [`Proxy-Authorization: ${authorization}`]),
  ];
  socket.write(`${lines.join("\r\n")}\r\n\r\n`);
  try {
    const { head, rest } = await untilAborted(readHead(socket), signal);
    checkResponse(head, authorization !== undefined);
    if (rest.length > 0) socket.unshift(rest);
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Reads the response headers. Leaves the socket paused and removes its own listeners. */
function readHead(socket: Socket): Promise<{ head: string; rest: Buffer }> {
  return new Promise((resolve, reject) => {
    let seen: Buffer | undefined;
    const settle = (act: () => void) => {
      socket.off("data", onData).off("end", onClosed).off("close", onClosed).off("error", fail);
      socket.pause();
      act();
    };
    const onData = (chunk: Buffer) => {
      seen = seen === undefined ? chunk : Buffer.concat([seen, chunk]);
      const end = seen.indexOf("\r\n\r\n");
      if (end >= 0 && end <= MAX_HEADER_SIZE) {
        const [head, rest] = [seen.toString("latin1", 0, end), seen.subarray(end + 4)];
        return settle(() => resolve({ head, rest }));
      }
      if (!couldBeHttp(seen)) settle(() => reject(notHttp()));
      else if (seen.length > MAX_HEADER_SIZE) {
        const message = `the proxy's response headers exceed ${MAX_HEADER_SIZE} bytes`;
        settle(() => reject(new ProxyError(message)));
      }
    };
    const onClosed = () =>
      settle(() => reject(new ProxyError("the proxy closed the connection without a response")));
    const fail = (error: Error) =>
      settle(() => reject(new ProxyError(`the connection to the proxy failed: ${error.message}`)));
    socket.on("data", onData).once("end", onClosed).once("close", onClosed).once("error", fail);
    socket.resume();
  });
}

function checkResponse(head: string, hasCredentials: boolean): void {
  const statusLine = /^HTTP\/1\.[01] (\d{3})(?: (.*))?$/.exec(head.split("\r\n", 1)[0]!);
  if (statusLine === null) throw notHttp();
  const [, code, reason = ""] = statusLine;
  const status = Number(code);
  if (code!.startsWith("2")) return;
  const refusal = `the proxy refused: ${sanitizeStatusMessage(`${code} ${reason}`.trim())}`;
  if (code!.startsWith("5")) {
    const remedy =
      "the proxy could not connect: check the address, that the server is running, and that the " +
      "proxy can resolve and reach it";
    throw new ProxyRefusal(status, refusal, { remedy }, "proxyUpstream");
  }
  if (status === 403) {
    throw new ProxyRefusal(status, refusal, {
      remedy: "have the proxy allow CONNECT to this host and port; many allow only port 443",
    });
  }
  if (!CREDENTIAL_STATUSES.includes(status)) throw new ProxyRefusal(status, refusal);
  const remedy = hasCredentials
    ? "correct the user and password in the proxy URL; only Basic authentication is supported"
    : NO_CREDENTIALS_HINT;
  const advice = hasCredentials ? BAD_CREDENTIALS_HINT : remedy;
  throw new ProxyRefusal(status, refusal, { remedy, advice });
}

const NO_CREDENTIALS_HINT = "add credentials to the proxy URL: http://USER:PASSWORD@PROXY";

const BAD_CREDENTIALS_HINT =
  "the user or password is wrong, or the proxy does not support Basic authentication";

function couldBeHttp(seen: Buffer): boolean {
  const start = "HTTP/1.";
  return seen.toString("latin1", 0, start.length) === start.slice(0, seen.length);
}

function notHttp(): ProxyError {
  return new ProxyError("the server is not an HTTP proxy");
}
