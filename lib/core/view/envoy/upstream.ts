/** Builds the HTTP protocol options and transport sockets of Envoy's upstream connections. */
import { isIP } from "node:net";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import {
  type Any,
  type ClientTLSSettings,
  type HttpVersions,
  type NamedExtension,
  type Partially,
  proxyProtocolCodec,
  rawBufferCodec,
  type StringMap,
  type SubjectAltNameMatcher,
  upstreamHttpOptionsCodec,
  upstreamTlsContextCodec,
} from "../../../base/wire/messages.ts";
import { detectsProtocol, mayCarryHttp, protocolClass, speaksHttp2 } from "../shared/names.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import { http2OptionsOf, httpConnectionsOf } from "./connection_pool.ts";
import { temporary } from "../../../base/wire/slabs.ts";

const HTTP_OPTIONS = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";

/** A service port and its traffic policy. */
export interface Upstream {
  readonly service: Service;
  readonly port: ServicePort;
  readonly policy: ClusterPolicy | undefined;
}

/**
 * Returns the settings for TLS origination, or undefined if there is none. Clients of a TLS port
 * already encrypt, so Envoy adds a second layer only if a DestinationRule asks for it.
 */
function tlsOf({ service, port, policy }: Upstream): Partially<ClientTLSSettings> | undefined {
  const tls = policy?.tls;
  if (tls === undefined) {
    const own = service.subjectAltNames.length > 0 && protocolClass(port) !== "tls";
    return own ? { mode: "SIMPLE", sni: serverName(service) } : undefined;
  }
  return tls.mode === "SIMPLE" || tls.mode === "MUTUAL" ? tls : undefined;
}

/** Returns the cluster's HTTP protocol options, keyed by extension name. */
export function httpOptions(upstream: Upstream): StringMap<Any> {
  const { port, policy } = upstream;
  const isHttp = mayCarryHttp(port);
  const pool = isHttp ? policy?.connectionPool : undefined;
  const common = pool && httpConnectionsOf(pool);
  const names = isHttp ? autoSniOptions(upstream) : undefined;
  const http2 = usesHttp2(upstream);
  const useClientProtocol = pool?.http?.useClientProtocol === true ||
    detectsProtocol(port);
  if (!http2 && !useClientProtocol && common === undefined && names === undefined) return {};
  const http2ProtocolOptions = pool === undefined ? {} : http2OptionsOf(pool);
  const versions: Partially<HttpVersions> = http2
    ? { http2ProtocolOptions }
    : { httpProtocolOptions: {} };
  return {
    [HTTP_OPTIONS]: upstreamHttpOptionsCodec.pack({
      commonHttpProtocolOptions: common,
      upstreamHttpProtocolOptions: names,
      ...(useClientProtocol
        ? { useDownstreamProtocolConfig: { httpProtocolOptions: {}, http2ProtocolOptions } }
        : { explicitHttpConfig: versions }),
    }, temporary),
  };
}

/** As in Istio, `h2UpgradePolicy` has no effect on a port without a protocol. */
function usesHttp2({ port, policy }: Upstream): boolean {
  return speaksHttp2(port) || (protocolClass(port) === "http" &&
    policy?.connectionPool?.http?.h2UpgradePolicy === "UPGRADE");
}

/**
 * If no SNI is set, takes it from the request's host. Also validates the certificate against that
 * host, unless subject alternative names are configured or verification is disabled.
 */
function autoSniOptions(upstream: Upstream) {
  const tls = tlsOf(upstream);
  if (tls === undefined || (tls.sni ?? "") !== "") return undefined;
  const named = subjectAltNamesOf(upstream, tls).length > 0;
  const autoSanValidation = !named && tls.insecureSkipVerify?.value !== true;
  return { autoSni: true, ...(autoSanValidation ? { autoSanValidation } : {}) };
}

/** Returns the upstream transport socket, or undefined for plain TCP. */
export function transportSocket(
  upstream: Upstream,
  trustedCa: string,
): NamedExtension | undefined {
  const tls = tlsOf(upstream);
  const socket = tls && tlsSocket(upstream, tls, trustedCa);
  const { proxyProtocol } = upstream.policy ?? {};
  if (proxyProtocol === undefined) return socket;
  return {
    name: "envoy.transport_sockets.upstream_proxy_protocol",
    typedConfig: proxyProtocolCodec.pack({
      config: { version: proxyProtocol.version },
      transportSocket: socket ?? RAW_BUFFER,
    }),
  };
}

const RAW_BUFFER: NamedExtension = {
  name: "envoy.transport_sockets.raw_buffer",
  typedConfig: rawBufferCodec.pack({}),
};

/** Builds a TLS socket that validates the endpoint's certificate and subject alternative names. */
function tlsSocket(
  upstream: Upstream,
  tls: Partially<ClientTLSSettings>,
  trustedCa: string,
): NamedExtension {
  const { service, port, policy } = upstream;
  const sni = tls.sni || (protocolClass(port) === "http" ? undefined : serverName(service));
  const useClientProtocol = policy?.connectionPool?.http?.useClientProtocol === true;
  const protocols = usesHttp2(upstream) ? ["h2"] : useClientProtocol ? [] : ["http/1.1"];
  const { mode, clientCertificate = "", privateKey = "", caCrl = "" } = tls;
  const hasClientCertificate = mode === "MUTUAL" && clientCertificate !== "" && privateKey !== "";
  const context = upstreamTlsContextCodec.pack({
    sni,
    commonTlsContext: {
      // As a client, Envoy offers at most TLS 1.2 by default.
      tlsParams: { tlsMaximumProtocolVersion: "TLSv1_3" },
      alpnProtocols: protocolClass(port) === "http" ? protocols : [],
      tlsCertificates: hasClientCertificate
        ? [{
          certificateChain: { filename: clientCertificate },
          privateKey: { filename: privateKey },
        }]
        : [],
      validationContext: tls.insecureSkipVerify?.value === true
        ? { trustChainVerification: "ACCEPT_UNTRUSTED" }
        : {
          trustedCa: { filename: caFileOf(tls) || trustedCa },
          crl: caCrl === "" ? undefined : { filename: caCrl },
          matchTypedSubjectAltNames: subjectAltNamesOf(upstream, tls).map(nameMatcher),
        },
    },
  });
  return { name: "envoy.transport_sockets.tls", typedConfig: context };
}

/** Returns the CA file, or "" to use `envoy.trustedCa`, which is also what `system` means. */
function caFileOf({ caCertificates = "" }: Partially<ClientTLSSettings>): string {
  return caCertificates === "system" ? "" : caCertificates;
}

/** Returns the DestinationRule's subject alternative names, or the service's if it has none. */
function subjectAltNamesOf(
  { service }: Upstream,
  { subjectAltNames = [] }: Partially<ClientTLSSettings>,
): readonly string[] {
  return subjectAltNames.length > 0 ? subjectAltNames : service.subjectAltNames;
}

/** Returns the default SNI name, which is the first host unless that is a wildcard. */
function serverName({ hosts }: Service): string | undefined {
  return hosts[0]!.includes("*") ? undefined : hosts[0]!;
}

function nameMatcher(name: string): Partially<SubjectAltNameMatcher> {
  const hostType = isIP(name) === 0 ? "DNS" : "IP_ADDRESS";
  return { sanType: name.includes("://") ? "URI" : hostType, matcher: { exact: name } };
}
