/** The server side of a TLS handshake, including authentication and authorization of the client. */
import type { Socket } from "node:net";
import tls from "node:tls";
import { type SecuredSocket, TUNNEL_PROTOCOL } from "../listen/listen_options.ts";
import { matchesIdentityPattern } from "../../model/identity_pattern.ts";
import { sendGoAway, sendHttp1Rejection } from "../http2/goaway.ts";
import type { PeerIdentity } from "../http2/filter.ts";
import { loadX509 } from "./load_x509.ts";
import { peerChain, propagateBackpressure, rawSocketOf } from "./runtime_handle.ts";
import type { TlsMaterial } from "./tls_files.ts";
import type { PortEnrolment } from "./enrolled.ts";
import { unmapAddress } from "../../base/host_port.ts";

/** The rules for accepting clients. */
export interface ClientPolicy {
  /** Applies only if a `ca` is configured. */
  readonly certificate: "require" | "request";
  /** URI and DNS patterns for {@link matchesIdentityPattern}. Empty allows all that `ca` signed. */
  readonly allow: readonly string[];
  /** The ALPN protocol. Default: h2. */
  readonly protocol?: "h2" | "http/1.1";
  readonly enrolment?: PortEnrolment | undefined;
  readonly acceptsTunnels?: boolean | undefined;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
}

/** A client was rejected. The message identifies the client and gives the reason. */
export class HandshakeError extends Error {
  override readonly name = "HandshakeError";
  readonly reason: "handshake" | "allow";

  constructor(reason: "handshake" | "allow", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A client disconnected without starting a session: a TCP health probe, or an enrolment. */
export class ClientLeftError extends Error {
  override readonly name = "ClientLeftError";
}

/** The rejection of a client that completed the TLS handshake. */
interface Rejection {
  readonly reason: "handshake" | "allow";
  /** The message for the log, which includes the client's names. */
  readonly message: string;
  /** The message for the client. */
  readonly clientMessage: string;
}

/**
 * Performs the TLS handshake and verifies the client. On failure, it destroys the socket and
 * rejects with a {@link HandshakeError} or {@link ClientLeftError}. A client with a rejected
 * certificate gets the reason in a GOAWAY or an HTTP/1.1 response, because TLS alerts carry no
 * message.
 */
export async function secureServer(
  socket: Socket,
  material: TlsMaterial,
  policy: ClientPolicy,
): Promise<SecuredSocket & { readonly socket: tls.TLSSocket }> {
  const { protocol = "h2", enrolment } = policy;
  const protocols: string[] = [protocol];
  if (enrolment !== undefined) protocols.push(enrolment.protocol);
  if (policy.acceptsTunnels) protocols.push(TUNNEL_PROTOCOL);
  const secured = await handshake(socket, material, protocols);
  if (enrolment !== undefined && secured.alpnProtocol === enrolment.protocol) {
    await serveEnrolment(enrolment, secured, socket);
    throw new ClientLeftError("the client only enrolled");
  }
  const result = material.ca === undefined ? {} : await verifyClient(secured, material.ca, policy);
  if (!("reason" in result)) return { socket: secured, ...result };
  await (protocol === "h2" ? sendGoAway : sendHttp1Rejection)(secured, result.clientMessage);
  secured.destroy();
  socket.destroy();
  throw new HandshakeError(result.reason, result.message);
}

/** The connection keeps its handshake slot and deadline until it closes. */
async function serveEnrolment(
  enrolment: PortEnrolment,
  secured: tls.TLSSocket,
  raw: Socket,
): Promise<void> {
  if (!raw.destroyed) {
    enrolment.serve(secured, unmapAddress(raw.remoteAddress ?? ""));
    await new Promise((resolve) => {
      raw.once("close", resolve);
      secured.once("close", resolve);
    });
  }
  secured.destroy();
  raw.destroy();
}

/** Returns why an open connection no longer passes verification, if it does not. */
export async function reverifyClient(
  secured: tls.TLSSocket,
  ca: string,
  policy: ClientPolicy,
): Promise<string | undefined> {
  const result = await verifyClient(secured, ca, policy);
  return "reason" in result ? result.message : undefined;
}

/** The callbacks of each handshake in progress, by its connection. */
const handshakes = new WeakMap<Socket, {
  succeed(secured: tls.TLSSocket): void;
  fail(why: string): void;
}>();

/** The servers of each set of files, by ALPN protocol. Creating one parses the private key. */
const servers = new WeakMap<TlsMaterial, Map<string, tls.Server>>();

function handshake(
  socket: Socket,
  material: TlsMaterial,
  protocols: string[],
): Promise<tls.TLSSocket> {
  const byProtocol = servers.get(material) ?? new Map<string, tls.Server>();
  const server = byProtocol.get(protocols.join()) ?? createServer(material, protocols);
  servers.set(material, byProtocol.set(protocols.join(), server));
  return new Promise((resolve, reject) => {
    const fail = (why: string) => {
      socket.destroy();
      const left = socket.bytesRead === 0;
      reject(left ? new ClientLeftError(why) : new HandshakeError("handshake", why));
    };
    handshakes.set(socket, { succeed: resolve, fail });
    socket.once("close", () => fail("the client closed the connection during the handshake"));
    server.emit("connection", socket);
  });
}

function createServer({ cert, key, ca }: TlsMaterial, protocols: string[]): tls.Server {
  const server = tls.createServer({
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : { ca }),
    requestCert: ca !== undefined,
    rejectUnauthorized: false, // the chain is verified after the handshake
    ALPNProtocols: protocols,
    minVersion: "TLSv1.2",
  });
  server.on("secureConnection", (secured) => {
    const raw = rawSocketOf(secured);
    secured.on("error", () => {}); // "close" follows; an unhandled error would end the process
    propagateBackpressure(secured, raw);
    handshakes.get(raw)?.succeed(secured);
  });
  return server.on("tlsClientError", (error, secured) => {
    const raw = rawSocketOf(secured);
    secured.destroy();
    handshakes.get(raw)?.fail(explain(error));
  });
}

/** Verifies the whole chain each time, so a resumed session gets the result of a full handshake. */
async function verifyClient(
  secured: tls.TLSSocket,
  ca: string,
  policy: ClientPolicy,
): Promise<Rejection | { readonly identity?: PeerIdentity }> {
  const chain = peerChain(secured);
  const [leaf] = chain;
  if (leaf === undefined) return withoutCertificate(policy);
  const { certificateExpiry, certificateNames, certificateSubject, verifyChain } = await loadX509();
  const { uris, dnsNames } = certificateNames(leaf);
  const clientName = [...uris, ...dnsNames].join(", ") || certificateSubject(leaf);
  const verdict = policy.enrolment?.judge(leaf, secured) ?? {};
  const refusal = verdict.refusal === undefined
    ? verifyChain(chain, { ca: verdict.ca ?? ca, role: "client", now: policy.now() })
    : { kind: "invalid", detail: verdict.refusal };
  if (refusal !== undefined) {
    const fault = refusal.kind === "untrusted"
      ? `is not signed by a trusted CA ${refusal.detail}`
      : refusal.detail;
    policy.enrolment?.refused({
      chain,
      ca,
      fault,
      address: rawSocketOf(secured).remoteAddress ?? "",
    });
    const message = `the client's certificate (${clientName}) ${fault}`;
    return { reason: "handshake", message, clientMessage: `your certificate ${fault}` };
  }
  const allowed = [...uris, ...dnsNames].some((name) =>
    policy.allow.some((pattern) => matchesIdentityPattern(pattern, name))
  );
  if (policy.allow.length > 0 && !allowed) {
    return {
      reason: "allow",
      message: `${clientName} is not in the allow list`,
      clientMessage: "none of your certificate's names is allowed to connect",
    };
  }
  return { identity: { uris, dnsNames, expires: certificateExpiry(leaf) } };
}

function withoutCertificate(
  { certificate, allow }: ClientPolicy,
): Rejection | Record<never, never> {
  if (certificate === "request" && allow.length === 0) return {};
  const clientMessage = "a client certificate is required"; // the admin client matches this prefix
  return { reason: "handshake", message: "the client presented no certificate", clientMessage };
}

function explain(error: NodeJS.ErrnoException): string {
  const alert = /received fatal alert: (\w+)/.exec(error.message)?.[1];
  if (alert !== undefined) {
    return `the client rejected the server certificate or TLS parameters (${alert})`;
  }
  if (error.code === "ERR_SSL_WRONG_VERSION_NUMBER") return "the client does not speak TLS";
  if (error.code === "ECONNRESET") return "the client closed the connection during the handshake";
  // The runtime aborts only if it cannot check the handshake signature, but reports a chain error.
  if (/^UNABLE_TO_|SELF_SIGNED_/.test(error.code ?? "")) {
    return "the client's certificate is malformed, has an unsupported critical extension " +
      "or an unsupported key, or the client does not hold its private key";
  }
  return error.message;
}
