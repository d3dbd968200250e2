import { assertEquals } from "@std/assert";
import { said } from "../said.ts";

const HTTP = { number: 80, name: "http", protocol: "HTTP" };
const REST = { hosts: ["./*"] };

/** What is said of listeners for what comes in. */
function ofIngress(...ingress: unknown[]): readonly string[] {
  return said("Sidecar", { ingress });
}

/** What is said of listeners for what goes out. */
function ofEgress(...egress: unknown[]): readonly string[] {
  return said("Sidecar", { egress });
}

Deno.test("sidecar: it says something, of workloads by their labels", () => {
  assertEquals(said("Sidecar", { workloadSelector: { labels: { app: "orders" } } }), [
    "error istio/sidecar-empty : the Sidecar says nothing → " +
    'give it `egress`, for example [{ hosts: ["./*", "istio-system/*"] }]',
  ]);
  assertEquals(said("Sidecar", { workloadSelector: {}, egress: [REST] }), [
    "warning istio/selector-empty workloadSelector: " +
    "a selector without labels takes every workload of the namespace → " +
    "give it labels, or remove it",
  ]);
});

Deno.test("sidecar: what comes in comes to a port of its own", () => {
  assertEquals(ofIngress({ defaultEndpoint: ":8080" }), [
    "error istio/sidecar-ingress-port ingress.0.port: " +
    "a listener for what comes in needs a port → " +
    "port: { number: 9080, name: http, protocol: HTTP }",
  ]);
  assertEquals(ofIngress({ port: HTTP }, { port: HTTP, bind: "10.0.0.1" }), [
    "error istio/sidecar-ingress-port-unique ingress.1.port.number: " +
    "two listeners for what comes in have port 80 → remove one",
  ]);
  assertEquals(ofIngress({ port: { ...HTTP, targetPort: 8080 }, bind: "unix:///a" }), [
    "error istio/sidecar-ingress-port ingress.0.port.targetPort: " +
    "a listener of a Sidecar has no `targetPort` → " +
    "`defaultEndpoint` of an ingress listener says where requests go",
    'error istio/sidecar-ingress-bind ingress.0.bind: "unix:///a" is not an IP address → ' +
    "127.0.0.1 or ::1; leave it out for every address",
  ]);
});

Deno.test("sidecar: what comes in goes on within the machine", () => {
  const right = ["127.0.0.1:80", "0.0.0.0:80", "[::1]:80", "[::]:80", ":80", "unix:///a", ":+080"];
  for (const defaultEndpoint of right) {
    assertEquals(ofIngress({ port: HTTP, defaultEndpoint }), [], defaultEndpoint);
  }
  const wrong = ["localhost:80", "127.0.0.1", "::1:80", ":0", ":65536", ":-1", "10.0.0.1:80"];
  for (const defaultEndpoint of wrong) {
    assertEquals(ofIngress({ port: HTTP, defaultEndpoint }), [
      "error istio/sidecar-default-endpoint ingress.0.defaultEndpoint: " +
      `"${defaultEndpoint}" is no endpoint beside the sidecar → ` +
      "127.0.0.1:8080, 0.0.0.0:8080, [::1]:8080, [::]:8080, :8080 or unix:///path",
    ]);
  }
});

Deno.test("sidecar: TLS of what comes in has certificates from files", () => {
  const port = { number: 443, protocol: "HTTPS" };
  assertEquals(ofIngress({ port, tls: { mode: "SIMPLE", credentialName: "a" } }), [
    "error istio/sidecar-ingress-tls ingress.0.tls.credentialName: " +
    "TLS of a Sidecar's listener knows no `credentialName` → " +
    "remove it; certificates are files: serverCertificate, privateKey, caCertificates",
  ]);
  assertEquals(ofIngress({ port, tls: { mode: "ISTIO_MUTUAL" } }), [
    "error istio/sidecar-ingress-tls ingress.0.tls.mode: " +
    "TLS of a Sidecar's listener knows no mode ISTIO_MUTUAL → " +
    "SIMPLE or MUTUAL; a PeerAuthentication asks for Istio's own",
  ]);
  assertEquals(ofIngress({ port: HTTP, tls: {} }), [
    'error istio/sidecar-ingress-tls ingress.0.tls: port 80 of protocol "HTTP" is without TLS → ' +
    "protocol HTTPS or TLS",
  ]);
});

Deno.test("sidecar: settings of HTTP are for ports of HTTP", () => {
  const connectionPool = { http: { maxRetries: 1 } };
  assertEquals(ofIngress({ port: { number: 5432, protocol: "TCP" }, connectionPool }), [
    "warning istio/sidecar-pool-protocol ingress.0.connectionPool.http: " +
    'port 5432 of protocol "TCP" has no settings of HTTP → ' +
    "protocol HTTP, HTTP2 or GRPC; or settings of `tcp` alone",
  ]);
  assertEquals(said("Sidecar", { inboundConnectionPool: {} }), [
    "error istio/connection-pool-empty inboundConnectionPool: the connection pool says nothing → " +
    "give it `tcp` or `http`, or remove it",
  ]);
});

Deno.test("sidecar: what goes out without a port comes last", () => {
  assertEquals(ofEgress({ port: HTTP, ...REST }, REST), []);
  assertEquals(ofEgress(REST, { port: HTTP, ...REST }), [
    "error istio/sidecar-egress-catch-all egress.0: " +
    "a listener without a port takes all that is left, so it comes last → " +
    "move it to the end, or give it a port",
  ]);
});

Deno.test("sidecar: what goes out goes to a port or a socket, each once", () => {
  const socket = { port: { protocol: "HTTP" }, bind: "unix:///a", ...REST };
  assertEquals(ofEgress(socket, { ...socket, bind: "unix:///b" }), []);
  assertEquals(ofEgress(socket, socket, { port: HTTP, ...REST }, { port: HTTP, ...REST }), [
    "error istio/sidecar-egress-port-unique egress.1.port: " +
    'two listeners for what goes out have the socket "unix:///a" → put their hosts into one',
    "error istio/sidecar-egress-port-unique egress.3.port: " +
    "two listeners for what goes out have port 80 → put their hosts into one",
  ]);
  assertEquals(ofEgress({ port: { name: "a_b" }, captureMode: "IPTABLES", ...REST }), [
    'error istio/sidecar-egress-port egress.0.port.name: "a_b" cannot be the name of a port → ' +
    "letters, digits and '-', 63 at most, a letter or digit at either end",
    "error istio/sidecar-egress-bind egress.0.bind: " +
    "a port without a number is a unix socket, and needs its path → " +
    "bind: unix:///path/to/socket; or number: 9080",
    "error istio/sidecar-capture-mode egress.0.captureMode: " +
    "what goes to a unix socket cannot be captured by IPTABLES → NONE or DEFAULT",
  ]);
});

Deno.test("sidecar: hosts have a namespace, and are there once", () => {
  const right = ["./*", "shop2/api.example.com", "*/*.example.org", "~/a.example.com", "~x/*"];
  assertEquals(ofEgress({ hosts: right }), []);
  assertEquals(ofEgress({ hosts: ["api.example.com", "a/orders"] }), [
    'error istio/sidecar-egress-host egress.0.hosts.0: "api.example.com" does not say of which ' +
    "namespace the host is → write */api.example.com for every namespace, " +
    "./api.example.com for this one",
    'error istio/sidecar-egress-host egress.0.hosts.1: the host "orders" has no domain → ' +
    "name it in full: orders.shop.svc.cluster.local",
  ]);
  assertEquals(ofEgress({ hosts: ["./*", "shop/api.example.com"] }), [
    'warning istio/sidecar-egress-host-repeated egress.0.hosts.1: "shop/api.example.com" is among ' +
    "the hosts already, by itself or by a wildcard → remove one",
  ]);
  assertEquals(ofEgress({ hosts: ["*/*", "./*"] }), [
    'warning istio/sidecar-egress-host-all egress.0.hosts: "*/*" is every host there is, so the ' +
    "others add nothing → let it stand alone, or remove it",
  ]);
});

Deno.test("sidecar: unknown hosts are let out through a proxy only where they are let out", () => {
  const egressProxy = { host: "*.example.com" };
  assertEquals(said("Sidecar", { outboundTrafficPolicy: { mode: 3 } }), [
    "error istio/sidecar-outbound-mode outboundTrafficPolicy.mode: " +
    "ALLOW_ANY_DYNAMIC_DNS is for the mesh as a whole → ALLOW_ANY or REGISTRY_ONLY",
  ]);
  assertEquals(said("Sidecar", { outboundTrafficPolicy: { egressProxy } }), [
    "error istio/sidecar-egress-proxy-mode outboundTrafficPolicy.egressProxy: " +
    "only what is allowed out without being known can be sent through a proxy → mode: ALLOW_ANY",
  ]);
  assertEquals(said("Sidecar", { outboundTrafficPolicy: { mode: "ALLOW_ANY", egressProxy } }), [
    "error istio/sidecar-egress-proxy outboundTrafficPolicy.egressProxy.port: " +
    "the proxy needs a port → port: { number: 443 }",
    "error istio/sidecar-egress-proxy outboundTrafficPolicy.egressProxy.host: " +
    '"*.example.com" is not the name of a host → one host in full, without a wildcard',
  ]);
});
