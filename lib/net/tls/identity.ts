/**
 * The names in a certificate, out of its own bytes (RFC 5280, section 4.2.1.6). The runtime gives them
 * as one text that a certificate can forge: a URI may hold `, DNS:` and so pass for a further name.
 * Nor may a name of one type pass for one of another: what says to be a DNS name is one, or is left out.
 * Import this module through `loadX509`.
 *
 * @module
 */
import { isIP } from "node:net";
import ipaddr from "ipaddr.js";
import { allowsRole, displayName, parseCertificate, type Role } from "./x509/certificate.ts";

/** The alternative names of a certificate, by type. */
export interface CertificateNames {
  /** With a scheme, as `spiffe://…`: none looks like a name of another type. */
  readonly uris: readonly string[];
  /** In lower case; of letters, digits, `-` and `_` between dots, where the first label may be `*`; never an IP address. */
  readonly dnsNames: readonly string[];
  /** As `net.isIP` takes them; IPv6 in full: `0:0:0:0:0:0:0:1`. */
  readonly addresses: readonly string[];
}

/**
 * Reads the alternative names of a certificate (DER). One that cannot be read has none; a name that is
 * not what its type says, as a DNS name `spiffe://…`, is left out. Whoever needs to know what a DNS name
 * is, asks here.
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

/** False only if a DER certificate has a readable extended key usage that excludes the role. */
export function isFor(certificate: Uint8Array, role: Role): boolean {
  const parsed = parseCertificate(certificate);
  if (typeof parsed === "string") return true;
  return allowsRole(parsed, role) || parsed.extendedKeyUsage!.includes(ANY_PURPOSE);
}

/** Go clients accept this purpose, so a listener may present it. Our own verification does not. */
const ANY_PURPOSE = "2.5.29.37.0";

/**
 * Whether the names include a host: an IP address, or a DNS name, of which the first label of the
 * certificate's may be `*` (RFC 9525, section 6.3).
 */
export function namesHost({ dnsNames, addresses }: CertificateNames, host: string): boolean {
  const address = canonicalAddress(host);
  if (address !== undefined) return addresses.includes(address);
  const wanted = host.toLowerCase().replace(/\.$/, "");
  const parent = /^[^.]+(\.[^.]+\..+)$/.exec(wanted)?.[1]; // of at least two labels
  return dnsNames.some((name) =>
    name === wanted || (name.startsWith("*.") && name.slice(1) === parent)
  );
}

/** A URI with a scheme and more (RFC 5280 wants no other), without white space and control characters. */
function isUri(text: string): boolean {
  return /^[A-Za-z][A-Za-z\d+.-]*:[\x21-\x7e]+$/.test(text);
}

/** A host name (RFC 1123), or `*.` before one. Where the last label is a number it is an address to others. */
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
