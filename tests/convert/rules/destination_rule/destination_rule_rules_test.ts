import { assertEquals } from "@std/assert";
import { said } from "../said.ts";
import { cpuTime } from "../../../cpu_time.ts";

const HOST = "api.example.com";

/** What is said of a policy for the host. */
function ofPolicy(trafficPolicy: unknown): readonly string[] {
  return said("DestinationRule", { host: HOST, trafficPolicy });
}

/** What is said of a load balancer. */
function ofBalancer(loadBalancer: unknown): readonly string[] {
  const outlierDetection = { consecutive5xxErrors: 5 };
  return ofPolicy({ loadBalancer, outlierDetection });
}

Deno.test("destination rule: the host is a domain name, with a wildcard or without", () => {
  assertEquals(said("DestinationRule", { host: "*.example.com" }), []);
  assertEquals(said("DestinationRule", { host: "*" }), []);
  assertEquals(said("DestinationRule", {}), [
    "error istio/destination-host host: the rule needs a host → " +
    "the host of a service in full, or with a wildcard: *.example.com",
  ]);
  assertEquals(said("DestinationRule", { host: "orders" }), [
    'warning pinnace/short-host host: the host "orders" has no domain: Istio adds namespace "shop" ' +
    "and the domain of the cluster → name it in full, as the service names it",
  ]);
});

Deno.test("destination rule: subsets have names of their own and labels that workloads can have", () => {
  const subsets = [{ name: "v1.2" }, { name: "v2", labels: { "a b": "c" } }, { name: "v2" }];
  assertEquals(said("DestinationRule", { host: HOST, subsets }), [
    'error istio/subset-name subsets.0.name: "v1.2" cannot be the name of a subset → ' +
    "letters, digits and '-', 63 at most, a letter or digit at either end",
    'error istio/subset-name-unique subsets.2.name: two subsets are named "v2" → ' +
    "give each a name of its own",
    'error istio/subset-labels subsets.1.labels.a b: "a b" cannot be the key of a label',
  ]);
});

Deno.test("destination rule: one with a selector is for its own namespace only, and nobody's is none", () => {
  const workloadSelector = { matchLabels: { app: "orders" } };
  const ofExport = (exportTo: string[], more = {}) =>
    said("DestinationRule", { host: HOST, exportTo, ...more });
  assertEquals(ofExport([".", "istio-system"]), []);
  assertEquals(ofExport(["shop"], { workloadSelector }), []);
  assertEquals(ofExport(["*"], { workloadSelector }), [
    "error istio/selector-export-to exportTo: a rule with a selector is for its own namespace only" +
    ' → exportTo: ["."]',
  ]);
  assertEquals(ofExport(["~"]), [
    'error istio/export-to exportTo.0: only a service can be shown to nobody ("~") → ' +
    '"*" is all of them, "." this one, else a name',
  ]);
});

Deno.test("destination rule: a policy says something, wherever it stands", () => {
  const hint = "give it loadBalancer, connectionPool, outlierDetection, tls, or remove it";
  assertEquals(ofPolicy({}), [
    `error istio/traffic-policy-empty trafficPolicy: the policy says nothing → ${hint}`,
  ]);
  const subsets = [{
    name: "v1",
    trafficPolicy: { portLevelSettings: [{ port: { number: 80 } }] },
  }];
  assertEquals(said("DestinationRule", { host: HOST, subsets }), [
    "error istio/traffic-policy-empty subsets.0.trafficPolicy.portLevelSettings.0: " +
    `the policy says nothing → ${hint}`,
  ]);
  assertEquals(ofPolicy({ portLevelSettings: [{ tls: {} }] }), [
    "error istio/port-policy-port trafficPolicy.portLevelSettings.0: " +
    "the policy of a port does not say which → port: { number: 80 }",
  ]);
  assertEquals(ofPolicy({ retryBudget: {} }), []);
});

Deno.test("destination rule: durations are whole milliseconds; only TCP may idle for ever", () => {
  const tcp = { connectTimeout: "0s", idleTimeout: "0s", tcpKeepalive: { time: "1.0005s" } };
  assertEquals(ofPolicy({ connectionPool: { tcp } }), [
    "error istio/duration trafficPolicy.connectionPool.tcp.connectTimeout: " +
    "a duration is a millisecond at least → write 1ms, 30s, 5m or 1.5h",
    "error istio/duration trafficPolicy.connectionPool.tcp.tcpKeepalive.time: " +
    "Istio takes no part of a millisecond → write 1ms, 30s, 5m or 1.5h",
  ]);
});

Deno.test("destination rule: a connection pool has limits that are none below 0", () => {
  assertEquals(ofPolicy({ connectionPool: {} }), [
    "error istio/connection-pool-empty trafficPolicy.connectionPool: " +
    "the connection pool says nothing → give it `tcp` or `http`, or remove it",
  ]);
  const http = { maxRetries: -1, h2UpgradePolicy: "UPGRADE", useClientProtocol: true };
  assertEquals(ofPolicy({ connectionPool: { http: { ...http, http2KeepAlive: {} } } }), [
    "error istio/connection-pool-limit trafficPolicy.connectionPool.http.maxRetries: " +
    "-1 is no limit → a number above 0; 0 is the default of the field",
    "error istio/connection-pool-upgrade trafficPolicy.connectionPool.http.useClientProtocol: " +
    "connections are either upgraded to HTTP/2 or of the client's protocol, not both → " +
    "remove `h2UpgradePolicy: UPGRADE` or `useClientProtocol`",
    "error istio/connection-pool-keep-alive trafficPolicy.connectionPool.http.http2KeepAlive: " +
    "keep-alive of HTTP/2 needs `interval` → interval: 30s",
    "error istio/connection-pool-keep-alive trafficPolicy.connectionPool.http.http2KeepAlive: " +
    "keep-alive of HTTP/2 needs `timeout` → timeout: 10s",
  ]);
});

Deno.test("destination rule: outlier detection counts failures to connect only when told apart", () => {
  assertEquals(ofPolicy({ outlierDetection: { consecutiveLocalOriginFailures: 5 } }), [
    "error istio/outlier-local-failures " +
    "trafficPolicy.outlierDetection.consecutiveLocalOriginFailures: " +
    "failures to connect are not counted apart from those of the server → " +
    "add splitExternalLocalOriginErrors: true",
  ]);
  assertEquals(ofPolicy({ outlierDetection: { maxEjectionPercent: 101, consecutiveErrors: 1 } }), [
    "error istio/outlier-percentage trafficPolicy.outlierDetection.maxEjectionPercent: " +
    "101 is no percentage → 0 to 100",
    "warning istio/outlier-consecutive-errors trafficPolicy.outlierDetection.consecutiveErrors: " +
    "`consecutiveErrors` is out of use → consecutiveGatewayErrors or consecutive5xxErrors",
  ]);
});

Deno.test("destination rule: a consistent hash has a named cookie and a table of prime size", () => {
  const at = "trafficPolicy.loadBalancer.consistentHash";
  const attributes = [{ name: "a" }, { name: "a" }, {}];
  assertEquals(ofBalancer({ consistentHash: { httpCookie: { attributes } } }), [
    `error istio/hash-cookie-name ${at}.httpCookie.name: a cookie needs a name`,
    `error istio/hash-cookie-attribute ${at}.httpCookie.attributes.2.name: ` +
    "an attribute of a cookie needs a name → for example SameSite",
    `error istio/hash-cookie-attribute ${at}.httpCookie.attributes.1.name: ` +
    'the attribute "a" is there twice → remove one',
  ]);
  const hint = "a prime number below 5000011; Envoy's own is 65537";
  const sizes: [number, string[]][] = [
    [65537, []],
    [65536, [
      `error istio/maglev-table-size ${at}.maglev.tableSize: 65536 is not a prime number → ${hint}`,
    ]],
    [5000011, [
      `error istio/maglev-table-size ${at}.maglev.tableSize: ` +
      `a table of 5000011 is more than Envoy takes → ${hint}`,
    ]],
  ];
  for (const [tableSize, expected] of sizes) {
    assertEquals(ofBalancer({ consistentHash: { maglev: { tableSize } } }), expected);
  }
});

Deno.test("destination rule: a prime of 64 bits is answered at once", () => {
  const started = cpuTime();
  const maglev = { tableSize: "18446744073709551557" };
  assertEquals(ofBalancer({ consistentHash: { maglev } }).length, 1);
  assertEquals(cpuTime() - started < 1000, true);
});

Deno.test("destination rule: warming up has a duration, and is of two load balancers", () => {
  assertEquals(ofBalancer({ warmup: { aggression: 0, minimumPercent: 101 } }), [
    "error istio/warmup trafficPolicy.loadBalancer.warmup: `warmup` needs a duration → duration: 30s",
    "error istio/warmup trafficPolicy.loadBalancer.warmup.minimumPercent: " +
    "101 is no percentage → 0 to 100",
    "error istio/warmup trafficPolicy.loadBalancer.warmup.aggression: " +
    "an aggression of 0 never warms up → above 0; 1 grows evenly",
  ]);
  assertEquals(ofBalancer({ simple: "RANDOM", warmup: { duration: "30s" } }), [
    "warning pinnace/warmup-ignored trafficPolicy.loadBalancer.warmup: " +
    "with RANDOM, new endpoints get their full share at once → " +
    "ROUND_ROBIN and LEAST_REQUEST warm up",
  ]);
  assertEquals(ofBalancer({ simple: "ROUND_ROBIN", warmup: { duration: "30s" } }), []);
});

Deno.test("destination rule: TLS has certificates of one origin, and uses them", () => {
  const ofTls = (tls: unknown, more = {}) =>
    said("DestinationRule", { host: HOST, trafficPolicy: { tls }, ...more });
  assertEquals(ofTls({ mode: "MUTUAL", privateKey: "/key.pem" }), [
    "error istio/tls-mutual-certificate trafficPolicy.tls.clientCertificate: " +
    "TLS of mode MUTUAL needs `clientCertificate` → " +
    "or `credentialName`; ISTIO_MUTUAL takes Istio's own certificates",
  ]);
  const workloadSelector = { matchLabels: { app: "client" } };
  const both = { mode: "SIMPLE", credentialName: "a", caCertificates: "/ca.pem" };
  assertEquals(ofTls(both, { workloadSelector }), [
    "error istio/tls-credential-or-files trafficPolicy.tls.caCertificates: " +
    "certificates come from `credentialName` or from files, not both → " +
    "remove `caCertificates` or `credentialName`",
  ]);
  const unverified = { mode: "SIMPLE", insecureSkipVerify: true, subjectAltNames: ["a"] };
  assertEquals(ofTls(unverified), [
    "error istio/tls-skip-verify trafficPolicy.tls.subjectAltNames: " +
    "`subjectAltNames` says what to verify, `insecureSkipVerify` to verify nothing → " +
    "remove one of them",
  ]);
  assertEquals(ofTls({ credentialName: "configmap://other/ca", mode: "SIMPLE" }), [
    "error istio/tls-config-map trafficPolicy.tls.credentialName: " +
    '"configmap://other/ca" is no ConfigMap of namespace "shop" → write configmap://shop/NAME',
  ]);
  assertEquals(ofTls({ mode: "ISTIO_MUTUAL", caCertificates: "/ca.pem" }), [
    "warning pinnace/tls-ignored trafficPolicy.tls.caCertificates: " +
    "mode ISTIO_MUTUAL takes Istio's own certificates and leaves caCertificates aside → " +
    "mode SIMPLE, or MUTUAL with a certificate of one's own",
  ]);
  assertEquals(ofTls({ mode: "SIMPLE", credentialName: "a" }), [
    "warning pinnace/tls-gateway-credential trafficPolicy.tls.credentialName: " +
    "without a `workloadSelector` only gateways use the credential; " +
    "sidecars leave TLS out and send plain text → " +
    "select the workloads that are to use it, or name files",
  ]);
});

Deno.test("destination rule: a tunnel goes to one host, and has no PROXY protocol besides", () => {
  const tunnel = { protocol: "GET", targetHost: "*.example.com", targetPort: 443 };
  assertEquals(ofPolicy({ tunnel, proxyProtocol: { version: 2 } }), [
    "error istio/tunnel-or-proxy-protocol trafficPolicy.proxyProtocol: " +
    "a connection is either tunnelled or begins with the PROXY protocol, not both → " +
    "remove `tunnel` or `proxyProtocol`",
    "error istio/tunnel trafficPolicy.tunnel.protocol: " +
    '"GET" is no protocol of a tunnel → CONNECT or POST',
    "error istio/tunnel trafficPolicy.tunnel.targetHost: " +
    '"*.example.com" is neither a domain name nor an IP address → ' +
    "where the far end of the tunnel goes to: api.example.com or 10.0.0.1",
    "error istio/proxy-protocol-version trafficPolicy.proxyProtocol.version: " +
    "the PROXY protocol has no version 2 → V1 or V2",
  ]);
});
