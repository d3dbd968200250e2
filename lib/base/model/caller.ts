/** A proxy that calls a service: one that istiod configures, or an Envoy that connects directly. */
export type Caller = "sidecar" | "ambient" | "envoy";

/** How long each kind of proxy waits for a connection by default, in milliseconds. */
export const CONNECT_TIMEOUTS: Readonly<Record<Caller, number>> = {
  sidecar: 10_000,
  ambient: 10_000,
  envoy: 5000,
};

/** The remedy for a sidecar that does not resolve a service's host to its virtual IP. */
export const TURN_ON_DNS_CAPTURE =
  'set ISTIO_META_DNS_CAPTURE: "true" in meshConfig.defaultConfig.proxyMetadata';

/** The rules that report only what happens to some kind of caller. */
export const CALLER_RULES: readonly string[] = [
  "pinnace/missing-https-port",
  "pinnace/tls-needs-dns-capture",
  "pinnace/tls-file-everywhere",
  "pinnace/timeout-before-retry",
  "pinnace/sticky-port-lost",
];
