/**
 * TLS for outbound connections. The files are read on every attempt, so rotation takes effect on
 * the next connection. Handshake errors state the likely cause and remedy.
 */
import type { Buffer } from "node:buffer";
import net, { type Socket } from "node:net";
import tls from "node:tls";
import type { ClientTlsSettings, TlsFiles } from "../../../base/model/settings.ts";
import { formatCertDate } from "./format_date.ts";
import { loadX509 } from "./load_x509.ts";
import { holdInput, peerChain, propagateBackpressure } from "./runtime_handle.ts";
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
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { type ConnectCode, ConnectError, type ConnectErrorOptions } from "../connect_error.ts";
import {
  CLOSED,
  isReset,
  OLD_CIPHERS,
  REISSUE_SERVER,
  tlsError,
  wrongNameRemedy,
} from "./tls_errors.ts";
import { isEnrolledCertificate } from "./enrolled.ts";
import { inspectionAdvice, unknownIssuerRemedy } from "../path_advice.ts";
import { checkClock, checkDate } from "../../../base/model/certificate_expiry.ts";
import type { ChainFault } from "./x509/verify_chain.ts";
import { REFUSAL_PHRASES } from "../../../base/model/wire_phrases.ts";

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
  /** The name to send, if it is not `serverName`. The certificate need not contain it. */
  readonly sni?: string;
  /** The path of `ca`, for errors. */
  readonly caFile?: string | undefined;
  /** The ALPN protocol. Default: h2. */
  readonly protocol?: "h2" | "http/1.1" | "pinnace-enrol/1" | "pinnace-tunnel/1" | "none";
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
    const message = `${REFUSAL_PHRASES.clientCertificate} ${own.subject} expired on ${
      formatCertDate(own.notAfter)
    }`;
    const renewal = isEnrolledCertificate(material.cert)
      ? "a running edge renews it as soon as it reaches its receiver; its log shows any failure"
      : renewHint(files);
    throw new TlsFilesError(message, `${checkDate(Date.now())}; if that is right, ${renewal}`);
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
  await loadX509(); // before connecting, so that no connection waits while it loads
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
  verify: typeof verifyServer = verifyServer,
): Promise<Socket> {
  const { serverName, sni = serverName, protocol = "h2" } = material;
  const before = socket.bytesRead; // a proxy's response may have been read
  const secured = tls.connect({
    socket,
    secureContext: contextFor(material),
    // An IP address is not sent as SNI, but the certificate must still contain it.
    ...(net.isIP(sni) === 0 ? { servername: sni } : {}),
    host: sni,
    ...(protocol === "none" ? {} : { ALPNProtocols: [protocol] }),
    rejectUnauthorized: false, // `verifyServer` verifies the chain and the name
    checkServerIdentity: () => undefined,
  });
  // The runtime's own name check would call this outside any error handler; see `peerChain`.
  secured.getPeerCertificate = () => ({} as tls.DetailedPeerCertificate);
  let firstError: Error | undefined;
  secured.on("error", (error) => firstError ??= error); // stays, or a later error would be uncaught
  try {
    using _held = await untilAborted(handshake(secured, socket), signal);
    await untilAborted(verify(secured, material, signal), signal);
    if (secured.destroyed) throw firstError ?? closedError();
    propagateBackpressure(secured, socket);
    // The runtime emits an alert without destroying the socket, possibly right after the handshake.
    if (firstError !== undefined) secured.destroy(firstError);
    return secured;
  } catch (error) {
    secured.destroy();
    socket.destroy();
    if (signal.aborted || error instanceof ConnectError) throw error;
    if (!isReset(error) || socket.bytesRead > before) throw tlsError(error, material);
    const reason = `${CLOSED}; the port may be plaintext, a load balancer with no server behind ` +
      `it, or at its connection limit, or ${OLD_CIPHERS}`;
    throw new ConnectError("closed", reason, { cause: error });
  }
}

/**
 * The runtime is never given our CAs, because Deno 2.9.6 matches those by name alone if a chain has
 * a v1 certificate. It does verify chains to its built-in roots, which we have no permission to read.
 */
function contextFor({ cert, key }: ClientTlsMaterial): tls.SecureContext {
  const own = cert === undefined || key === undefined ? {} : { cert, key };
  const secureContext = tls.createSecureContext({ ...own, minVersion: "TLSv1.2" });
  // Contexts without added CA text share their sessions and their verification result.
  secureContext.context.addCACert("no certificates");
  return secureContext;
}

/** Holds the input at once, because the bytes that complete the handshake may also end the input. */
function handshake(secured: tls.TLSSocket, raw: Socket): Promise<Disposable> {
  return new Promise((resolve, reject) => {
    secured.once("secureConnect", () => resolve(holdInput(secured, raw)));
    secured.once("error", reject);
    secured.once("close", () => reject(closedError()));
  });
}

function closedError(): Error {
  return Object.assign(new Error("closed"), { code: "ECONNRESET" });
}

function untrusted(code: ConnectCode, detail: string, options?: ConnectErrorOptions): ConnectError {
  return new ConnectError(code, `the server's certificate ${detail}`, {
    remedy: REISSUE_SERVER,
    ...options,
  });
}

/** Rejects with a {@link ConnectError} unless the server is trusted. */
export async function verifyServer(
  secured: tls.TLSSocket,
  material: ClientTlsMaterial,
  signal: AbortSignal,
): Promise<void> {
  const { ca, system, runtimeRoots = false } = material;
  const chain = peerChain(secured);
  const { verifyChain } = await loadX509();
  const fault = await verifyChain(chain, {
    ca: [ca, system].join("\n"),
    role: "server",
    now: Date.now(),
    hasRuntimeRoot: runtimeRoots && secured.authorized,
    signal,
  });
  if (fault?.kind === "invalid") throw invalidChainError(fault, material);
  if (fault !== undefined) throw unknownCaError(fault, material);
  await verifyName(chain[0]!, material);
}

/** An invited site has no say in its receiver's certificate, nor in the CAs that it trusts. */
function isInvited({ cert, protocol }: ClientTlsMaterial): boolean {
  return protocol === "pinnace-enrol/1" || isEnrolledCertificate(cert);
}

function invalidChainError(
  { detail, isOutOfDate }: ChainFault,
  material: ClientTlsMaterial,
): ConnectError {
  if (!isOutOfDate) return untrusted("invalidCertificate", detail);
  const now = Date.now();
  const renewal = isInvited(material)
    ? "the receiver's operator must renew that certificate"
    : "renew that certificate (see `pinnace certs renew --help`)";
  return untrusted("invalidCertificate", detail, {
    advice: checkDate(now),
    remedy: `${checkClock(now)}; if that is right, ${renewal}`,
  });
}

function unknownCaError({ detail }: ChainFault, material: ClientTlsMaterial): ConnectError {
  const { ca, caFile, cert, serverName, systemProblem } = material;
  const problem = systemProblem === undefined ? "" : ` (${systemProblem})`;
  const file = caFile ? ` file ${caFile}` : "";
  const signed = ca === undefined
    ? `is signed by a CA that this system does not trust ${detail}`
    : `is signed by a CA that is not in ca${file} ${detail}${problem}`;
  if (isInvited(material)) {
    const remedy = unknownIssuerRemedy(serverName);
    return untrusted("unknownCa", signed, { advice: remedy, remedy });
  }
  const inspection = cert === undefined ? "" : `; but ${inspectionAdvice(serverName)}`;
  if (ca === undefined) {
    return untrusted("unknownCa", signed, {
      advice: `set ca to that CA${problem}`,
      remedy: "put the server's CA in ca.crt of the `tls` folder, or name its file in `tls.ca`" +
        inspection,
    });
  }
  return untrusted("unknownCa", signed, {
    remedy: "add the server's CA to the CA file of `tls`; if an intermediate CA signed the " +
      `certificate, the server must send that too${inspection}`,
  });
}

/** Finds the faults that need no CA, such as dates and names. It does not authenticate the server. */
export async function diagnoseServer(
  secured: tls.TLSSocket,
  material: ClientTlsMaterial,
  signal: AbortSignal,
): Promise<void> {
  try {
    await verifyServer(secured, material, signal);
  } catch (error) {
    if (!(error instanceof ConnectError) || error.code !== "unknownCa") throw error;
    await verifyName(peerChain(secured)[0]!, material);
  }
}

async function verifyName(leaf: Buffer, material: ClientTlsMaterial): Promise<void> {
  const { serverName } = material;
  const { certificateNames, matchesHostname } = await loadX509();
  const names = certificateNames(leaf);
  if (matchesHostname(names, serverName)) return;
  const isNamed = (name: string) => names.uris.includes(name) || matchesHostname(names, name);
  if (material.otherNames?.some(isNamed)) return;
  const all = [...names.dnsNames, ...names.addresses, ...names.uris];
  const more = all.length - MAX_LISTED_NAMES;
  const listed = more > 0 ? [...all.slice(0, MAX_LISTED_NAMES), `and ${more} more`] : all;
  if (listed.length > 0) {
    throw untrusted("wrongName", `is for ${listed.join(", ")}, not for ${serverName}`, {
      remedy: wrongNameRemedy(listed, serverName),
      names: names.dnsNames,
    });
  }
  const name = `${net.isIP(serverName) === 0 ? "DNS" : "IP"}:${serverName}`;
  throw untrusted(
    "wrongName",
    `has no usable subject alternative name, and its common name is ignored; reissue it with subjectAltName=${name}`,
  );
}
