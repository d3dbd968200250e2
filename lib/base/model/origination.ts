/** Decides what a service's `tls` key means for one port and host. Rules and checks both use it. */
import { isIpv4 } from "./address_syntax.ts";
import type { Service, ServicePort, ServiceTls } from "./service.ts";
import type { ClientTlsSettings } from "./settings.ts";

/** Callers of the first two encrypt for themselves, and Istio does not proxy UDP. */
const UNTOUCHED_PROTOCOLS: readonly string[] = ["HTTPS", "TLS", "UDP"];

/** The values of `caCertificates` that stand for the system's CAs in Istio's proxy images. */
export const SYSTEM_CA_FILES: readonly string[] = ["system", "/etc/ssl/certs/ca-certificates.crt"];

/** Returns the ports to which `tls` applies. */
export function plaintextPorts<Port extends Pick<ServicePort, "protocol">>(
  ports: readonly Port[],
): readonly Port[] {
  return ports.filter(({ protocol }) => !UNTOUCHED_PROTOCOLS.includes(protocol));
}

/** Whether the settings make an ordinary TLS client, rather than plaintext or the mesh's own TLS. */
export function isOriginated(tls: ServiceTls | undefined): tls is ServiceTls {
  return tls?.mode === "SIMPLE" || tls?.mode === "MUTUAL";
}

/** Whether a handshake with these settings needs a certificate or a CA besides the system's. */
export function needsCredentials(tls: ServiceTls): boolean {
  const { mode, caCertificates = "system", credentialName, caCertCredentialName } = tls;
  return mode === "MUTUAL" || !SYSTEM_CA_FILES.includes(caCertificates) ||
    (credentialName ?? caCertCredentialName) !== undefined;
}

/** Returns the files with which Pinnace makes the same handshake as a proxy. */
export function tlsFilesOf(tls: ServiceTls): ClientTlsSettings {
  const { mode, caCertificates: ca, clientCertificate: cert, privateKey: key } = tls;
  return {
    files: {
      kind: "files",
      ...(mode === "MUTUAL" && cert !== undefined && key !== undefined && { cert, key }),
      ...(ca !== undefined && ca !== "system" && { ca }),
    },
  };
}

/** The names of a handshake. */
export interface ServerNames {
  /** Absent for a wildcard host, whose HTTP ports send the request's host. */
  readonly sni?: string;
  /** The certificate must have one of them. If empty, it must have the request's host. */
  readonly subjectAltNames: readonly string[];
}

/**
 * Returns the names that a proxy sends and verifies when it calls `host`. Both must be explicit:
 * Istio verifies no name on a TCP port, or if only `sni` is set.
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#ClientTLSSettings
 */
export function serverNames(
  service: Pick<Service, "subjectAltNames">,
  tls: ServiceTls,
  host: string,
): ServerNames {
  const sni = tls.sni ?? (host.startsWith("*") ? undefined : host);
  const sent = sni === undefined ? {} : { sni };
  if (tls.insecureSkipVerify) return { ...sent, subjectAltNames: [] };
  const listed = listedNames(service, tls);
  return { ...sent, subjectAltNames: listed.length > 0 || sni === undefined ? listed : [sni] };
}

/** Returns the names to verify that the file lists. */
export function listedNames(
  { subjectAltNames }: Pick<Service, "subjectAltNames">,
  tls: ServiceTls,
): readonly string[] {
  return tls.subjectAltNames?.length ? tls.subjectAltNames : subjectAltNames;
}

/** In a remedy, this stands for a server name that only the user knows. */
export const UNKNOWN_NAME = "NAME";

/** Whether SNI can carry the name, which excludes addresses, URIs and wildcards. */
export function isServerName(name: string): boolean {
  return /^\w(?:[\w.-]*\w)?$/.test(name) && !isIpv4(name);
}
