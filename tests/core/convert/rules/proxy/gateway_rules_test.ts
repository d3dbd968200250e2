import { assertEquals } from "@std/assert";
import { findingsFor } from "../findings.ts";

const HTTP = { number: 80, name: "http", protocol: "HTTP" };
const HTTPS = { number: 443, name: "https", protocol: "HTTPS" };
const SELECTOR = { istio: "ingressgateway" };

function ofServers(...servers: unknown[]): readonly string[] {
  return findingsFor("Gateway", { selector: SELECTOR, servers });
}

/** Returns the findings for these TLS settings on an HTTPS server. */
function ofTls(tls: unknown): readonly string[] {
  return ofServers({ port: HTTPS, hosts: ["*"], tls });
}

Deno.test("Gateway: rejects a name with dots", () => {
  const spec = { selector: SELECTOR, servers: [{ port: HTTP, hosts: ["*"] }] };
  assertEquals(findingsFor("Gateway", spec, { name: "gate" }), []);
  assertEquals(findingsFor("Gateway", spec, { name: "gate.example.com" }), [
    'error istio/gateway-name name: invalid Gateway name "gate.example.com" → use at most 63 ' +
    "letters, digits and '-', without dots, for example gate-example-com",
  ]);
});

Deno.test("Gateway: needs a selector and servers with ports and hosts", () => {
  assertEquals(findingsFor("Gateway", {}), [
    "error istio/gateway-servers servers: at least one server is required → add servers: [{ " +
    "port: { number: 80, name: http, protocol: HTTP }, hosts: [api.example.com] }]",
    "warning pinnace/gateway-selector selector: without a selector, every gateway in the mesh " +
    "opens these ports → for example selector: { istio: ingressgateway }",
  ]);
  assertEquals(ofServers({}), [
    "error istio/gateway-port-required servers.0.port: server port is required → for example " +
    "port: { number: 443, name: https, protocol: HTTPS }",
    'error istio/gateway-host servers.0.hosts: a server requires at least one host → use "*" ' +
    "to accept the hosts of every VirtualService",
  ]);
});

Deno.test("Gateway: hosts are FQDNs, wildcards or addresses with an optional namespace", () => {
  const hosts = ["*", "*.example.com", "shop/api.example.com", "./*", "10.0.0.1"];
  assertEquals(ofServers({ port: HTTP, hosts }), []);
  assertEquals(ofServers({ port: HTTP, hosts: ["orders", "*a.com", "a b/c.com", "~/c.com"] }), [
    'error istio/gateway-host servers.0.hosts.0: host "orders" has no domain → use a fully ' +
    "qualified name such as orders.shop.svc.cluster.local",
    'error istio/gateway-host servers.0.hosts.1: the wildcard in "*a.com" must be the entire ' +
    "first label → use the form *.example.com",
    'error istio/gateway-host servers.0.hosts.2: invalid namespace "a b" → use "*" for all ' +
    'namespaces, "." for this one, or a name',
    'error istio/gateway-host servers.0.hosts.3: invalid namespace "~" → use "*" for all ' +
    'namespaces, "." for this one, or a name',
  ]);
});

Deno.test("Gateway: a port needs a number, a known protocol, a unique name and no targetPort", () => {
  const wrong = { number: 0, protocol: "HTTP3", targetPort: 8080 };
  assertEquals(ofServers({ port: wrong, hosts: ["*"] }), [
    'error istio/gateway-port-protocol servers.0.port.protocol: unknown protocol "HTTP3" → ' +
    "use one of HTTP, HTTPS, HTTP2, GRPC, GRPC-WEB, HTTP_PROXY, TCP, TLS, MONGO, MYSQL, " +
    "REDIS, UDP",
    "error istio/gateway-port-number servers.0.port.number: invalid port number 0 → use 1 to " +
    "65535",
    "error istio/gateway-target-port servers.0.port.targetPort: `targetPort` is not supported " +
    "on a Gateway, which opens the port itself → remove it; use a VirtualService to route " +
    "requests",
    "error istio/gateway-port-name servers.0.port.name: port name is required → for example " +
    "https-443",
  ]);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"] }, { port: HTTP, hosts: ["*"] }), [
    'error istio/gateway-port-name-unique servers.1.port.name: duplicate port name "http" → ' +
    "give each server's port a unique name",
  ]);
});

Deno.test("Gateway: a server binds to an IP address, or to a Unix socket with port 0", () => {
  const socket = { number: 0, name: "http", protocol: "HTTP" };
  assertEquals(ofServers({ port: socket, hosts: ["*"], bind: "unix:///run/gate.sock" }), []);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], bind: "unix:///run/gate.sock" }), [
    "error istio/gateway-port-number servers.0.port.number: a unix socket cannot have a port " +
    "number → set number: 0",
  ]);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], bind: "gate.example.com" }), [
    'error istio/gateway-bind servers.0.bind: "gate.example.com" is not an IP address → use ' +
    "an address such as 0.0.0.0, 2001:db8::1 or unix:///path",
  ]);
});

Deno.test("Gateway: TLS settings must match the protocol, and only HTTP can redirect", () => {
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], tls: { httpsRedirect: true } }), []);
  assertEquals(ofServers({ port: HTTPS, hosts: ["*"] }), [
    "error istio/gateway-tls servers.0.tls: port 443 with protocol HTTPS requires `tls` → add " +
    "tls: { mode: SIMPLE, credentialName: NAME-OF-SECRET }, or use mode PASSTHROUGH",
  ]);
  assertEquals(
    ofServers({ port: HTTP, hosts: ["*"], tls: { mode: "SIMPLE", credentialName: "a" } }),
    [
      "error istio/gateway-tls servers.0.tls: port 80 with protocol HTTP does not support TLS " +
      "settings → use protocol HTTPS, or set only `tls: { httpsRedirect: true }` to redirect " +
      "clients",
    ],
  );
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a", httpsRedirect: true }), [
    "warning istio/gateway-https-redirect servers.0.tls.httpsRedirect: only plain HTTP can be " +
    'redirected to HTTPS, not "HTTPS" → move it to the server for port 80',
  ]);
});

Deno.test("Gateway: server certificates need exactly one source that suits the mode", () => {
  assertEquals(ofTls({ mode: "MUTUAL" }), [
    "error istio/tls-server-certificate servers.0.tls.serverCertificate: TLS mode MUTUAL " +
    "requires `serverCertificate` → set it, or set `credentialName` to the name of a Secret",
    "error istio/tls-server-certificate servers.0.tls.privateKey: TLS mode MUTUAL requires " +
    "`privateKey` → set it, or set `credentialName` to the name of a Secret",
    "error istio/tls-client-ca servers.0.tls.caCertificates: TLS mode MUTUAL requires a CA to " +
    "verify clients → set caCertificates: /etc/certs/ca.pem, or `credentialName`",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a", credentialNames: ["a", "b"] }), [
    "error istio/tls-certificate-sources servers.0.tls.credentialNames: server certificates " +
    "have more than one source: credentialName, credentialNames → keep one of them",
  ]);
  assertEquals(ofTls({ mode: "ISTIO_MUTUAL", credentialName: "a" }), [
    "error istio/tls-istio-mutual servers.0.tls.credentialName: mode ISTIO_MUTUAL uses " +
    "Istio's certificates → remove `credentialName`, or use mode MUTUAL",
  ]);
  assertEquals(ofTls({ credentialName: "a" }), [
    "warning istio/tls-passthrough-certificate servers.0.tls.credentialName: mode PASSTHROUGH " +
    "does not terminate TLS and needs no certificate → remove `credentialName`, or use mode " +
    "SIMPLE",
  ]);
  const pair = { serverCertificate: "/cert.pem", privateKey: "/key.pem" };
  assertEquals(ofTls({ mode: "SIMPLE", tlsCertificates: [pair, pair, pair] }), [
    "warning istio/tls-certificates-number servers.0.tls.tlsCertificates.2: a server can have " +
    "at most 2 certificates, found 3 → use one for RSA and one for ECDSA; define separate " +
    "servers for other hosts",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", ...pair, caCrl: "/crl.pem" }), [
    "error istio/tls-crl servers.0.tls.caCrl: TLS mode SIMPLE requests no client certificate, " +
    "so a revocation list does not apply → remove it, or use mode MUTUAL",
  ]);
});

Deno.test("Gateway: validates cipher suites and TLS versions, ignoring OpenSSL operators", () => {
  const ofSuites = (cipherSuites: string[], more = {}) =>
    ofTls({ mode: "SIMPLE", credentialName: "a", cipherSuites, ...more });
  assertEquals(ofSuites(["ALL", "-AES256-SHA", "@STRENGTH", ""]), []);
  assertEquals(ofSuites(["RC4-SHA", "AES128-SHA", "AES128-SHA"]), [
    "warning istio/tls-cipher-suite servers.0.tls.cipherSuites.0: Istio ignores cipher suite " +
    '"RC4-SHA" → use the OpenSSL name, for example ECDHE-RSA-AES128-GCM-SHA256',
    "warning istio/tls-cipher-suite-repeated servers.0.tls.cipherSuites.2: duplicate cipher " +
    'suite "AES128-SHA" → remove one',
  ]);
  assertEquals(ofSuites([], { minProtocolVersion: "TLSV1_1", maxProtocolVersion: "TLSV1_0" }), [
    "warning istio/tls-old-version servers.0.tls.minProtocolVersion: the default cipher " +
    "suites require TLS 1.2 or later → add `cipherSuites` that the older version supports, or " +
    "remove the minimum version",
    "warning pinnace/tls-versions servers.0.tls.maxProtocolVersion: minimum version TLSV1_1 " +
    "is above maximum version TLSV1_0: no client can connect → swap the two, or remove one",
  ]);
});
