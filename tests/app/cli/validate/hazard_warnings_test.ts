/** Tests the warnings about valid settings that do harm: where they apply, and their remedies. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { folder, pinnace } from "../command.ts";
import {
  assertSilent,
  assertWarns,
  EDGE,
  entry,
  findings,
  HOST,
  manifest,
  places,
  refusals,
  rule,
  service,
  SIMPLE,
  simpleOn,
  to,
} from "./providers.ts";

const TWO = "endpoints: [192.0.2.1, 192.0.2.2]";
const VERSIONS = "endpoints: [{ address: 192.0.2.1, labels: { version: v1 }, locality: eu }, " +
  "{ address: 192.0.2.2, labels: { version: v2 }, locality: us }]";
const SPLIT = "split: { v1: 100, v2: 0 }";
const TO_443 = "{ number: 80, name: http, protocol: HTTP, targetPort: 443 }";
const HIDDEN_TLS = "pinnace/hidden-wildcard-tls";
const SINK = "sinks: 127.0.0.1:1\n";
const TUNNEL = "sinks: [{ address: 127.0.0.1:1, tls: tls, tunnel: true }]\n";

function routes(http: string, fields = ""): string {
  return manifest("VirtualService", `hosts: [${HOST}], ${fields} http: [${http}]`);
}

/** Returns the rules that begin with `prefix`, also if the file names certificates that are missing. */
async function rulesOf(text: string, kind: string, prefix: string): Promise<string[]> {
  await using dir = await folder({ "p.yaml": text });
  const { stdout } = await pinnace("validate", dir.path, "--as", kind, "-o", "json");
  const found: { rule: string }[] = JSON.parse(stdout).findings;
  return found.map(({ rule }) => rule).filter((rule) => rule.startsWith(prefix));
}

/** Asserts that each service gets the finding, and none once its first printed line is added. */
async function assertLineCures(id: string, services: readonly string[], rest = ""): Promise<void> {
  for (const text of services) {
    const found =
      await (id === HIDDEN_TLS ? refusals(text + rest) : findings(text + rest, "istio"));
    assertEquals(found.map(({ rule }) => rule), [id], text);
    const line = /write `([^`]+)`/.exec(found[0]!.hint!)![1];
    await assertSilent([`${text}  ${line}\n${rest}`]);
  }
}

Deno.test("hazards: TLS to port 443 of a host that lacks that port", async () => {
  const id = "pinnace/missing-https-port";
  const secure = service("80:443/HTTP", "tls: true");
  await assertWarns(id, [
    [secure, "add `443/HTTPS`"],
    [service("80:443/GRPC, 81:443/HTTP", "tls: true", TWO), "add `443/HTTPS`"],
    [service("80/HTTP", "tls: true", "endpoints: ['192.0.2.1:443']"), 'write `"80:443/HTTP"`'],
    [service("80:443/HTTP", SIMPLE), "move the `tls` of `trafficPolicy`"],
    [entry(TO_443) + rule(simpleOn(80)), "add `{ number: 443, name: https, protocol: HTTPS }`"],
    [entry(TO_443) + rule(SIMPLE), "move the `tls` of DestinationRule shop/own"],
  ]);
  const [listed] = await findings(service("80:443/HTTP", "tls: true", TWO), "istio");
  assertEquals(listed!.hint, "add `443/HTTPS` to `ports`");
  assertEquals(await places(secure), [`5 ${id}`]);
  assertEquals(await rulesOf(secure + SINK, "envoy", id), [id]);
  await assertSilent([secure], "envoy");
  const generated =
    "services: [{ name: a, ports: 80:443/HTTP, endpoints: a.example, tls: true }]\n";
  await assertSilent([
    service("80:443/HTTP, 443/HTTPS", "tls: true"),
    service("80:8443/HTTP", "tls: true"),
    service("80:443/HTTP", "tls: { mode: DISABLE }"),
    service("80:443/HTTP", "tls: true", "resolution: NONE"),
    service("80:443/HTTP", "tls: true", "exportTo: ['~']"),
    service(
      "80:443/HTTP",
      "tls: true",
      "labels: { networking.istio.io/enable-autoallocate-ip: 'false' }",
    ),
    service("80:443/HTTP", "tls: true", "addresses: 192.0.2.1", "endpoints: 192.0.2.1"),
    secure.replace(HOST, "'*.pay.example'"),
    secure.replace(HOST, "api.shop.svc.cluster.local"),
    service("443/HTTPS") + entry(TO_443) + rule(simpleOn(80)),
    generated,
    `${generated}defaults: { domain: mesh.example, clusterDomain: cluster.local }\n`,
    entry(`${TO_443}, { number: 443, name: https, protocol: HTTPS }`) + rule(simpleOn(80)),
  ]);
});

Deno.test("hazards: a timeout that ends a request before its retry", async () => {
  const id = "pinnace/timeout-before-retry";
  const pool = (...keys: string[]): string => service("80/HTTP", TWO, ...keys);
  const connect = (time: string): string =>
    `trafficPolicy: { connectionPool: { tcp: { connectTimeout: ${time} } } }`;
  await assertLineCures(id, [
    pool("timeout: 5s"),
    pool("timeout: 10s", "retries: 2"),
    pool("timeout: 500ms", "retries: { attempts: 1, retryOn: gateway-error }"),
    pool("timeout: 5s", "retries: { attempts: 2, perTryTimeout: 5s }"),
    pool("timeout: 5s", "retries: { attempts: 2, perTryTimeout: 1s }"),
    service("80/HTTP", VERSIONS, "failover: [eu]", "timeout: 5s"),
  ]);
  const listed =
    `hosts: [${HOST}], resolution: STATIC, ports: [{ number: 80, name: p, protocol: HTTP }],
    endpoints: [{ address: 192.0.2.1 }, { address: 192.0.2.2 }]`;
  const limited = routes(`{ timeout: 2s, ${to()} }`);
  const otherPort =
    "portLevelSettings: [{ port: { number: 80 }, loadBalancer: { simple: RANDOM } }]";
  await assertWarns(id, [
    [pool("timeout: 20s", connect("30s")), "connectTimeout: 1s"],
    [pool("timeout: 5s", connect("1s").replace(/ }$/, `, ${otherPort} }`)), "`portLevelSettings`"],
    [pool("timeout: 5s") + rule(connect("8s")), "in DestinationRule shop/own"],
    [pool() + limited, "in the service"],
    [manifest("ServiceEntry", listed) + limited, "in a DestinationRule for"],
  ]);
  assertEquals(await places(pool("timeout: 5s")), [`7 ${id}`]);
  assertEquals(await places(pool("timeout: 5s"), "envoy"), [`7 ${id}`]);
  await assertSilent([pool("timeout: 6s")], "envoy");
  await assertSilent([pool("timeout: 1s")], "grpc");
  await assertSilent([
    pool("timeout: 11s"),
    pool("timeout: 0"),
    pool("timeout: 5s", "healthCheck: { tcp: true }"),
    `${pool("timeout: 5s")}defaults: { healthCheck: { tcp: true } }\n`,
    pool("healthCheck: { tcp: true }") + limited,
    pool("timeout: 5s", "retries: 0"),
    pool("timeout: 5s", "retries: { attempts: 2, retryOn: '503' }"),
    pool("timeout: 5s") + rule(connect("1s")),
    pool("timeout: 5s") + rule(connect("1s"), "istio-system", "*.example"),
    pool("timeout: 5s") + routes(`{ timeout: 30s, ${to()} }`),
    `${pool("timeout: 5s")}- { name: b, namespace: shop, hosts: '*.example', ports: 80/HTTP, ${
      connect("1s")
    } }\n`.replace("timeout: 5s", `timeout: 5s\n  ${connect("2s")}`),
    service("80/HTTP", "endpoints: [192.0.2.1]", "timeout: 5s"),
    service(
      "80/HTTP",
      "endpoints: [192.0.2.1, { address: 192.0.2.2, drain: true }]",
      "timeout: 5s",
    ),
    service("80/HTTP", VERSIONS, SPLIT, "timeout: 5s"),
  ]);
  assertEquals(await rulesOf(pool("timeout: 5s") + TUNNEL, "istio", id), []);
  assertEquals(await rulesOf(pool("timeout: 5s", "tunnel: false") + TUNNEL, "istio", id), [id]);
});

Deno.test("hazards: a route that ends the sticky sessions of a port", async () => {
  const id = "pinnace/sticky-port-lost";
  const sticky = "loadBalancer: { consistentHash: { httpHeaderName: x-user } }";
  const ofPort = `portLevelSettings: [{ port: { number: 80 }, ${sticky} }]`;
  const policy = (...fields: string[]): string => `trafficPolicy: { ${fields.join(", ")} }`;
  const cart = (...keys: string[]): string => service("80/HTTP", VERSIONS, ...keys);
  const byAddress = "loadBalancer: { consistentHash: { useSourceIp: true } }";
  await assertWarns(
    id,
    [
      cart(policy(ofPort), "timeout: 30s"),
      cart(policy(ofPort), "retries: 1"),
      cart(policy(ofPort), SPLIT),
      service("80:8443/HTTP", TWO, policy(ofPort), "timeout: 30s", "tls: true"),
      cart(policy(byAddress, ofPort), "timeout: 30s"),
      cart(policy(ofPort)) + routes(`{ ${to()} }`),
      cart("timeout: 30s") + rule(policy(ofPort)),
    ].map((text) => [text, "at the top level of `trafficPolicy`"]),
  );
  assertEquals(await places(cart(policy(ofPort), "timeout: 30s")), [`7 ${id}`]);
  await assertSilent([cart(policy(ofPort), "timeout: 30s")], "envoy");
  await assertSilent([
    cart(policy(ofPort)),
    service("80/HTTP, 81/HTTP", VERSIONS, policy(ofPort), "timeout: 30s"),
    cart(policy(sticky), "timeout: 30s"),
    service("80:8443/HTTP", TWO, policy(sticky), "timeout: 30s", "tls: true"),
    cart(policy(sticky, ofPort), SPLIT),
    service("80/HTTP", TWO, policy(ofPort), "timeout: 30s") + routes(`{ ${to(80)} }`),
    service("80/TCP", VERSIONS, SPLIT, policy(ofPort.replace(sticky, byAddress))),
  ]);
});

Deno.test("hazards: a file that every sidecar would wait for", async () => {
  const id = "pinnace/tls-file-everywhere";
  const own = (tls: string, ...keys: string[]): string =>
    service("80:8443/HTTP", `tls: { ${tls} }`, ...keys);
  const ca = "caCertificates: /own.crt";
  const policy = `trafficPolicy: { tls: { mode: SIMPLE, ${ca} } }`;
  await assertLineCures(id, [
    own(ca),
    own("clientCertificate: /a.crt, privateKey: /a.key"),
    service("80:8443/HTTP", policy),
  ]);
  await assertLineCures(id, [service("80:8443/HTTP")], rule(policy));
  const plain = entry("{ number: 81, name: p, protocol: HTTP }");
  await assertWarns(id, [
    [own(ca, "exportTo: []"), "in the service shop/pay"],
    [plain + rule(policy, "istio-system", "*.example"), "in ServiceEntry shop/own"],
  ]);
  assertEquals(await places(own(ca)), [`6 ${id}`]);
  await assertSilent([own(ca)], "envoy");
  await assertSilent([
    own("caCertificates: system"),
    own("caCertificates: /etc/ssl/certs/ca-certificates.crt"),
    own("credentialName: 'configmap://shop/ca'"),
    own(ca, "exportTo: [., web]"),
    plain + rule(`${policy}, exportTo: [.]`),
    plain + rule(`${policy}, workloadSelector: { matchLabels: { a: b } }`),
    plain + rule(policy, "client"),
  ]);
});

Deno.test("hazards: a CA credential, a proxy's port and a missing value", async () => {
  const credential = "trafficPolicy: { tls: { mode: SIMPLE, caCertCredentialName: ca } }";
  const port = "80:8443/HTTP";
  await assertWarns("pinnace/tls-ca-credential", [
    [service(port, "tls: { caCertCredentialName: ca }"), "`caCertificates: /etc/ssl/own-ca.crt`"],
    [service(port, "tls: { caCertCredentialName: ca, caCertificates: system }"), "remove it"],
    [service(port, credential), "`caCertificates: "],
    [service(port) + rule(credential), "`caCertificates: "],
  ]);
  await assertWarns("pinnace/http-proxy-port", [
    [service("3128/HTTP_PROXY"), "`3128/TCP`"],
    [service("80:3128/http_proxy"), "`80:3128/TCP`"],
    [entry("{ number: 3128, name: p, protocol: HTTP_PROXY }"), "`protocol: TCP`"],
  ]);
  await assertWarns("pinnace/placeholder-address", [
    [service("80/HTTP", "endpoints: [192.0.2.1, None]"), "remove the endpoint"],
    [service("80/HTTP", "endpoints: ['None:8080']"), "remove the endpoint"],
    [service("80/HTTP", "endpoints: [{ address: undefined }]"), "remove the endpoint"],
  ]);
  await assertSilent([
    service(port, "trafficPolicy: { tls: { mode: SIMPLE } }") +
    rule(`${credential}, workloadSelector: { matchLabels: { a: b } }`),
    service("3128/TCP"),
    service("80/HTTP", "endpoints: [none.example, nonesuch]"),
  ]);
});

Deno.test("hazards: a generated rule that hides a wildcard's TLS is refused", async () => {
  const id = HIDDEN_TLS;
  const split = (ports: string, ...keys: string[]): string =>
    service(ports, VERSIONS, SPLIT, ...keys);
  const wildcard = (fields: string, host = "*.example"): string => rule(fields, "shop", host);
  const sticky = "trafficPolicy: { loadBalancer: { simple: RANDOM } }";
  const generatedHost = split("81/HTTP").replace(`  hosts: [${HOST}]\n`, "");
  await assertLineCures(id, [
    split("81/HTTP"),
    service("81/HTTP", sticky),
    generatedHost,
  ], wildcard(SIMPLE, "*"));
  await assertLineCures(id, [split("81/HTTP, 82/HTTP")], wildcard(simpleOn(81)));
  await assertLineCures(id, [split("81/HTTP")], wildcard(SIMPLE.replace("SIMPLE", "ISTIO_MUTUAL")));
  const covering =
    "- { name: all, namespace: shop, hosts: '*.example', ports: 81/HTTP, tls: true }\n";
  await assertLineCures(id, [split("81/HTTP")], covering);
  const [found] = await refusals(split("81/HTTP") + wildcard(SIMPLE));
  assertStringIncludes(found!.message, "may not be encrypted");
  assertStringIncludes(found!.message, "shop/own");
  await assertSilent([
    service("81/HTTP") + wildcard(SIMPLE),
    split("81/HTTP", "tls: { mode: DISABLE }") + wildcard(SIMPLE),
    split("81/HTTP", "tls: false") + wildcard(SIMPLE),
    split("81/TLS") + wildcard(SIMPLE),
    split("81/HTTP") + wildcard(simpleOn(82)),
    split("81/HTTP") + wildcard(sticky),
    split("81/HTTP") + wildcard(SIMPLE.replace("SIMPLE", "DISABLE")),
    split("81/HTTP", "exportTo: [.]") + wildcard(`${SIMPLE}, exportTo: [web]`),
    split("81/HTTP") + wildcard(SIMPLE) + wildcard(sticky, "*.pay.example").replace("own", "near"),
  ]);
});

Deno.test("hazards: a generated rule that hides the TLS of istio-system is refused", async () => {
  const split = service("81/HTTP", VERSIONS, SPLIT);
  const meshWide = (fields: string, host = "*.example"): string =>
    rule(fields, "istio-system", host);
  const sticky = "trafficPolicy: { loadBalancer: { simple: RANDOM } }";
  await assertLineCures(HIDDEN_TLS, [split, service("81/HTTP", sticky)], meshWide(SIMPLE));
  assertEquals(await rulesOf(split + meshWide(SIMPLE, HOST), "istio", HIDDEN_TLS), [HIDDEN_TLS]);
  const neighbours = [
    service("81/HTTP") + meshWide(SIMPLE),
    service("81/HTTP", VERSIONS, SPLIT, "tls: false") + meshWide(SIMPLE),
    split + meshWide(sticky),
    split + meshWide(`${SIMPLE}, exportTo: [.]`),
    split + meshWide(`${SIMPLE}, workloadSelector: { matchLabels: { istio: egressgateway } }`),
    split + meshWide(SIMPLE) + rule(sticky, "shop", "*.example"),
    split + rule(SIMPLE, "web", "*.example"),
  ];
  for (const text of neighbours) assertEquals(await rulesOf(text, "istio", HIDDEN_TLS), [], text);
});

Deno.test("hazards: own routes that leave requests to 404", async () => {
  const split = service("80/HTTP", VERSIONS, SPLIT);
  const matching = (match: string, route = to()): string => `{ match: [{ ${match} }], ${route} }`;
  const beta = matching("headers: { beta: { exact: a } }");
  const green = beta.replace(HOST, `${HOST}, subset: v2`);
  const says404 = async (text: string): Promise<boolean[]> =>
    (await findings(text, "istio")).filter(({ rule }) => rule === "pinnace/route-keys-lost")
      .map(({ message }) => message.includes("other requests get 404"));
  for (const http of [beta, green, `${beta}, ${matching("sourceNamespace: web")}`]) {
    assertEquals(await says404(split + routes(http)), [true], http);
    await assertSilent([split + routes(`${http}, { ${to()} }`)]);
  }
  await assertSilent([split + routes(`${green}, ${matching("uri: { prefix: / }")}`)]);
  // These requests keep a route, only not the split.
  for (const http of [matching("port: 81"), `{ ${to().replace(HOST, `${HOST}, subset: v2`)} }`]) {
    assertEquals(await says404(split + routes(http)), [false], http);
  }
});

Deno.test("hazards: a route through an egress gateway keeps the keys", async () => {
  const limited = service("80/HTTP", VERSIONS, SPLIT, "timeout: 2s") + EDGE;
  const egress = to(8081, "egress.istio-system.svc.cluster.local");
  const first = `{ match: [{ gateways: [mesh] }], ${egress} }`;
  const second = `{ match: [{ gateways: [istio-system/own], port: 8081 }], ${to(80)} }`;
  const apart = routes(second, "gateways: [istio-system/own],").replace(
    "name: own",
    "name: second",
  );
  await assertSilent([
    limited + routes(`${first}, ${second}`, "gateways: [mesh, istio-system/own],"),
    limited + routes(first) + apart,
  ]);
  await assertWarns("pinnace/route-keys-lost", [
    [limited + routes(first), "put the gateway's route in this file"],
    [limited + routes(first) + apart.replace(HOST, "www.example"), "put the gateway's route"],
  ]);
});

const WAYPOINT = "labels: { istio.io/use-waypoint: w }";

Deno.test("ambient: validate says that it cannot see the cluster", async () => {
  await using dir = await folder({ "p.yaml": service("80:8443/HTTP", "tls: true", WAYPOINT) });
  const { code, stderr } = await pinnace("validate", dir.path, "--as", "ambient", "--strict");
  assertEquals(code, 0);
  assertStringIncludes(stderr, "cannot see the cluster; `pinnace ping");
  await assertWarns(
    "ambient/waypoint",
    [[service("80/HTTP", "retries: 1"), "`pinnace ping`"]],
    "ambient",
  );
});

Deno.test("ambient: what a waypoint cannot do", async () => {
  const names = VERSIONS.replaceAll(/192\.0\.2\.(\d)/g, "vm$1.example");
  const named = (...keys: string[]): string => service("80/HTTP", names, WAYPOINT, ...keys);
  const id = "ambient/dns-endpoints";
  await assertWarns(id, [
    [named(SPLIT), "by IP address"],
    [named("failover: [eu]"), "by IP address"],
    [named() + rule("subsets: [{ name: a, labels: { version: v1 } }]"), "by IP address"],
  ], "ambient");
  assertEquals(await rulesOf(named(SPLIT) + TUNNEL, "ambient", id), []);
  assertEquals(await rulesOf(named(SPLIT, "tunnel: false") + TUNNEL, "ambient", id), [id]);
  assertEquals(await rulesOf(named("split: { v1: 100 }").replace("v2", "v1"), "ambient", id), []);
  const byAddress = service("80/HTTP", VERSIONS, WAYPOINT, SPLIT, "failover: [eu]");
  assertEquals(await rulesOf(byAddress, "ambient", id), []);
  const wildcard = service("443/TLS", WAYPOINT).replace(HOST, "'*.pay.example'");
  await assertWarns("ambient/wildcard", [[wildcard, "`resolution: DYNAMIC_DNS`"]], "ambient");
  await assertSilent([
    named(),
    named("failover: [eu]").replace("locality: us", "locality: eu"),
    `${wildcard}  resolution: DYNAMIC_DNS\n`,
    `${wildcard}  addresses: 198.51.100.0/24\n`,
  ], "ambient");
});

Deno.test("ambient: exportTo must have the waypoint's namespace", async () => {
  const labels = WAYPOINT.replace(" }", ", istio.io/use-waypoint-namespace: egress }");
  const bound = (...keys: string[]): string => service("81/HTTP", labels, ...keys);
  const said = async (text: string): Promise<(readonly [boolean, string | undefined])[]> =>
    (await findings(text, "ambient")).filter(({ rule }) => rule === "ambient/waypoint-namespace")
      .map(({ message, hint }) => [message.includes("requests are not encrypted"), hint]);
  const hint = 'write `exportTo: [".", "egress"]`';
  assertEquals(await said(bound("tls: true", "exportTo: [.]")), [[true, hint]]);
  assertEquals(await said(bound("retries: 1", "exportTo: [.]")), [[false, hint]]);
  assertEquals(await said(bound() + rule(`${SIMPLE}, exportTo: [.]`)), [[true, hint]]);
  assertEquals(await said(bound("tls: true", "exportTo: [., egress]")), []);
  assertEquals(await said(bound("tls: true")), []);
  assertEquals(await said(bound("tls: true", "exportTo: [.]").replace("egress", "shop")), []);
});

Deno.test("hazards: TLS on a TCP port with a virtual IP needs DNS capture", async () => {
  const id = "pinnace/tls-needs-dns-capture";
  const unaddressed = service("6379/TCP", "tls: true");
  const cache = unaddressed.replace("addresses: []", "addresses: [auto]");
  const [{ rule: found, severity, message, line }] = await findings(cache);
  assertEquals([found, severity, line, message.includes("plaintext")], [id, "note", 5, true]);
  assertEquals(await places(cache.replace("  tls: true\n", "") + rule(SIMPLE)), [`5 ${id}`]);
  await assertSilent([cache], "envoy");
  await assertSilent([
    unaddressed,
    cache.replace("  tls: true\n", ""),
    cache.replace("/TCP", "/HTTP"),
    cache.replace(/hosts: .*/, "endpoints: [cache.example]"),
    cache.replace("[auto]", "[192.0.2.0/24]\n  resolution: NONE"),
  ]);
});
