/**
 * TLS for outbound connections. The files are read on every attempt, so rotation takes effect on
 * the next connection. Handshake errors state the likely cause and remedy.
 */
import net, { type Socket } from "node:net";
import tls from "node:tls";
import type { ClientTlsSettings, TlsFiles } from "../../model/settings.ts";
import { formatCertDate } from "./format_date.ts";
import { loadX509 } from "./load_x509.ts";
import { peerChain, propagateBackpressure } from "./runtime_handle.ts";
import { readSystemCas } from "./system_roots.ts";
import {
  checkCas,
  checkPair,
  type LocalCertificate,
  readTlsFiles,
  renewHint,
  TlsFilesError,
  type TlsMaterial,
  tlsPaths,
} from "./tls_files.ts";
import { untilAborted } from "../../base/until_aborted.ts";
import { type ConnectCode, ConnectError } from "../connect_error.ts";

/** CAs that are trusted in addition to `ca`. */
export interface DefaultCas {
  /** PEM. */
  readonly system?: string;
  /** Why some default CAs could not be read; added to the error for an unknown CA. */
  readonly systemProblem?: string;
  /** Also trust the roots built into the runtime. */
  readonly runtimeRoots?: boolean;
}

/** The certificates, key and expected name for a client handshake. Contents are PEM. */
export interface ClientTlsMaterial extends TlsMaterial, DefaultCas {
  /** The DNS name or IP address that the server's certificate must contain. */
  readonly serverName: string;
  /** DNS names, IP addresses and URIs that the certificate may contain instead. */
  readonly otherNames?: readonly string[];
  /** The path of `ca`, for errors. */
  readonly caFile?: string | undefined;
  /** The ALPN protocol. Default: h2. */
  readonly protocol?: "h2" | "http/1.1" | "none";
}

/** Attempts to read a consistent set of files, which may be in the middle of a rotation. */
const ATTEMPTS = 3;

/** Delay between attempts, in milliseconds. */
const RETRY_DELAY = 50;

/** Maximum number of a certificate's names to list in an error. */
const MAX_LISTED_NAMES = 8;

/**
 * Reads the files (absolute paths) for a handshake with `host`. Rejects with a
 * {@link TlsFilesError} if they are unusable or the client certificate has expired, or with the
 * signal's reason.
 */
export async function readClientTls(
  { files, serverName }: ClientTlsSettings,
  host: string,
  signal: AbortSignal,
  defaultCas: (material: TlsMaterial) => Promise<DefaultCas> = systemUnlessCa,
): Promise<ClientTlsMaterial> {
  const { material, own } = await readClientFiles(files, signal);
  if (own !== undefined && own.notAfter < Date.now()) {
    const message = `the client certificate ${own.subject} expired on ${
      formatCertDate(own.notAfter)
    }`;
    throw new TlsFilesError(message, renewHint(files));
  }
  const completed = await completeClientTls(material, serverName ?? host, defaultCas);
  return { ...completed, caFile: tlsPaths(files).ca };
}

/** Prepares a handshake with certificates that are already read. */
export async function completeClientTls(
  material: TlsMaterial,
  serverName: string,
  defaultCas: (material: TlsMaterial) => Promise<DefaultCas> = systemUnlessCa,
): Promise<ClientTlsMaterial> {
  await loadX509(); // before connecting, so that no socket event is missed while it loads
  return { ...material, ...await defaultCas(material), serverName };
}

async function systemUnlessCa({ ca }: TlsMaterial): Promise<DefaultCas> {
  if (ca !== undefined) return { runtimeRoots: false };
  const system = await readSystemCas();
  return system === undefined ? { runtimeRoots: true } : { system, runtimeRoots: false };
}

/**
 * Reads and validates the files (absolute paths), retrying briefly on failure. The result includes
 * the client certificate, if any, even if it has expired. Rejects with a {@link TlsFilesError} or
 * with the signal's reason.
 */
export async function readClientFiles(
  files: TlsFiles,
  signal: AbortSignal,
): Promise<{ readonly material: TlsMaterial; readonly own: LocalCertificate | undefined }> {
  for (let attempt = 1;; attempt++) {
    try {
      const material = await readTlsFiles(files);
      const own = await checkPair(material, files);
      await checkCas(material, files);
      return { material, own };
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      await untilAborted(new Promise((resolve) => setTimeout(resolve, RETRY_DELAY)), signal);
    }
  }
}

/**
 * Performs the TLS handshake and verifies the server as `serverName`. On failure, it destroys the
 * socket and rejects with a {@link ConnectError} or with the signal's reason.
 *
 * With TLS 1.3, a server rejects our certificate only after our handshake has completed. That error
 * is emitted on the returned socket, so the caller must listen before it waits for I/O or a timer.
 */
export async function secureClient(
  socket: Socket,
  material: ClientTlsMaterial,
  signal: AbortSignal,
): Promise<Socket> {
  const { serverName, protocol = "h2" } = material;
  const before = socket.bytesRead; // a proxy's response may have been read
  const secured = tls.connect({
    socket,
    secureContext: contextFor(material),
    // An IP address is not sent as SNI, but the certificate must still contain it.
    ...(net.isIP(serverName) === 0 ? { servername: serverName } : {}),
    host: serverName,
    ...(protocol === "none" ? {} : { ALPNProtocols: [protocol] }),
    rejectUnauthorized: false, // `verifyServer` verifies the chain and the name
    checkServerIdentity: () => undefined,
  });
  // The runtime's own name check would call this outside any error handler; see `peerChain`.
  secured.getPeerCertificate = () => ({} as tls.DetailedPeerCertificate);
  let firstError: Error | undefined;
  secured.on("error", (error) => firstError ??= error); // stays, or a later error would be uncaught
  try {
    await untilAborted(handshake(secured), signal);
    await verifyServer(secured, material);
    propagateBackpressure(secured, socket);
    // The runtime emits an alert without destroying the socket, possibly right after the handshake.
    if (firstError !== undefined) secured.destroy(firstError);
    return secured;
  } catch (error) {
    secured.destroy();
    socket.destroy();
    if (signal.aborted || error instanceof ConnectError) throw error;
    const silent = isReset(error) && socket.bytesRead === before;
    const reason = silent
      ? `${CLOSED}; the port may be plaintext, or at its connection limit`
      : explainTls(error, material);
    throw new ConnectError(isNotTls(error) ? "notTls" : "handshake", reason, { cause: error });
  }
}

/** Explains an error on a TLS connection. Some servers reject a client only after the handshake. */
export function explainTls(error: unknown, material: ClientTlsMaterial): string {
  const { message, code } = error as NodeJS.ErrnoException;
  const alert = /received fatal alert: (\w+)/.exec(message)?.[1];
  if (alert !== undefined) return explainAlert(alert, material);
  if (isNotTls(error)) return "the server does not speak TLS";
  // The runtime aborts only if it cannot check the handshake signature, but reports a chain error.
  if (/^UNABLE_TO_|SELF_SIGNED_/.test(code ?? "")) {
    return "the server's certificate has an unsupported critical extension, a repeated extension " +
      "or an unsupported key, or the server does not hold its private key";
  }
  if (isReset(error)) {
    return material.cert === undefined
      ? `${CLOSED}; it may require a client certificate`
      : `${CLOSED}; it may have rejected the client certificate`;
  }
  return `the TLS handshake failed: ${message}`;
}

const CLOSED = "the server closed the connection during the TLS handshake";

function isNotTls(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ERR_SSL_WRONG_VERSION_NUMBER";
}

function isReset(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ECONNRESET";
}

function explainAlert(alert: string, { cert, serverName, protocol }: ClientTlsMaterial): string {
  const hasClientCert = cert !== undefined;
  switch (alert) {
    case "CertificateRequired":
    case "BadCertificate":
    case "CertificateExpired":
    case "CertificateRevoked":
    case "CertificateUnknown":
    case "UnknownCA":
    case "UnsupportedCertificate":
    case "AccessDenied":
      return hasClientCert
        ? `the server rejected the client certificate (${alert})`
        : "the server requires a client certificate, but none is configured";
    case "HandshakeFailure":
      return hasClientCert
        ? "the server refused the TLS handshake; its key type may be unsupported"
        : "the server refused the TLS handshake; it may require a client certificate, or its key " +
          "type may be unsupported";
    case "NoApplicationProtocol":
      return `the server supports TLS, but not ${protocol === "http/1.1" ? "HTTP/1.1" : "HTTP/2"}`;
    case "ProtocolVersion":
      return "the server supports neither TLS 1.2 nor TLS 1.3";
    case "UnrecognisedName":
      return `the server has no certificate for ${serverName}`;
    default:
      return `the server aborted the TLS handshake (${alert})`;
  }
}

/**
 * The runtime is never given our CAs, because it matches those by name alone if a chain has a v1
 * certificate. It does verify chains to its built-in roots, which we have no permission to read.
 */
function contextFor({ cert, key }: ClientTlsMaterial): tls.SecureContext {
  const own = cert === undefined || key === undefined ? {} : { cert, key };
  const secureContext = tls.createSecureContext({ ...own, minVersion: "TLSv1.2" });
  // Contexts without added CA text share their sessions and their verification result.
  secureContext.context.addCACert("no certificates");
  return secureContext;
}

function handshake(secured: tls.TLSSocket): Promise<void> {
  return new Promise((resolve, reject) => {
    secured.once("secureConnect", resolve);
    secured.once("error", reject);
    secured.once("close", () => {
      reject(Object.assign(new Error("closed"), { code: "ECONNRESET" }));
    });
  });
}

function untrusted(code: ConnectCode, detail: string): ConnectError {
  return new ConnectError(code, `the server's certificate ${detail}`);
}

/** Rejects with a {@link ConnectError} unless the server is trusted. */
async function verifyServer(
  secured: tls.TLSSocket,
  material: ClientTlsMaterial,
): Promise<void> {
  const { ca, caFile, system, systemProblem, runtimeRoots = false, serverName } = material;
  const chain = peerChain(secured);
  const { certificateNames, matchesHostname, verifyChain } = await loadX509();
  const fault = verifyChain(chain, {
    ca: [ca, system].join("\n"),
    role: "server",
    now: Date.now(),
    hasRuntimeRoot: runtimeRoots && secured.authorized,
  });
  if (fault?.kind === "invalid") throw untrusted("invalidCertificate", fault.detail);
  if (fault !== undefined) {
    const unknown = ca === undefined
      ? `is signed by a CA that this system does not trust ${fault.detail}; set ca to that CA`
      : `is signed by a CA that is not in ca${caFile ? ` file ${caFile}` : ""} ${fault.detail}`;
    throw untrusted(
      "unknownCa",
      systemProblem === undefined ? unknown : `${unknown} (${systemProblem})`,
    );
  }
  const names = certificateNames(chain[0]!);
  if (matchesHostname(names, serverName)) return;
  const isNamed = (name: string) => names.uris.includes(name) || matchesHostname(names, name);
  if (material.otherNames?.some(isNamed)) return;
  const all = [...names.dnsNames, ...names.addresses, ...names.uris];
  const more = all.length - MAX_LISTED_NAMES;
  const listed = more > 0 ? [...all.slice(0, MAX_LISTED_NAMES), `and ${more} more`] : all;
  if (listed.length > 0) {
    throw untrusted("wrongName", `is for ${listed.join(", ")}, not for ${serverName}`);
  }
  const name = `${net.isIP(serverName) === 0 ? "DNS" : "IP"}:${serverName}`;
  throw untrusted(
    "wrongName",
    `has no usable subject alternative name, and its common name is ignored; reissue it with subjectAltName=${name}`,
  );
}
