import { assertEquals } from "@std/assert";
import { said } from "../said.ts";

const HTTP = { number: 80, name: "http", protocol: "HTTP" };
const HTTPS = { number: 443, name: "https", protocol: "HTTPS" };
const SELECTOR = { istio: "ingressgateway" };

/** What is said of servers. */
function ofServers(...servers: unknown[]): readonly string[] {
  return said("Gateway", { selector: SELECTOR, servers });
}

/** What is said of TLS on port 443. */
function ofTls(tls: unknown): readonly string[] {
  return ofServers({ port: HTTPS, hosts: ["*"], tls });
}

Deno.test("gateway: its name has no dots", () => {
  const spec = { selector: SELECTOR, servers: [{ port: HTTP, hosts: ["*"] }] };
  assertEquals(said("Gateway", spec, { name: "gate" }), []);
  assertEquals(said("Gateway", spec, { name: "gate.example.com" }), [
    'error istio/gateway-name name: "gate.example.com" cannot be the name of a Gateway → ' +
    "letters, digits and '-', no dots, 63 characters at most: gate-example-com",
  ]);
});

Deno.test("gateway: it has servers with ports and hosts, and a selector", () => {
  assertEquals(said("Gateway", {}), [
    "error istio/gateway-servers servers: a Gateway needs a server → " +
    "servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: [api.example.com] }]",
    "warning pinnace/gateway-selector selector: " +
    "without a selector, every gateway of the mesh opens these ports → " +
    "selector: { istio: ingressgateway }",
  ]);
  assertEquals(ofServers({}), [
    "error istio/gateway-port-required servers.0.port: a server needs a port → " +
    "port: { number: 443, name: https, protocol: HTTPS }",
    'error istio/gateway-host servers.0.hosts: a server needs a host → "*" takes those of every ' +
    "VirtualService",
  ]);
});

Deno.test("gateway: hosts are names in full, wildcards or addresses, and may have a namespace", () => {
  const hosts = ["*", "*.example.com", "shop/api.example.com", "./*", "10.0.0.1"];
  assertEquals(ofServers({ port: HTTP, hosts }), []);
  assertEquals(ofServers({ port: HTTP, hosts: ["orders", "*a.com", "a b/c.com", "~/c.com"] }), [
    'error istio/gateway-host servers.0.hosts.0: the host "orders" has no domain → ' +
    "name it in full: orders.shop.svc.cluster.local",
    'error istio/gateway-host servers.0.hosts.1: the wildcard of "*a.com" is not its whole first ' +
    "label → write *.example.com",
    'error istio/gateway-host servers.0.hosts.2: "a b" is no namespace → ' +
    '"*" is all of them, "." this one, else a name',
    'error istio/gateway-host servers.0.hosts.3: "~" is no namespace → ' +
    '"*" is all of them, "." this one, else a name',
  ]);
});

Deno.test("gateway: a port has a number, a known protocol, a name of its own and no target", () => {
  const wrong = { number: 0, protocol: "HTTP3", targetPort: 8080 };
  assertEquals(ofServers({ port: wrong, hosts: ["*"] }), [
    'error istio/gateway-port-protocol servers.0.port.protocol: Istio knows no protocol "HTTP3" → ' +
    "one of HTTP, HTTPS, HTTP2, GRPC, GRPC-WEB, HTTP_PROXY, TCP, TLS, MONGO, MYSQL, REDIS, UDP",
    "error istio/gateway-port-number servers.0.port.number: 0 is not a port number → 1 to 65535",
    "error istio/gateway-target-port servers.0.port.targetPort: " +
    "a Gateway opens the port itself, so there is no `targetPort` → " +
    "remove it; a VirtualService says where requests go",
    "error istio/gateway-port-name servers.0.port.name: a port needs a name → for example https-443",
  ]);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"] }, { port: HTTP, hosts: ["*"] }), [
    'error istio/gateway-port-name-unique servers.1.port.name: two ports are named "http" → ' +
    "give each server's port a name of its own",
  ]);
});

Deno.test("gateway: a server binds to an address, or with port 0 to a socket", () => {
  const socket = { number: 0, name: "http", protocol: "HTTP" };
  assertEquals(ofServers({ port: socket, hosts: ["*"], bind: "unix:///run/gate.sock" }), []);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], bind: "unix:///run/gate.sock" }), [
    "error istio/gateway-port-number servers.0.port.number: a unix socket has no number → number: 0",
  ]);
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], bind: "gate.example.com" }), [
    'error istio/gateway-bind servers.0.bind: "gate.example.com" is not an IP address → ' +
    "0.0.0.0, 2001:db8::1 or unix:///path",
  ]);
});

Deno.test("gateway: TLS is where the protocol has it, and plain HTTP can be sent there", () => {
  assertEquals(ofServers({ port: HTTP, hosts: ["*"], tls: { httpsRedirect: true } }), []);
  assertEquals(ofServers({ port: HTTPS, hosts: ["*"] }), [
    "error istio/gateway-tls servers.0.tls: port 443 of protocol HTTPS needs `tls` → " +
    "tls: { mode: SIMPLE, credentialName: NAME-OF-SECRET }; or mode PASSTHROUGH",
  ]);
  assertEquals(
    ofServers({ port: HTTP, hosts: ["*"], tls: { mode: "SIMPLE", credentialName: "a" } }),
    [
      "error istio/gateway-tls servers.0.tls: port 80 of protocol HTTP is without TLS → " +
      "protocol HTTPS; or `tls: { httpsRedirect: true }` alone, to send clients there",
    ],
  );
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a", httpsRedirect: true }), [
    "warning istio/gateway-https-redirect servers.0.tls.httpsRedirect: " +
    'only plain HTTP can be redirected to HTTPS, not "HTTPS" → move it to the server of port 80',
  ]);
});

Deno.test("gateway: the certificates of a server are given, and once", () => {
  assertEquals(ofTls({ mode: "MUTUAL" }), [
    "error istio/tls-server-certificate servers.0.tls.serverCertificate: " +
    "TLS of mode MUTUAL needs `serverCertificate` → or `credentialName`, the name of a Secret",
    "error istio/tls-server-certificate servers.0.tls.privateKey: " +
    "TLS of mode MUTUAL needs `privateKey` → or `credentialName`, the name of a Secret",
    "error istio/tls-client-ca servers.0.tls.caCertificates: " +
    "TLS of mode MUTUAL needs the CA that clients are verified by → " +
    "caCertificates: /etc/certs/ca.pem, or `credentialName`",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a", credentialNames: ["a", "b"] }), [
    "error istio/tls-certificate-sources servers.0.tls.credentialNames: the certificates of the " +
    "server are given more than once: credentialName, credentialNames → keep one of them",
  ]);
  assertEquals(ofTls({ mode: "ISTIO_MUTUAL", credentialName: "a" }), [
    "error istio/tls-istio-mutual servers.0.tls.credentialName: " +
    "mode ISTIO_MUTUAL takes Istio's own certificates → " +
    "remove `credentialName`, or choose mode MUTUAL",
  ]);
  assertEquals(ofTls({ credentialName: "a" }), [
    "warning istio/tls-passthrough-certificate servers.0.tls.credentialName: " +
    "mode PASSTHROUGH hands TLS on as it is and needs no certificate → " +
    "remove `credentialName`, or choose mode SIMPLE",
  ]);
  const pair = { serverCertificate: "/cert.pem", privateKey: "/key.pem" };
  assertEquals(ofTls({ mode: "SIMPLE", tlsCertificates: [pair, pair, pair] }), [
    "warning istio/tls-certificates-number servers.0.tls.tlsCertificates.2: " +
    "a server has 2 certificates at most, not 3 → " +
    "one for RSA and one for ECDSA; other hosts are servers of their own",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", ...pair, caCrl: "/crl.pem" }), [
    "error istio/tls-crl servers.0.tls.caCrl: " +
    "TLS of mode SIMPLE asks no client for a certificate that could be revoked → " +
    "remove it, or choose mode MUTUAL",
  ]);
});

Deno.test("gateway: cipher suites are such as Istio knows, each once; operators are left alone", () => {
  const ofSuites = (cipherSuites: string[], more = {}) =>
    ofTls({ mode: "SIMPLE", credentialName: "a", cipherSuites, ...more });
  assertEquals(ofSuites(["ALL", "-AES256-SHA", "@STRENGTH", ""]), []);
  assertEquals(ofSuites(["RC4-SHA", "AES128-SHA", "AES128-SHA"]), [
    'warning istio/tls-cipher-suite servers.0.tls.cipherSuites.0: Istio leaves out the cipher suite "RC4-SHA" → ' +
    "write it in OpenSSL's way, for example ECDHE-RSA-AES128-GCM-SHA256",
    'warning istio/tls-cipher-suite-repeated servers.0.tls.cipherSuites.2: the cipher suite "AES128-SHA" is there ' +
    "twice → remove one",
  ]);
  assertEquals(ofSuites([], { minProtocolVersion: "TLSV1_1", maxProtocolVersion: "TLSV1_0" }), [
    "warning istio/tls-old-version servers.0.tls.minProtocolVersion: " +
    "the ciphers that are used by default are for TLS 1.2 and later → " +
    "add `cipherSuites` that the older version has, or remove it",
    "warning pinnace/tls-versions servers.0.tls.maxProtocolVersion: " +
    "no version is from TLSV1_1 on and up to TLSV1_0: no client gets through → " +
    "exchange the two, or remove one",
  ]);
});
