/**
 * The rules that each certificate of a path must meet (RFC 5280, section 6.1). As in OpenSSL, they
 * also apply to the trust anchor. Each fault continues a sentence whose subject is the certificate.
 */
import { Buffer } from "node:buffer";
import { type KeyUsageType, Version } from "@peculiar/asn1-x509";
import { formatCertDate } from "../format_date.ts";
import { allowsRole, type Certificate, isSelfIssued, type TlsRole } from "./certificate.ts";
import { canonicalName, forbiddenName } from "./name_constraints.ts";

/** The context in which a certificate is checked. */
export interface Usage {
  readonly role: TlsRole;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** Whether this certificate is in the trust store. */
  readonly trusted: boolean;
}

const LEAF_KEY_USAGES: Readonly<Record<TlsRole, readonly KeyUsageType[]>> = {
  server: ["digitalSignature", "keyAgreement", "keyEncipherment"],
  client: ["digitalSignature", "keyAgreement"],
};

/** Policy mappings, policy constraints and inhibit anyPolicy. They do not bind a trust anchor. */
const POLICY_RULES = ["2.5.29.33", "2.5.29.36", "2.5.29.54"];

const EXPIRED = "expired on";
const TOO_EARLY = "is not valid before";

const NOT_V3 = "is not X.509 v3 (a v1 certificate has no extensions); reissue it";

/** Returns why a peer may not present this certificate as its own. */
export function leafFault(leaf: Certificate, usage: Usage): string | undefined {
  const { fields, keyUsage, netscapeType, basicConstraints } = leaf;
  const { role, trusted } = usage;
  // For these two, Deno 2.9.6 may not have checked that the peer holds the key.
  if (fields.version !== Version.v3) return `${NOT_V3} with a subjectAltName`;
  if (leaf.hasUniqueIds) return "has obsolete unique identifiers";
  if (keyUsage && !LEAF_KEY_USAGES[role].some((one) => keyUsage.includes(one))) {
    return "has a key usage without digitalSignature";
  }
  if (netscapeType !== undefined && (netscapeType & (role === "client" ? 1 : 2)) === 0) {
    return `has a Netscape certificate type that excludes ${role}s`;
  }
  // An untrusted self-signed certificate is better reported as such.
  if (basicConstraints?.cA && !trusted && !looksSelfSigned(leaf)) {
    return "is a CA certificate; reissue it with CA:FALSE";
  }
  return commonFault(leaf, usage);
}

/** Returns why `issuer` may not sign the path `below` it, which starts with the leaf. */
export function issuerFault(
  issuer: Certificate,
  below: readonly Certificate[],
  usage: Usage,
): string | undefined {
  const { fields: { version }, basicConstraints, keyUsage, nameConstraints } = issuer;
  const isLegacyRoot = usage.trusted && isSelfIssued(issuer) && basicConstraints === undefined &&
    (version === Version.v1 || keyUsage !== undefined);
  if (!isLegacyRoot) {
    if (version !== Version.v3) return `${NOT_V3} with CA:TRUE`;
    if (!basicConstraints?.cA) return "is not a CA: its basic constraints lack CA:TRUE";
  }
  if (keyUsage?.includes("keyCertSign") === false) return "has a key usage without keyCertSign";
  // Key rollover certificates are exempt from both kinds of constraint.
  const constrained = below.filter((one, index) => index === 0 || !isSelfIssued(one));
  const limit = basicConstraints?.pathLenConstraint ?? Infinity;
  if (constrained.length - 1 > limit) {
    return `has a path length limit of ${limit}, which the chain exceeds`;
  }
  for (const [index, one] of constrained.entries()) {
    const name = nameConstraints && forbiddenName(one, nameConstraints, index === 0);
    if (name !== undefined) return `has name constraints that the chain violates (${name})`;
  }
  return commonFault(issuer, usage);
}

/** Whether the certificate's authority key identifier, if any, is consistent with `issuer`. */
export function matchesKeyId({ authorityKeyId }: Certificate, issuer: Certificate): boolean {
  const { keyIdentifier, authorityCertSerialNumber, authorityCertIssuer } = authorityKeyId ?? {};
  const agree = (a?: ArrayBuffer, b?: ArrayBuffer) =>
    !a || !b || Buffer.from(a).equals(Buffer.from(b));
  const name = authorityCertIssuer?.find((one) => one.directoryName)?.directoryName;
  return agree(keyIdentifier?.buffer, issuer.subjectKeyId?.buffer) &&
    agree(authorityCertSerialNumber, issuer.fields.serialNumber) &&
    (!name || canonicalName(name).join() === canonicalName(issuer.fields.issuer).join());
}

/** Whether a certificate names itself as its issuer. As in OpenSSL, a path ends there. */
export function looksSelfSigned(certificate: Certificate): boolean {
  const { signature, subjectPublicKeyInfo } = certificate.fields;
  // A key type and its signature algorithms share the first four arcs of their OIDs.
  const family = (oid: string) => oid.split(".", 4).join();
  return isSelfIssued(certificate) && matchesKeyId(certificate, certificate) &&
    family(signature.algorithm) === family(subjectPublicKeyInfo.algorithm.algorithm);
}

/** Whether a fault from this file concerns a certificate's dates, which a wrong clock can cause. */
export function isDateFault(fault: string): boolean {
  return fault.startsWith(EXPIRED) || fault.startsWith(TOO_EARLY);
}

function commonFault(certificate: Certificate, { role, now, trusted }: Usage): string | undefined {
  const { validity } = certificate.fields;
  const unsupported = certificate.unsupported.find((oid) =>
    !(trusted && POLICY_RULES.includes(oid))
  );
  const [from, to] = [Number(validity.notBefore.getTime()), Number(validity.notAfter.getTime())];
  if (to < now) return `${EXPIRED} ${formatCertDate(to)}`;
  if (from > now) return `${TOO_EARLY} ${formatCertDate(from)}`;
  if (unsupported !== undefined) return `has an unsupported critical extension (${unsupported})`;
  if (allowsRole(certificate, role)) return undefined;
  return `is not valid for ${role}s: its extended key usage lacks ${role}Auth`;
}
