/** Explains the failures of a TLS client, each with its remedy. */
import { ConnectError } from "../connect_error.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { REFUSAL_PHRASES } from "../../../base/model/wire_phrases.ts";

export const CLOSED = "the server closed the connection during the TLS handshake";
export const REISSUE_SERVER = "reissue the server's certificate";
export const REISSUE_CLIENT =
  "use a client certificate that is valid now, allows client authentication and is " +
  "signed by a CA that the server trusts; the server's log may have more";
export const ADD_CLIENT =
  "put tls.crt and tls.key in the `tls` folder, or set `tls.cert` and `tls.key`";
const TRY_CLIENT =
  "set a client certificate in `tls`; if the server needs none, check its log, or the backend " +
  "of its load balancer";
export const OLD_CIPHERS =
  "it may offer only CBC or other ciphers without ECDHE and AES-GCM or ChaCha20";
const NEW_CIPHERS = "enable TLS 1.3 or an ECDHE cipher with AES-GCM on the server";

/** By ALPN name. */
const PROTOCOL_NAMES: Readonly<Record<string, string>> = {
  "http/1.1": "HTTP/1.1",
  "pinnace-enrol/1": "enrolment",
};

/** The parts of a client's settings that explain a failure. */
interface Client {
  readonly cert?: string | undefined;
  readonly serverName: string;
  readonly protocol?: string | undefined;
}

/** Explains an error on a TLS connection. Some servers reject a client only after the handshake. */
export function tlsError(error: unknown, client: Client): ConnectError {
  const { message, code } = error as NodeJS.ErrnoException;
  const alert = /received fatal alert: (\w+)/.exec(message)?.[1];
  if (alert !== undefined) return alertError(alert, client);
  // The runtime gives this the code of a plaintext answer.
  if (/HandshakePayloadTooLarge/.test(message)) {
    return handshakeError(
      "the server's certificates exceed the 64 KiB of a TLS handshake message",
      "keep the server's `ca` file to the CAs of its clients",
    );
  }
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER") {
    return new ConnectError("notTls", "the server does not speak TLS");
  }
  // The runtime aborts only if it cannot check the handshake signature, but reports a chain error.
  if (/^UNABLE_TO_|SELF_SIGNED_/.test(code ?? "")) {
    const detail =
      "the server's certificate has an unsupported critical extension, a repeated extension " +
      "or an unsupported key, or the server does not hold its private key";
    return handshakeError(detail, REISSUE_SERVER);
  }
  return isReset(error)
    ? closedError(CLOSED, client)
    : handshakeError(`the TLS handshake failed: ${message}`);
}

/** Explains a silent close, which is how some servers reject a client certificate. */
export function closedError(closed: string, { cert }: Pick<Client, "cert">): ConnectError {
  return cert === undefined
    ? handshakeError(`${closed}; it may require a client certificate`, TRY_CLIENT)
    : handshakeError(
      `${closed}; it may have rejected ${REFUSAL_PHRASES.clientCertificate}`,
      REISSUE_CLIENT,
    );
}

export function isReset(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ECONNRESET";
}

/** The command repeats the present names, because `certs issue` keeps none. */
export function wrongNameRemedy(present: readonly string[], missing: string): string {
  // The list may be cut short, and a server's name must not become a flag.
  const isComplete = present.every((name) => /^[\w*:][\w.:/-]*$/.test(name));
  const names = [...isComplete ? present : ["PRESENT_NAMES"], missing];
  return "dial one of the certificate's names, set `tls.serverName` to one, or reissue it where the CA is: " +
    plainCommand("certs", "issue", "SERVER_TLS_DIR", ...names, "--server", "--force");
}

function handshakeError(detail: string, remedy?: string): ConnectError {
  return new ConnectError("handshake", detail, { remedy });
}

/** https://www.rfc-editor.org/rfc/rfc8446#section-6.2 */
function alertError(alert: string, { cert, serverName, protocol }: Client): ConnectError {
  switch (alert) {
    case "CertificateRequired":
    case "BadCertificate":
    case "CertificateExpired":
    case "CertificateRevoked":
    case "CertificateUnknown":
    case "UnknownCA":
    case "UnsupportedCertificate":
    case "AccessDenied":
      return cert === undefined
        ? handshakeError(
          "the server requires a client certificate, but none is configured",
          ADD_CLIENT,
        )
        : handshakeError(
          `the server rejected ${REFUSAL_PHRASES.clientCertificate} (${alert})`,
          REISSUE_CLIENT,
        );
    case "HandshakeFailure": {
      // TLS 1.2 has this one alert for all of these causes.
      const detail =
        `the server refused the TLS handshake; ${OLD_CIPHERS}, or its key type may be unsupported`;
      return cert === undefined
        ? handshakeError(
          `${detail}, or it may require a client certificate`,
          `${NEW_CIPHERS}, or ${TRY_CLIENT}`,
        )
        : handshakeError(detail, NEW_CIPHERS);
    }
    case "NoApplicationProtocol":
      return new ConnectError(
        "notHttp2",
        `the server supports TLS, but not ${PROTOCOL_NAMES[protocol ?? ""] ?? "HTTP/2"}`,
      );
    case "ProtocolVersion":
      return handshakeError("the server supports neither TLS 1.2 nor TLS 1.3");
    case "UnrecognisedName":
      return handshakeError(
        `the server has no certificate for ${serverName}`,
        "dial a name that the server knows, or set `tls.serverName` to one",
      );
    default:
      return handshakeError(`the server aborted the TLS handshake (${alert})`);
  }
}
