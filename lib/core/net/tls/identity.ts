/**
 * Reads the names in a certificate from its DER bytes (RFC 5280, section 4.2.1.6). The runtime
 * returns them as one string that a certificate can forge: a URI containing `, DNS:` would appear
 * as an extra name. Names that are invalid for their type are dropped, so that one type cannot pass
 * for another.
 * Import this module through `loadX509`.
 */
import { isIP } from "node:net";
import ipaddr from "ipaddr.js";
import { allowsRole, displayName, parseCertificate, type TlsRole } from "./x509/certificate.ts";

/** The subject alternative names of a certificate, by type. */
export interface CertificateNames {
  /** Each has a scheme, such as `spiffe://`, so it cannot be mistaken for another type of name. */
  readonly uris: readonly string[];
  /** Lower-case labels of letters, digits, `-` and `_`. The first label may be `*`. Never an IP. */
  readonly dnsNames: readonly string[];
  /** Valid for `net.isIP`. IPv6 addresses are not abbreviated: `0:0:0:0:0:0:0:1`. */
  readonly addresses: readonly string[];
}

/**
 * Returns the subject alternative names of a DER certificate, or none if it is malformed. Drops
 * names that are invalid for their type, such as a DNS name `spiffe://…`. Use this function instead
 * of validating certificate names elsewhere.
 */
export function certificateNames(certificate: Uint8Array): CertificateNames {
  const uris: string[] = [];
  const dnsNames: string[] = [];
  const addresses: string[] = [];
  const parsed = parseCertificate(certificate);
  for (const name of typeof parsed === "string" ? [] : parsed.altNames ?? []) {
    const { uniformResourceIdentifier: uri = "", dNSName = "", iPAddress = "" } = name;
    if (isUri(uri)) uris.push(uri);
    if (isDnsName(dNSName)) dnsNames.push(dNSName.toLowerCase());
    if (isIP(iPAddress) !== 0) addresses.push(canonicalAddress(iPAddress)!);
  }
  return { uris, dnsNames, addresses };
}

/** Returns the subject of a DER certificate for use in messages. */
export function certificateSubject(certificate: Uint8Array): string {
  const parsed = parseCertificate(certificate);
  return typeof parsed === "string" ? "unreadable" : displayName(parsed.fields.subject);
}

/** Returns the expiry of a DER certificate in RFC 3339, or undefined if it is unreadable. */
export function certificateExpiry(certificate: Uint8Array): string | undefined {
  const parsed = parseCertificate(certificate);
  return typeof parsed === "string"
    ? undefined
    : parsed.fields.validity.notAfter.getTime().toJSON() ?? undefined;
}

/** Returns false only if a DER certificate has a readable extended key usage without the role. */
export function isValidForRole(certificate: Uint8Array, role: TlsRole): boolean {
  const parsed = parseCertificate(certificate);
  if (typeof parsed === "string") return true;
  return allowsRole(parsed, role) || parsed.extendedKeyUsage!.includes(ANY_PURPOSE);
}

/** Go clients accept this purpose, so a listener may present it. `verifyChain` rejects it. */
const ANY_PURPOSE = "2.5.29.37.0";

/**
 * Whether the names match a host, which is an IP address or a DNS name. The first label of a
 * certificate's DNS name may be `*` (RFC 9525, section 6.3).
 */
export function matchesHostname({ dnsNames, addresses }: CertificateNames, host: string): boolean {
  const address = canonicalAddress(host);
  if (address !== undefined) return addresses.includes(address);
  const wanted = host.toLowerCase().replace(/\.$/, "");
  const parent = /^[^.]+(\.[^.]+\..+)$/.exec(wanted)?.[1]; // at least two labels
  return dnsNames.some((name) =>
    name === wanted || (name.startsWith("*.") && name.slice(1) === parent)
  );
}

/** Whether this is an absolute URI, per RFC 5280, without whitespace or control characters. */
function isUri(text: string): boolean {
  return /^[A-Za-z][A-Za-z\d+.-]*:[\x21-\x7e]+$/.test(text);
}

/**
 * Whether a string is a host name (RFC 1123), optionally prefixed with `*.`. A numeric last label
 * is rejected, because other software reads such a name as an IP address.
 */
function isDnsName(text: string): boolean {
  if (text.length > 253) return false;
  const labels = text.replace(/^\*\./, "").split(".");
  return labels.every((label) => /^\w(?:[\w-]{0,61}\w)?$/.test(label)) &&
    !/^(?:\d+|0x[\da-f]*)$/i.test(labels.at(-1)!);
}

function canonicalAddress(host: string): string | undefined {
  if (!ipaddr.isValid(host)) return undefined;
  const address = ipaddr.parse(host);
  return address.kind() === "ipv4"
    ? address.toString()
    : (address as ipaddr.IPv6).parts.map((part) => part.toString(16)).join(":");
}
