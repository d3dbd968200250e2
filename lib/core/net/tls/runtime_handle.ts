/** Workarounds that use the runtime's private socket handles. Tests fail if the handles change. */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

interface TcpHandle {
  readStop?(): unknown;
  readStart?(): unknown;
}

interface TlsHandle {
  getPeerCertificateChain(): { readonly certificates: readonly Uint8Array[] } | null;
}

/** Returns undefined once the socket is closed. */
function tcpHandleOf(raw: Socket): TcpHandle | undefined {
  return (raw as { readonly _handle?: TcpHandle | null })._handle ?? undefined;
}

/**
 * Makes pausing and resuming `secured` also apply to `raw`, its underlying connection. Otherwise
 * the runtime keeps reading without limit while a TLS socket is paused (Deno 2.9.11).
 */
export function propagateBackpressure(secured: TLSSocket, raw: Socket): void {
  const [pause, resume] = [secured.pause.bind(secured), secured.resume.bind(secured)];
  let stopped = false;
  secured.pause = () => {
    if (!stopped) tcpHandleOf(raw)?.readStop?.();
    stopped = true;
    return pause();
  };
  secured.resume = () => {
    if (stopped) tcpHandleOf(raw)?.readStart?.();
    stopped = false;
    return resume();
  };
}

/**
 * Reads nothing more from a peer until the result is disposed, so that an unverified peer cannot
 * fill the memory. An end of input that was already read waits too, because nobody listens yet.
 * `secured` must have no reader.
 */
export function holdInput(secured: TLSSocket, raw: Socket): Disposable {
  const { push } = secured;
  let hasEnded = false;
  secured.push = (chunk, encoding) => {
    hasEnded ||= chunk === null;
    return chunk !== null && push.call(secured, chunk, encoding);
  };
  tcpHandleOf(raw)?.readStop?.();
  return {
    [Symbol.dispose]: () => {
      secured.push = push;
      if (secured.destroyed) return;
      tcpHandleOf(raw)?.readStart?.();
      if (!hasEnded) return;
      secured.push(null);
      secured.read(0);
    },
  };
}

/**
 * Returns the connection under the socket of a TLS server's event. If TLS could not be set up, the
 * event carries the connection itself.
 */
export function rawSocketOf(secured: TLSSocket): Socket {
  return (secured as { readonly _parent?: Socket | null })._parent ?? secured;
}

/** Certificates beyond this number are ignored. */
const MAX_CERTIFICATES = 32;

/**
 * Returns the peer's chain as DER, leaf first. A resumed session has the original chain. If the
 * handle changes, every peer is refused.
 *
 * The public `getPeerCertificate(true)` throws on a malformed certificate, and never returns if two
 * CAs in `ca` have signed each other.
 */
export function peerChain(secured: TLSSocket): readonly Buffer[] {
  const handle = (secured as { readonly _handle?: TlsHandle | null })._handle; // null once closed
  const { certificates = [] } = handle?.getPeerCertificateChain() ?? {};
  return certificates.slice(0, MAX_CERTIFICATES).map((der) => Buffer.from(der));
}
