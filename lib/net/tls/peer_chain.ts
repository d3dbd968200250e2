/**
 * The certificates that a TLS peer presented, read from the runtime's handle. The public
 * `getPeerCertificate(true)` throws on a malformed certificate, and never returns if two CAs in
 * `ca` have signed each other. Should the handle change, every peer is refused and the tests fail.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { TLSSocket } from "node:tls";

interface Handle {
  getPeerCertificateChain(): { readonly certificates: readonly Uint8Array[] } | null;
}

/** Certificates beyond this number are ignored. */
const MAX_CERTIFICATES = 32;

/** Returns the peer's chain as DER, leaf first. A resumed session has the original chain. */
export function peerChain(secured: TLSSocket): readonly Buffer[] {
  const handle = (secured as { readonly _handle?: Handle | null })._handle; // null once closed
  const { certificates = [] } = handle?.getPeerCertificateChain() ?? {};
  return certificates.slice(0, MAX_CERTIFICATES).map((der) => Buffer.from(der));
}
