/**
 * The server's side of one TLS handshake: who is the client, and may it come in?
 *
 * @module
 */
import type { Socket } from "node:net";
import tls from "node:tls";
import type { Secured } from "../listen/listen_options.ts";
import { fitsIdentity } from "../../model/identity_pattern.ts";
import { sendGoAway, sendHttp1Rejection } from "../http2/goaway.ts";
import type { PeerIdentity } from "../http2/filter.ts";
import { loadX509 } from "./load_x509.ts";
import { holdBack, peerChain } from "./runtime_handle.ts";
import type { TlsMaterial } from "./tls_files.ts";

/** Which clients may come in. */
export interface ClientPolicy {
  /** Counts only with a `ca`. */
  readonly certificate: "require" | "request";
  /** Patterns of URIs and of DNS names, as {@link fitsIdentity} tells them apart; empty: all that the `ca` vouches for. */
  readonly allow: readonly string[];
  /** What is spoken inside. Default h2. */
  readonly protocol?: "h2" | "http/1.1";
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

/** A client was turned away. The message says who and why. */
export class HandshakeError extends Error {
  override readonly name = "HandshakeError";
  readonly reason: "handshake" | "allow";

  constructor(reason: "handshake" | "allow", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A client closed the connection without a word: a health probe more often than not. */
export class ClientLeftError extends Error {
  override readonly name = "ClientLeftError";
}

/** What may be said to a client whose own handshake succeeded, and in our log. */
interface Verdict {
  readonly reason: "handshake" | "allow";
  /** For our log: names included. */
  readonly message: string;
  /** For the client. */
  readonly said: string;
}

/**
 * Makes a connection secure. Rejects with a {@link HandshakeError} or {@link ClientLeftError}; then the
 * socket is destroyed. A client whose certificate is at fault is told so by GOAWAY, for HTTP/2 has words where TLS has none.
 */
export async function shakeHands(
  socket: Socket,
  material: TlsMaterial,
  policy: ClientPolicy,
): Promise<Secured & { readonly socket: tls.TLSSocket }> {
  const { protocol = "h2" } = policy;
  const secured = await handshake(socket, material, protocol);
  const verdict = material.ca === undefined ? {} : await judge(secured, material.ca, policy);
  if (!("reason" in verdict)) return { socket: secured, ...verdict };
  await (protocol === "h2" ? sendGoAway : sendHttp1Rejection)(secured, verdict.said);
  secured.destroy();
  socket.destroy();
  throw new HandshakeError(verdict.reason, verdict.message);
}

/** Returns why an open connection no longer passes verification, if it does not. */
export async function judgeAgain(
  secured: tls.TLSSocket,
  ca: string,
  policy: ClientPolicy,
): Promise<string | undefined> {
  const verdict = await judge(secured, ca, policy);
  return "reason" in verdict ? verdict.message : undefined;
}

function handshake(
  socket: Socket,
  { cert, key, ca }: TlsMaterial,
  protocol: string,
): Promise<tls.TLSSocket> {
  // A server of its own for each connection: its events are then this connection's.
  const server = tls.createServer({
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : { ca }),
    requestCert: ca !== undefined,
    rejectUnauthorized: false, // `judge` verifies the chain
    ALPNProtocols: [protocol],
    minVersion: "TLSv1.2",
  });
  return new Promise((resolve, reject) => {
    const fail = (why: string) => {
      socket.destroy();
      const left = socket.bytesRead === 0;
      reject(left ? new ClientLeftError(why) : new HandshakeError("handshake", why));
    };
    server.once("secureConnection", (secured) => {
      secured.on("error", () => {}); // "close" follows; uncaught it would end the process
      holdBack(secured, socket);
      resolve(secured);
    });
    server.on("tlsClientError", (error, secured) => {
      secured.destroy();
      fail(explain(error));
    });
    socket.once("close", () => fail("the client closed the connection during the handshake"));
    server.emit("connection", socket);
  });
}

/** Verifies the whole chain each time, so a resumed session gets the result of a full handshake. */
async function judge(
  secured: tls.TLSSocket,
  ca: string,
  policy: ClientPolicy,
): Promise<Verdict | { readonly identity?: PeerIdentity }> {
  const chain = peerChain(secured);
  const [leaf] = chain;
  if (leaf === undefined) return withoutCertificate(policy);
  const { certificateNames, certificateSubject, verifyChain } = await loadX509();
  const { uris, dnsNames } = certificateNames(leaf);
  const who = [...uris, ...dnsNames].join(", ") || certificateSubject(leaf);
  const refusal = verifyChain(chain, { ca, role: "client", now: policy.now() });
  if (refusal !== undefined) {
    const fault = refusal.kind === "untrusted"
      ? `is not signed by an authority that is trusted here ${refusal.detail}`
      : refusal.detail;
    const message = `the client's certificate (${who}) ${fault}`;
    return { reason: "handshake", message, said: `your certificate ${fault}` };
  }
  const allowed = [...uris, ...dnsNames].some((name) =>
    policy.allow.some((pattern) => fitsIdentity(pattern, name))
  );
  if (policy.allow.length > 0 && !allowed) {
    return {
      reason: "allow",
      message: `${who} is none of those allowed`,
      said: "none of your certificate's names may connect here",
    };
  }
  return { identity: { uris, dnsNames } };
}

function withoutCertificate({ certificate, allow }: ClientPolicy): Verdict | Record<never, never> {
  if (certificate === "request" && allow.length === 0) return {};
  const said = "a client certificate is needed here";
  return { reason: "handshake", message: "the client showed no certificate", said };
}

function explain(error: NodeJS.ErrnoException): string {
  const alert = /received fatal alert: (\w+)/.exec(error.message)?.[1];
  if (alert !== undefined) return `the client does not accept our certificate or offer (${alert})`;
  if (error.code === "ERR_SSL_WRONG_VERSION_NUMBER") return "the client does not speak TLS";
  if (error.code === "ECONNRESET") return "the client closed the connection during the handshake";
  // The runtime aborts only if it cannot check the handshake signature, but reports a chain error.
  if (/^UNABLE_TO_|SELF_SIGNED_/.test(error.code ?? "")) {
    return "the client's certificate is malformed, has an unsupported critical extension " +
      "or an unsupported key, or the client does not hold its private key";
  }
  return error.message;
}
