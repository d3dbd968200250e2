/** Summarizes a certificate for output. */
import type { X509Certificate } from "node:crypto";
import ipaddr from "ipaddr.js";
import { formatCertDate } from "../../../core/net/tls/format_date.ts";
import { certificateNames } from "../../../core/net/tls/identity.ts";
import { allowsRole, displayName } from "../../../core/net/tls/x509/certificate.ts";
import { fieldsOf } from "./pem_files.ts";

/** The facts of a certificate, which are also the JSON output of `certs show`. */
export interface CertificateSummary {
  readonly subject: string;
  /** The URIs, DNS names and IP addresses that peers match. */
  readonly names: readonly string[];
  readonly usages: readonly ("ca" | "server" | "client")[];
  readonly issuer: string;
  /** RFC 3339. */
  readonly notBefore: string;
  readonly notAfter: string;
  /** The fingerprint, as OpenSSL prints it. */
  readonly sha256: string;
}

export function summarize(certificate: X509Certificate): CertificateSummary {
  const parsed = fieldsOf(certificate);
  const { subject, issuer, validity } = parsed.fields;
  const { uris, dnsNames, addresses } = certificateNames(certificate.raw);
  return {
    subject: displayName(subject),
    names: [...uris, ...dnsNames, ...addresses.map((one) => ipaddr.parse(one).toString())],
    usages: parsed.basicConstraints?.cA
      ? ["ca"]
      : (["server", "client"] as const).filter((role) => allowsRole(parsed, role)),
    issuer: displayName(issuer),
    notBefore: formatCertDate(Number(validity.notBefore.getTime())),
    notAfter: formatCertDate(Number(validity.notAfter.getTime())),
    sha256: certificate.fingerprint256,
  };
}
