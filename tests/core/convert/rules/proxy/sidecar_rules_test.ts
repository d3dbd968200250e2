import { assertEquals } from "@std/assert";
import { findingsFor } from "../findings.ts";

const HTTP = { number: 80, name: "http", protocol: "HTTP" };
const REST = { hosts: ["./*"] };

function ofIngress(...ingress: unknown[]): readonly string[] {
  return findingsFor("Sidecar", { ingress });
}

function ofEgress(...egress: unknown[]): readonly string[] {
  return findingsFor("Sidecar", { egress });
}

Deno.test("Sidecar: reports an empty spec and an empty selector", () => {
  assertEquals(findingsFor("Sidecar", { workloadSelector: { labels: { app: "orders" } } }), [
    "error istio/sidecar-empty : Sidecar is empty → add `egress`, for example [{ hosts: " +
    '["./*", "istio-system/*"] }]',
  ]);
  assertEquals(findingsFor("Sidecar", { workloadSelector: {}, egress: [REST] }), [
    "warning istio/selector-empty workloadSelector: a selector without labels matches every " +
    "workload in the namespace → add labels, or remove the selector",
  ]);
});

Deno.test("Sidecar: an ingress listener needs a unique port", () => {
  assertEquals(ofIngress({ defaultEndpoint: ":8080" }), [
    "error istio/sidecar-ingress-port ingress.0.port: an ingress listener requires a port → " +
    "for example port: { number: 9080, name: http, protocol: HTTP }",
  ]);
  assertEquals(ofIngress({ port: HTTP }, { port: HTTP, bind: "10.0.0.1" }), [
    "error istio/sidecar-ingress-port-unique ingress.1.port.number: two ingress listeners use " +
    "port 80 → remove one",
  ]);
  assertEquals(ofIngress({ port: { ...HTTP, targetPort: 8080 }, bind: "unix:///a" }), [
    "error istio/sidecar-ingress-port ingress.0.port.targetPort: Sidecar listeners do not " +
    "support `targetPort` → use `defaultEndpoint` on an ingress listener to forward requests",
    'error istio/sidecar-ingress-bind ingress.0.bind: "unix:///a" is not an IP address → use ' +
    "an address such as 127.0.0.1 or ::1, or omit it to bind all addresses",
  ]);
});

Deno.test("Sidecar: defaultEndpoint must be local", () => {
  const right = ["127.0.0.1:80", "0.0.0.0:80", "[::1]:80", "[::]:80", ":80", "unix:///a", ":+080"];
  for (const defaultEndpoint of right) {
    assertEquals(ofIngress({ port: HTTP, defaultEndpoint }), [], defaultEndpoint);
  }
  const wrong = ["localhost:80", "127.0.0.1", "::1:80", ":0", ":65536", ":-1", "10.0.0.1:80"];
  for (const defaultEndpoint of wrong) {
    assertEquals(ofIngress({ port: HTTP, defaultEndpoint }), [
      "error istio/sidecar-default-endpoint ingress.0.defaultEndpoint: invalid default " +
      `endpoint "${defaultEndpoint}" → use the form 127.0.0.1:8080, 0.0.0.0:8080, [::1]:8080, ` +
      "[::]:8080, :8080 or unix:///path",
    ]);
  }
});

Deno.test("Sidecar: ingress TLS takes certificates from files", () => {
  const port = { number: 443, protocol: "HTTPS" };
  assertEquals(ofIngress({ port, tls: { mode: "SIMPLE", credentialName: "a" } }), [
    "error istio/sidecar-ingress-tls ingress.0.tls.credentialName: Sidecar listeners do not " +
    "support the TLS field `credentialName` → remove it; use certificate files: " +
    "serverCertificate, privateKey, caCertificates",
  ]);
  assertEquals(ofIngress({ port, tls: { mode: "ISTIO_MUTUAL" } }), [
    "error istio/sidecar-ingress-tls ingress.0.tls.mode: Sidecar listeners do not support TLS " +
    "mode ISTIO_MUTUAL → use SIMPLE or MUTUAL; for Istio mutual TLS, use a PeerAuthentication",
  ]);
  assertEquals(ofIngress({ port: HTTP, tls: {} }), [
    'error istio/sidecar-ingress-tls ingress.0.tls: port 80 with protocol "HTTP" does not ' +
    "support TLS settings → use protocol HTTPS or TLS",
  ]);
});

Deno.test("Sidecar: HTTP pool settings need an HTTP port", () => {
  const connectionPool = { http: { maxRetries: 1 } };
  assertEquals(ofIngress({ port: { number: 5432, protocol: "TCP" }, connectionPool }), [
    "warning istio/sidecar-pool-protocol ingress.0.connectionPool.http: port 5432 with " +
    'protocol "TCP" ignores HTTP settings → use protocol HTTP, HTTP2 or GRPC, or set only ' +
    "`tcp`",
  ]);
  assertEquals(findingsFor("Sidecar", { inboundConnectionPool: {} }), [
    "error istio/connection-pool-empty inboundConnectionPool: connection pool is empty → set " +
    "`tcp` or `http`, or remove it",
  ]);
});

Deno.test("Sidecar: an egress listener without a port must come last", () => {
  assertEquals(ofEgress({ port: HTTP, ...REST }, REST), []);
  assertEquals(ofEgress(REST, { port: HTTP, ...REST }), [
    "error istio/sidecar-egress-catch-all egress.0: a listener without a port is a catch-all " +
    "and must be last → move it to the end, or give it a port",
  ]);
});

Deno.test("Sidecar: an egress listener needs a unique port or socket", () => {
  const socket = { port: { protocol: "HTTP" }, bind: "unix:///a", ...REST };
  assertEquals(ofEgress(socket, { ...socket, bind: "unix:///b" }), []);
  assertEquals(ofEgress(socket, socket, { port: HTTP, ...REST }, { port: HTTP, ...REST }), [
    "error istio/sidecar-egress-port-unique egress.1.port: two egress listeners use socket " +
    '"unix:///a" → merge their hosts into one listener',
    "error istio/sidecar-egress-port-unique egress.3.port: two egress listeners use port 80 → " +
    "merge their hosts into one listener",
  ]);
  assertEquals(ofEgress({ port: { name: "a_b" }, captureMode: "IPTABLES", ...REST }), [
    'error istio/sidecar-egress-port egress.0.port.name: invalid port name "a_b" → use at ' +
    "most 63 letters, digits and '-', starting and ending with a letter or digit",
    "error istio/sidecar-egress-bind egress.0.bind: a port without a number requires a unix " +
    "socket path → set bind: unix:///path/to/socket, or a port number such as 9080",
    "error istio/sidecar-capture-mode egress.0.captureMode: capture mode IPTABLES is not " +
    "supported for a unix socket → use NONE or DEFAULT",
  ]);
});

Deno.test("Sidecar: egress hosts need a namespace and must not repeat", () => {
  const right = ["./*", "shop2/api.example.com", "*/*.example.org", "~/a.example.com", "~x/*"];
  assertEquals(ofEgress({ hosts: right }), []);
  assertEquals(ofEgress({ hosts: ["api.example.com", "a/orders"] }), [
    'error istio/sidecar-egress-host egress.0.hosts.0: host "api.example.com" has no ' +
    "namespace → use */api.example.com for all namespaces or ./api.example.com for this one",
    'error istio/sidecar-egress-host egress.0.hosts.1: host "orders" has no domain → use a ' +
    "fully qualified name such as orders.shop.svc.cluster.local",
  ]);
  assertEquals(ofEgress({ hosts: ["./*", "shop/api.example.com"] }), [
    'warning istio/sidecar-egress-host-repeated egress.0.hosts.1: "shop/api.example.com" ' +
    "duplicates or overlaps an earlier host → remove one",
  ]);
  assertEquals(ofEgress({ hosts: ["*/*", "./*"] }), [
    'warning istio/sidecar-egress-host-all egress.0.hosts: "*/*" matches every host, so the ' +
    "other entries are redundant → remove it, or remove the other entries",
  ]);
});

Deno.test("Sidecar: validates the outbound traffic policy and its egress proxy", () => {
  const egressProxy = { host: "*.example.com" };
  assertEquals(findingsFor("Sidecar", { outboundTrafficPolicy: { mode: 3 } }), [
    "error istio/sidecar-outbound-mode outboundTrafficPolicy.mode: ALLOW_ANY_DYNAMIC_DNS can " +
    "only be set mesh-wide → use ALLOW_ANY or REGISTRY_ONLY",
  ]);
  assertEquals(findingsFor("Sidecar", { outboundTrafficPolicy: { egressProxy } }), [
    "error istio/sidecar-egress-proxy-mode outboundTrafficPolicy.egressProxy: an egress proxy " +
    "requires that traffic to unknown destinations is allowed → set mode: ALLOW_ANY",
  ]);
  assertEquals(
    findingsFor("Sidecar", { outboundTrafficPolicy: { mode: "ALLOW_ANY", egressProxy } }),
    [
      "error istio/sidecar-egress-proxy outboundTrafficPolicy.egressProxy.port: egress proxy " +
      "port is required → for example port: { number: 443 }",
      "error istio/sidecar-egress-proxy outboundTrafficPolicy.egressProxy.host: invalid host " +
      'name "*.example.com" → use a fully qualified host without a wildcard',
    ],
  );
});
