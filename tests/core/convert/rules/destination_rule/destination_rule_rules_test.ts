import { assertEquals } from "@std/assert";
import { findingsFor } from "../findings.ts";

const HOST = "api.example.com";

function ofPolicy(trafficPolicy: unknown): readonly string[] {
  return findingsFor("DestinationRule", { host: HOST, trafficPolicy });
}

function ofBalancer(loadBalancer: unknown): readonly string[] {
  const outlierDetection = { consecutive5xxErrors: 5 };
  return ofPolicy({ loadBalancer, outlierDetection });
}

Deno.test("DestinationRule: the host must be a domain name or wildcard", () => {
  assertEquals(findingsFor("DestinationRule", { host: "*.example.com" }), []);
  assertEquals(findingsFor("DestinationRule", { host: "*" }), []);
  assertEquals(findingsFor("DestinationRule", {}), [
    "error istio/destination-host host: host is required → use a fully qualified service " +
    "host, or a wildcard such as *.example.com",
  ]);
  assertEquals(findingsFor("DestinationRule", { host: "orders" }), []);
});

Deno.test("DestinationRule: subsets need unique, valid names and valid labels", () => {
  const subsets = [{ name: "v1.2" }, { name: "v2", labels: { "a b": "c" } }, { name: "v2" }];
  assertEquals(findingsFor("DestinationRule", { host: HOST, subsets }), [
    'error istio/subset-name subsets.0.name: invalid subset name "v1.2" → use at most 63 ' +
    "letters, digits and '-', starting and ending with a letter or digit",
    'error istio/subset-name-unique subsets.2.name: duplicate subset name "v2" → give each ' +
    "subset a unique name",
    'error istio/subset-labels subsets.1.labels.a b: invalid label key "a b"',
  ]);
});

Deno.test("DestinationRule: restricts exportTo with a selector and rejects ~", () => {
  const workloadSelector = { matchLabels: { app: "orders" } };
  const ofExport = (exportTo: string[], more = {}) =>
    findingsFor("DestinationRule", { host: HOST, exportTo, ...more });
  assertEquals(ofExport([".", "istio-system"]), []);
  assertEquals(ofExport(["shop"], { workloadSelector }), []);
  assertEquals(ofExport(["*"], { workloadSelector }), [
    "error istio/selector-export-to exportTo: a rule with a selector can only be exported to " +
    'its own namespace → set exportTo: ["."]',
  ]);
  assertEquals(ofExport(["~"]), [
    'error istio/export-to exportTo.0: only a service can be exported to no namespace ("~") → ' +
    'use "*" for all namespaces, "." for this one, or a name',
  ]);
});

Deno.test("DestinationRule: rejects an empty traffic policy at any level", () => {
  const hint = "set one of loadBalancer, connectionPool, outlierDetection, tls, or remove it";
  assertEquals(ofPolicy({}), [
    `error istio/traffic-policy-empty trafficPolicy: traffic policy is empty → ${hint}`,
  ]);
  const subsets = [{
    name: "v1",
    trafficPolicy: { portLevelSettings: [{ port: { number: 80 } }] },
  }];
  assertEquals(findingsFor("DestinationRule", { host: HOST, subsets }), [
    "error istio/traffic-policy-empty subsets.0.trafficPolicy.portLevelSettings.0: " +
    `traffic policy is empty → ${hint}`,
  ]);
  assertEquals(ofPolicy({ portLevelSettings: [{ tls: {} }] }), [
    "error istio/port-policy-port trafficPolicy.portLevelSettings.0: port-level policy has no " +
    "port → for example port: { number: 80 }",
  ]);
  assertEquals(ofPolicy({ retryBudget: {} }), []);
});

Deno.test("DestinationRule: durations are whole milliseconds; the TCP idle timeout may be 0", () => {
  const tcp = { connectTimeout: "0s", idleTimeout: "0s", tcpKeepalive: { time: "1.0005s" } };
  assertEquals(ofPolicy({ connectionPool: { tcp } }), [
    "error istio/duration trafficPolicy.connectionPool.tcp.connectTimeout: duration must be " +
    "at least 1ms → use a value such as 1ms, 30s, 5m or 1.5h",
    "error istio/duration trafficPolicy.connectionPool.tcp.tcpKeepalive.time: duration must " +
    "be a whole number of milliseconds → use a value such as 1ms, 30s, 5m or 1.5h",
  ]);
});

Deno.test("DestinationRule: validates connection pool settings", () => {
  assertEquals(ofPolicy({ connectionPool: {} }), [
    "error istio/connection-pool-empty trafficPolicy.connectionPool: connection pool is empty " +
    "→ set `tcp` or `http`, or remove it",
  ]);
  const http = { maxRetries: -1, h2UpgradePolicy: "UPGRADE", useClientProtocol: true };
  assertEquals(ofPolicy({ connectionPool: { http: { ...http, http2KeepAlive: {} } } }), [
    "error istio/connection-pool-limit trafficPolicy.connectionPool.http.maxRetries: invalid " +
    "limit -1 → use a positive number, or 0 for the default",
    "error istio/connection-pool-upgrade trafficPolicy.connectionPool.http.useClientProtocol: " +
    "cannot both upgrade connections to HTTP/2 and preserve the client's protocol → remove " +
    "`h2UpgradePolicy: UPGRADE` or `useClientProtocol`",
    "error istio/connection-pool-keep-alive trafficPolicy.connectionPool.http.http2KeepAlive: " +
    "HTTP/2 keepalive requires `interval` → for example interval: 30s",
    "error istio/connection-pool-keep-alive trafficPolicy.connectionPool.http.http2KeepAlive: " +
    "HTTP/2 keepalive requires `timeout` → for example timeout: 10s",
  ]);
});

Deno.test("DestinationRule: validates outlier detection settings", () => {
  assertEquals(ofPolicy({ outlierDetection: { consecutiveLocalOriginFailures: 5 } }), [
    "error istio/outlier-local-failures " +
    "trafficPolicy.outlierDetection.consecutiveLocalOriginFailures: local origin failures are " +
    "not counted separately from upstream errors → add splitExternalLocalOriginErrors: true",
  ]);
  assertEquals(ofPolicy({ outlierDetection: { maxEjectionPercent: 101, consecutiveErrors: 1 } }), [
    "error istio/outlier-percentage trafficPolicy.outlierDetection.maxEjectionPercent: " +
    "invalid percentage 101 → use 0 to 100",
    "warning istio/outlier-consecutive-errors " +
    "trafficPolicy.outlierDetection.consecutiveErrors: `consecutiveErrors` is deprecated → " +
    "use consecutiveGatewayErrors or consecutive5xxErrors",
  ]);
});

Deno.test("DestinationRule: consistent hashing needs a named cookie and a prime table size", () => {
  const at = "trafficPolicy.loadBalancer.consistentHash";
  const attributes = [{ name: "a" }, { name: "a" }, {}];
  assertEquals(ofBalancer({ consistentHash: { httpCookie: { attributes } } }), [
    `error istio/hash-cookie-name ${at}.httpCookie.name: cookie name is required`,
    `error istio/hash-cookie-attribute ${at}.httpCookie.attributes.2.name: cookie attribute ` +
    "name is required → for example SameSite",
    `error istio/hash-cookie-attribute ${at}.httpCookie.attributes.1.name: duplicate cookie ` +
    'attribute "a" → remove one',
  ]);
  const hint = "use a prime below 5000011; Envoy's default is 65537";
  const sizes: [number, string[]][] = [
    [65537, []],
    [65536, [
      `error istio/maglev-table-size ${at}.maglev.tableSize: 65536 is not a prime number → ${hint}`,
    ]],
    [5000011, [
      `error istio/maglev-table-size ${at}.maglev.tableSize: ` +
      `table size 5000011 exceeds Envoy's limit → ${hint}`,
    ]],
  ];
  for (const [tableSize, expected] of sizes) {
    assertEquals(ofBalancer({ consistentHash: { maglev: { tableSize } } }), expected);
  }
});

Deno.test("DestinationRule: rejects a 64-bit prime table size without testing its divisors", () => {
  // Trial division would take hours.
  const maglev = { tableSize: "18446744073709551557" };
  assertEquals(ofBalancer({ consistentHash: { maglev } }).length, 1);
});

Deno.test("DestinationRule: warmup needs a duration and a load balancer that supports it", () => {
  assertEquals(ofBalancer({ warmup: { aggression: 0, minimumPercent: 101 } }), [
    "error istio/warmup trafficPolicy.loadBalancer.warmup: `warmup` requires a duration → for " +
    "example duration: 30s",
    "error istio/warmup trafficPolicy.loadBalancer.warmup.minimumPercent: invalid percentage " +
    "101 → use 0 to 100",
    "error istio/warmup trafficPolicy.loadBalancer.warmup.aggression: invalid aggression 0 → " +
    "use a value above 0; 1 ramps up linearly",
  ]);
  assertEquals(ofBalancer({ simple: "RANDOM", warmup: { duration: "30s" } }), [
    "warning pinnace/warmup-ignored trafficPolicy.loadBalancer.warmup: with RANDOM, new " +
    "endpoints get their full share of traffic immediately → use ROUND_ROBIN or " +
    "LEAST_REQUEST, which support warmup",
  ]);
  assertEquals(ofBalancer({ simple: "ROUND_ROBIN", warmup: { duration: "30s" } }), []);
});

Deno.test("DestinationRule: rejects missing, conflicting and unused TLS settings", () => {
  const ofTls = (tls: unknown, more = {}) =>
    findingsFor("DestinationRule", { host: HOST, trafficPolicy: { tls }, ...more });
  assertEquals(ofTls({ mode: "MUTUAL", privateKey: "/key.pem" }), [
    "error istio/tls-mutual-certificate trafficPolicy.tls.clientCertificate: TLS mode MUTUAL " +
    "requires `clientCertificate` → set it or `credentialName`, or use ISTIO_MUTUAL for " +
    "Istio's certificates",
  ]);
  const workloadSelector = { matchLabels: { app: "client" } };
  const both = { mode: "SIMPLE", credentialName: "a", caCertificates: "/ca.pem" };
  assertEquals(ofTls(both, { workloadSelector }), [
    "error istio/tls-credential-or-files trafficPolicy.tls.caCertificates: `credentialName` " +
    "cannot be combined with certificate files → remove `caCertificates` or `credentialName`",
  ]);
  const unverified = { mode: "SIMPLE", insecureSkipVerify: true, subjectAltNames: ["a"] };
  assertEquals(ofTls(unverified), [
    "error istio/tls-skip-verify trafficPolicy.tls.subjectAltNames: `subjectAltNames` " +
    "conflicts with `insecureSkipVerify`, which disables verification → remove one of them",
  ]);
  assertEquals(ofTls({ credentialName: "configmap://other/ca", mode: "SIMPLE" }), [
    'error istio/tls-config-map trafficPolicy.tls.credentialName: "configmap://other/ca" does ' +
    'not name a ConfigMap in namespace "shop" → use configmap://shop/NAME',
  ]);
  assertEquals(ofTls({ mode: "ISTIO_MUTUAL", caCertificates: "/ca.pem" }), [
    "warning pinnace/tls-ignored trafficPolicy.tls.caCertificates: mode ISTIO_MUTUAL uses " +
    "Istio's certificates and ignores caCertificates → use mode SIMPLE, or MUTUAL with your " +
    "own certificate",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a" }), [
    "warning pinnace/tls-gateway-credential trafficPolicy.tls.credentialName: without a " +
    "`workloadSelector`, only gateways use the credential; sidecars skip TLS and send " +
    "plaintext → select the workloads that should use it, or use certificate files",
  ]);
});

Deno.test("DestinationRule: a tunnel needs one host and excludes the PROXY protocol", () => {
  const tunnel = { protocol: "GET", targetHost: "*.example.com", targetPort: 443 };
  assertEquals(ofPolicy({ tunnel, proxyProtocol: { version: 2 } }), [
    "error istio/tunnel-or-proxy-protocol trafficPolicy.proxyProtocol: tunneling and the " +
    "PROXY protocol cannot be combined → remove `tunnel` or `proxyProtocol`",
    'error istio/tunnel trafficPolicy.tunnel.protocol: unsupported tunnel protocol "GET" → ' +
    "use CONNECT or POST",
    'error istio/tunnel trafficPolicy.tunnel.targetHost: "*.example.com" is neither a domain ' +
    "name nor an IP address → set the tunnel's final destination, such as api.example.com or " +
    "10.0.0.1",
    "error istio/proxy-protocol-version trafficPolicy.proxyProtocol.version: unknown PROXY " +
    "protocol version 2 → use V1 or V2",
  ]);
});
