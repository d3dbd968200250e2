/** The upstream `envoy.extensions.transport_sockets.tls.v3` fields that Pinnace sets. */
import type { NamedExtension } from "./config_source.ts";
import type { StringMatcher } from "./matcher.ts";

/** `envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext`. */
export interface UpstreamTlsContext {
  readonly commonTlsContext?: CommonTlsContext;
  readonly sni: string;
}

/** `envoy.extensions.transport_sockets.tls.v3.CommonTlsContext`. */
export interface CommonTlsContext {
  readonly tlsCertificates: readonly TlsCertificate[];
  readonly validationContext?: CertificateValidationContext;
  readonly alpnProtocols: readonly string[];
}

/** `envoy.extensions.transport_sockets.tls.v3.TlsCertificate`. */
export interface TlsCertificate {
  readonly certificateChain?: DataSource;
  readonly privateKey?: DataSource;
}

/** `envoy.extensions.transport_sockets.tls.v3.CertificateValidationContext`. */
export interface CertificateValidationContext {
  readonly trustedCa?: DataSource;
  readonly crl?: DataSource;
  readonly trustChainVerification: "VERIFY_TRUST_CHAIN" | "ACCEPT_UNTRUSTED" | number;
  readonly matchTypedSubjectAltNames: readonly SubjectAltNameMatcher[];
}

/** `envoy.extensions.transport_sockets.tls.v3.SubjectAltNameMatcher`. */
export interface SubjectAltNameMatcher {
  readonly sanType:
    | "SAN_TYPE_UNSPECIFIED"
    | "EMAIL"
    | "DNS"
    | "URI"
    | "IP_ADDRESS"
    | "OTHER_NAME"
    | number;
  readonly matcher?: StringMatcher;
}

/**
 * `envoy.extensions.transport_sockets.proxy_protocol.v3.ProxyProtocolUpstreamTransport`. Sends the
 * client's address to the endpoint.
 */
export interface ProxyProtocolTransport {
  readonly config?: { readonly version: "V1" | "V2" | number };
  readonly transportSocket?: NamedExtension;
}

/** `envoy.config.core.v3.DataSource`: at most one of these is set. */
export interface DataSource {
  readonly filename?: string;
  readonly inlineBytes?: Uint8Array;
  readonly inlineString?: string;
  readonly environmentVariable?: string;
}
