/**
 * TLS towards a server that we dial: the files read afresh for each attempt, so that what was rotated
 * is used by the next; and a handshake whose failure says what a person can do about it.
 *
 * @module
 */
import net, { type Socket } from "node:net";
import tls from "node:tls";
import type { ClientTlsSettings, TlsFiles } from "../../model/settings.ts";
import { dateOf } from "./date_of.ts";
import { loadX509 } from "./load_x509.ts";
import { holdBack, peerChain } from "./runtime_handle.ts";
import { systemAuthorities } from "./system_roots.ts";
import {
  checkAuthorities,
  checkPair,
  type OwnCertificate,
  readTlsFiles,
  TlsFilesError,
  type TlsMaterial,
} from "./tls_files.ts";
import { untilAborted } from "../../base/until_aborted.ts";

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
  /** Whom the server's certificate must name: a DNS name or an IP address. */
  readonly serverName: string;
  /** The ALPN protocol. Default h2. */
  readonly protocol?: "h2" | "http/1.1";
}

/** The handshake failed. The message says what is in the way. */
export class ClientTlsError extends Error {
  override readonly name = "ClientTlsError";
}

/** How often files that do not fit each other are read: they may be about to be replaced. */
const ATTEMPTS = 3;

/** How long after the last time. Milliseconds. */
const APART = 50;

/** So many names of a certificate are told. */
const MOST_NAMES = 8;

/**
 * Reads the files (absolute paths) for a handshake with `host`. Rejects with a {@link TlsFilesError}
 * where they cannot be used, an expired certificate of ours included, or with the signal's reason.
 */
export async function readClientTls(
  { files, serverName }: ClientTlsSettings,
  host: string,
  signal: AbortSignal,
  defaultCas: (material: TlsMaterial) => Promise<DefaultCas> = systemUnlessCa,
): Promise<ClientTlsMaterial> {
  const { material, own } = await readClientFiles(files, signal);
  if (own !== undefined && own.notAfter < Date.now()) {
    const message = `our certificate ${own.subject} expired on ${dateOf(own.notAfter)}`;
    throw new TlsFilesError(message, "renew it");
  }
  await loadX509(); // before connecting, so that no socket event is missed while it loads
  return { ...material, ...await defaultCas(material), serverName: serverName ?? host };
}

async function systemUnlessCa({ ca }: TlsMaterial): Promise<DefaultCas> {
  if (ca !== undefined) return { runtimeRoots: false };
  const system = await systemAuthorities();
  return system === undefined ? { runtimeRoots: true } : { system, runtimeRoots: false };
}

/**
 * Reads the files (absolute paths) and checks that they fit each other; again in a moment where they do
 * not. `own` is our certificate, be it expired, where there is one. Rejects with a
 * {@link TlsFilesError}, or with the signal's reason.
 */
export async function readClientFiles(
  files: TlsFiles,
  signal: AbortSignal,
): Promise<{ readonly material: TlsMaterial; readonly own: OwnCertificate | undefined }> {
  for (let attempt = 1;; attempt++) {
    try {
      const material = await readTlsFiles(files);
      const own = await checkPair(material, files);
      await checkAuthorities(material, files);
      return { material, own };
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      await untilAborted(new Promise((resolve) => setTimeout(resolve, APART)), signal);
    }
  }
}

/**
 * Makes a connection secure; the server must prove to be `serverName`. Rejects with a
 * {@link ClientTlsError} or with the signal's reason; then the socket is destroyed.
 */
export async function secureClient(
  socket: Socket,
  material: ClientTlsMaterial,
  signal: AbortSignal,
): Promise<Socket> {
  const { serverName, protocol = "h2" } = material;
  const before = socket.bytesRead; // of a proxy
  const secured = tls.connect({
    socket,
    secureContext: contextFor(material),
    // An IP address is not told to the server, but its certificate must name it all the same.
    ...(net.isIP(serverName) === 0 ? { servername: serverName } : {}),
    host: serverName,
    ALPNProtocols: [protocol],
    rejectUnauthorized: false, // `serverFault` verifies the chain and the name
    checkServerIdentity: () => undefined,
  });
  // The runtime's own name check would call this outside any error handler; see `peerChain`.
  secured.getPeerCertificate = () => ({} as tls.DetailedPeerCertificate);
  try {
    await untilAborted(handshake(secured), signal);
    const fault = await serverFault(secured, material);
    if (fault !== undefined) throw new ClientTlsError(`the server's certificate ${fault}`);
    holdBack(secured, socket);
    return secured;
  } catch (error) {
    secured.destroy();
    socket.destroy();
    if (signal.aborted || error instanceof ClientTlsError) throw error;
    const silent = isReset(error) && socket.bytesRead === before;
    const reason = silent
      ? `${CLOSED}; it may not speak TLS, or have no room`
      : explainTls(error, material);
    throw new ClientTlsError(reason, { cause: error });
  }
}

/** What an error of a secured connection means; some servers refuse us only after the handshake. */
export function explainTls(error: unknown, material: ClientTlsMaterial): string {
  const { message, code } = error as NodeJS.ErrnoException;
  const alert = /received fatal alert: (\w+)/.exec(message)?.[1];
  if (alert !== undefined) return explainAlert(alert, material);
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER") return "the server does not speak TLS";
  // The runtime aborts only if it cannot check the handshake signature, but reports a chain error.
  if (/^UNABLE_TO_|SELF_SIGNED_/.test(code ?? "")) {
    return "the server's certificate has an unsupported critical extension, a repeated extension " +
      "or an unsupported key, or the server does not hold its private key";
  }
  if (isReset(error)) {
    return material.cert === undefined
      ? `${CLOSED}; it may want a client certificate`
      : `${CLOSED}; it may not accept our certificate`;
  }
  return `the TLS handshake failed: ${message}`;
}

const CLOSED = "the server closed the connection during the TLS handshake";

function isReset(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ECONNRESET";
}

function explainAlert(alert: string, { cert, serverName, protocol }: ClientTlsMaterial): string {
  const ownShown = cert !== undefined;
  switch (alert) {
    case "CertificateRequired":
    case "BadCertificate":
    case "CertificateExpired":
    case "CertificateRevoked":
    case "CertificateUnknown":
    case "UnknownCA":
    case "UnsupportedCertificate":
    case "AccessDenied":
      return ownShown
        ? `the server does not accept our certificate (${alert})`
        : "the server wants a client certificate, and none is configured";
    case "HandshakeFailure":
      return ownShown
        ? "the server refused the TLS handshake; its key type may be unsupported"
        : "the server refused the TLS handshake; it may want a client certificate, or its key " +
          "type may be unsupported";
    case "NoApplicationProtocol":
      return `the server speaks TLS, but not ${protocol === "http/1.1" ? "HTTP/1.1" : "HTTP/2"}`;
    case "ProtocolVersion":
      return "the server speaks neither TLS 1.2 nor 1.3";
    case "UnrecognisedName":
      return `the server has no certificate for ${serverName}`;
    default:
      return `the server broke the TLS handshake off (${alert})`;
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
    secured.on("error", reject); // stays: an error that comes later would be uncaught
    secured.once("close", () => {
      reject(Object.assign(new Error("closed"), { code: "ECONNRESET" }));
    });
  });
}

/** Returns why the server is not trusted, continuing "the server's certificate". */
async function serverFault(
  secured: tls.TLSSocket,
  { ca, system, systemProblem, runtimeRoots = false, serverName }: ClientTlsMaterial,
): Promise<string | undefined> {
  const chain = peerChain(secured);
  const { certificateNames, namesHost, verifyChain } = await loadX509();
  const fault = verifyChain(chain, {
    ca: [ca, system].join("\n"),
    role: "server",
    now: Date.now(),
    hasRuntimeRoot: runtimeRoots && secured.authorized,
  });
  if (fault?.kind === "invalid") return fault.detail;
  if (fault !== undefined) {
    const unknown = ca === undefined
      ? `is signed by an authority that this system does not know ${fault.detail}; give it as ca`
      : `is signed by an authority that is not among ca ${fault.detail}`;
    return systemProblem === undefined ? unknown : `${unknown} (${systemProblem})`;
  }
  const names = certificateNames(chain[0]!);
  if (namesHost(names, serverName)) return undefined;
  const listed = [...names.dnsNames, ...names.addresses, ...names.uris].slice(0, MOST_NAMES);
  if (listed.length > 0) return `is for ${listed.join(", ")}, not for ${serverName}`;
  const name = `${net.isIP(serverName) === 0 ? "DNS" : "IP"}:${serverName}`;
  return `has no usable subject alternative name, and its common name is ignored; reissue it with subjectAltName=${name}`;
}
