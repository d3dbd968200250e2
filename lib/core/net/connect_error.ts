/** The failure of an outbound connection, with its cause as data. */

export type ConnectCode =
  /** No TCP connection to the server or, if there is one, to the proxy. */
  | "unreachable"
  /** The proxy was reached, but opened no tunnel. */
  | "proxy"
  /** The proxy could not reach the server. */
  | "proxyUpstream"
  | "needsTls"
  /** The server answered plaintext with HTTP/1. */
  | "http1"
  | "notHttp2"
  /** The server closed the connection in place of answering the TLS handshake. */
  | "closed"
  | "notTls"
  | "unknownCa"
  | "wrongName"
  /** The server's chain breaks a rule, such as its dates. */
  | "invalidCertificate"
  /** The TLS handshake failed for another reason, such as a refused client certificate. */
  | "handshake";

/** Precedes the reason for which a proxy was not reached. */
export const NO_PROXY_CONNECTION = "cannot connect to the proxy: ";

export class ConnectError extends Error {
  override readonly name: string = "ConnectError";
  /** In terms of the settings `tls` and `proxy`. A caller with other settings goes by `code`. */
  readonly remedy: string | undefined;
  /** The message without the advice that it has for a log. */
  readonly detail: string;
  /** With `wrongName`, the DNS names that the certificate has. */
  readonly names: readonly string[];

  constructor(readonly code: ConnectCode, detail: string, options: ConnectErrorOptions = {}) {
    super(options.advice === undefined ? detail : `${detail}; ${options.advice}`, options);
    this.remedy = options.remedy;
    this.detail = detail;
    this.names = options.names ?? [];
  }
}

export interface ConnectErrorOptions extends ErrorOptions {
  readonly remedy?: string | undefined;
  readonly advice?: string | undefined;
  readonly names?: readonly string[];
}

/** Finds a {@link ConnectError} among an error and its causes. */
export function connectErrorOf(error: unknown): ConnectError | undefined {
  if (error instanceof ConnectError) return error;
  return error instanceof Error ? connectErrorOf(error.cause) : undefined;
}

/** A connection or an answer has exceeded its time limit. */
export class TimeoutError extends Error {
  override readonly name = "TimeoutError";
}
