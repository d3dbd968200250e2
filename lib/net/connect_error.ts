/** The failure of an outbound connection, with its cause as data. */

export type ConnectCode =
  /** No TCP connection to the server or, if there is one, to the proxy. */
  | "unreachable"
  /** The proxy was reached, but opened no tunnel. */
  | "proxy"
  | "notTls"
  | "unknownCa"
  | "wrongName"
  /** The server's chain breaks a rule, such as its dates. */
  | "invalidCertificate"
  /** The TLS handshake failed for another reason, such as a refused client certificate. */
  | "handshake";

/** Callers choose a remedy by `code`, because they know which settings the user has. */
export class ConnectError extends Error {
  override readonly name: string = "ConnectError";

  constructor(readonly code: ConnectCode, message: string, options?: ErrorOptions) {
    super(message, options);
  }
}
