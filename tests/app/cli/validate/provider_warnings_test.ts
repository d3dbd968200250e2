/** Tests the warnings about calls that cannot work, from the files to the reported line. */
import { assert, assertEquals } from "@std/assert";
import {
  assertRefuses,
  assertSilent,
  assertWarns,
  EDGE,
  entry,
  findings,
  gateway,
  HOST,
  ingress,
  manifest,
  places,
  refusals,
  rule,
  service,
  SIMPLE,
  simpleOn,
  to,
} from "./providers.ts";

Deno.test("provider warnings: plaintext to an HTTPS port", async () => {
  const subsets = [
    "endpoints: [{ address: 192.0.2.1, labels: { v: a } }]",
    "subsets: { a: { v: a } }",
  ];
  await assertRefuses("pinnace/plaintext-to-https", [
    [service("80:443/HTTP"), "write `tls: false`"],
    [service("80:443/HTTP"), "add `tls: true` to the service, and add the port `443/HTTPS`"],
    [service("443/HTTP"), "write `443/HTTPS`"],
    [service("443/GRPC"), "add `tls: true`"],
    [service("80/HTTP", "endpoints: ['192.0.2.1:8443']"), "add `tls: true`"],
    [service("80:443/HTTP", `subjectAltNames: [${HOST}]`), "add `tls: true`"],
    [
      service("80:443/HTTP") + rule(simpleOn(81)),
      "to the trafficPolicy of DestinationRule shop/own",
    ],
    [entry("{ number: 80, name: p, protocol: http, targetPort: 443 }"), `sni: ${HOST}`],
    [service("80:8443/HTTPS") + EDGE + ingress(to(80)), "write `80:8443/HTTP` and add `tls: true`"],
    [
      service("80:8443/HTTP") + rule(`${SIMPLE}, exportTo: [.]`) + EDGE + ingress(to()),
      'write `exportTo: ["*"]` in DestinationRule shop/own',
    ],
    [service("80:8443/HTTP") + rule(SIMPLE, "client"), "a DestinationRule in namespace shop"],
    [
      service("80/HTTP, 443/HTTPS") +
      manifest("VirtualService", `hosts: [${HOST}], http: [{ ${to(443)} }]`),
      "write `443/HTTP`",
    ],
  ]);
  // The generated rule comes before the wildcard.
  const hiding = service("80:443/HTTP", ...subsets) + rule(SIMPLE, "istio-system", "*.example");
  assertEquals(
    (await refusals(hiding)).map(({ rule, hint }) => [rule, hint!.includes("`tls: true`")]),
    [["pinnace/hidden-wildcard-tls", true], ["pinnace/plaintext-to-https", true]],
  );
});

Deno.test("provider warnings: subjectAltNames without TLS is refused on any plaintext port", async () => {
  const named = service("80:9443/HTTP", `subjectAltNames: [${HOST}]`);
  await assertRefuses("pinnace/plaintext-to-https", [[named, "add `tls: true`"]]);
  await assertSilent([
    `${named}  tls: true\n`,
    `${named}  tls: false\n`,
    named + rule(SIMPLE),
    service("443/HTTPS", `subjectAltNames: [${HOST}]`),
    service("80/HTTP", 'subjectAltNames: ["spiffe://cluster.local/ns/shop/sa/pay"]'),
  ]);
});

Deno.test("provider warnings: TLS inside TLS", async () => {
  await assertWarns("pinnace/tls-inside-tls", [
    [
      service("80:443/HTTP, 443/HTTPS") + rule(SIMPLE),
      "portLevelSettings: [{ port: { number: 80 }",
    ],
    [service("443/HTTPS") + rule(simpleOn(443)), "write `443/HTTP`"],
    [entry("{ number: 443, name: p, protocol: TLS }") + rule(SIMPLE), "`protocol: TCP`"],
    [service("443/HTTPS") + rule(SIMPLE, "istio-system", "*.example"), "remove the rule's `tls`"],
  ]);
});

Deno.test("provider warnings: TLS for a protocol that starts in plaintext", async () => {
  await assertWarns("pinnace/starts-in-plaintext", [
    [service("587/TLS"), "write `587/TCP`"],
    [service("13306:3306/TLS"), "write `13306:3306/TCP`"],
    [entry("{ number: 5432, name: p, protocol: TLS }"), "`protocol: TCP`"],
    [service("5432", "tls: true"), "remove `tls`"],
    [service("13306/MYSQL", "tls: true"), "remove `tls`"],
    [service("3306") + rule(SIMPLE), "DestinationRule shop/own"],
    [service("80/HTTP", "tls: true"), "write `80:443/HTTP`"],
    [service("80/HTTP", "tls: true"), "add the port `443/HTTPS`"],
  ]);
});

Deno.test("provider warnings: a gateway's route that cannot reach its service", async () => {
  const local = service("80/HTTP", "exportTo: [.]");
  const exported = 'exportTo: [".", "istio-system"]';
  await assertWarns("pinnace/gateway-cannot-reach", [
    [local + EDGE + ingress(to()), exported],
    [local + gateway("shop") + ingress(to(), "gateways: [own]"), exported],
    [
      service("80/HTTP") + EDGE + ingress(to(), "gateways: [istio-system/own], exportTo: [.]"),
      exported,
    ],
    [service("80/HTTP, 81/HTTP") + EDGE + ingress(to()), "add `port: { number: 80 }`"],
  ]);
});

Deno.test("provider warnings: none where the call works", async () => {
  const egress = manifest(
    "VirtualService",
    `hosts: [${HOST}], gateways: [mesh, istio-system/own], http: [
      { match: [{ gateways: [mesh] }], ${to(80, "egress.istio-system.svc.cluster.local")} },
      { match: [{ gateways: [istio-system/own] }], ${to(443)} }]`,
  );
  const upgrade = manifest("VirtualService", `hosts: [${HOST}], http: [{ ${to(443)} }]`);
  await assertSilent([
    service("443/GRPC", "endpoints: []"),
    service("80:443/HTTP, 443/HTTPS", "tls: true"),
    service("443/HTTP", "tls: { mode: DISABLE }"),
    service("80:443/HTTP", "tls: false"),
    service("80:443/HTTP, 443/HTTPS", "tls: true", "timeout: 5s"),
    service("80:443/HTTP, 443/HTTPS", "tls: true", "timeout: 5s", "exportTo: ['~']"),
    service("80/HTTP, 443/HTTP", "tls: false") + upgrade,
    service("443/HTTPS, 465/TLS, 587, 6380/TLS"),
    service("443:8443/GRPC", "endpoints: [192.0.2.1]"),
    service("443/GRPC", "endpoints: [192.0.2.1]"),
    service("443/HTTP", "endpoints: ['192.0.2.1:8080']"),
    service("80:443/HTTP, 443/HTTPS") + rule(simpleOn(80)),
    service("80:8443/HTTP") + rule(SIMPLE, "istio-system", "*.example"),
    service("80:8443/HTTP", "exportTo: [client]") + rule(SIMPLE, "client"),
    service("443/HTTPS") + rule("trafficPolicy: { tls: { mode: ISTIO_MUTUAL } }"),
    service("80/HTTP, 443/HTTPS") + rule(SIMPLE) + upgrade,
    service("80:443/HTTP, 443/HTTPS") + rule(simpleOn(443)) + EDGE + egress,
    service("443/HTTPS") + rule(SIMPLE) + EDGE + ingress(to()),
    service("80/HTTP", "exportTo: [., istio-system]") + EDGE + ingress(to()),
    service("80/HTTP", "exportTo: [.]") + gateway("shop", "own") + ingress(to(), "gateways: [own]"),
    service("80/HTTP, 8081/HTTP") + EDGE + ingress(to()),
  ]);
});

Deno.test("provider warnings: a rule that replaces a generated one", async () => {
  const secure = service("80:8443/HTTP", "tls: true");
  const pool = "trafficPolicy: { connectionPool: { tcp: { maxConnections: 1 } } }";
  const subsets = "subsets: [{ name: a, labels: { v: a } }]";
  const versioned = "endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }]";
  const split = service("80/HTTP", versioned, "split: { v1: 1 }");
  const failover = service(
    "80/HTTP",
    "endpoints: [{ address: 192.0.2.1, locality: eu }, { address: 192.0.2.2, locality: us }]",
    "failover: [eu]",
  );
  const hiding = rule(pool, "client", "*.example");
  await assertRefuses("pinnace/plaintext-to-https", [
    [secure + hiding, "narrow the host"],
    [secure.replace("8443", "9443") + hiding, 'narrow the host "*.example"'],
    [
      `${secure}  exportTo: [., client]\n${rule(`${subsets}, exportTo: ["*"]`)}`,
      'write `exportTo: [".","client"]`',
    ],
    [secure + rule(`${subsets}, exportTo: [.]`), 'write `exportTo: ["*"]`'],
    [`${secure}  exportTo: []\n${rule(`${subsets}, exportTo: [.]`)}`, "remove the `exportTo` of"],
  ]);
  await assertWarns("pinnace/destination-rule-rivals", [
    [
      `${split}  exportTo: []\n${rule("subsets: [{ name: all }], exportTo: [.]")}`,
      "remove this rule's `exportTo`",
    ],
    [{ "p.yaml": split, "r.yaml": rule(pool) }, 'write `exportTo: ["*"]`'],
    [failover + rule(pool), "into the service's `trafficPolicy`"],
  ]);
  await assertSilent([
    secure + rule(`${subsets}, exportTo: ["*"]`),
    split + rule(`${pool}, exportTo: ["*"]`),
    split + rule(pool, "client"),
    secure + rule(pool, "shop", "*.example"),
    secure + rule(pool, "istio-system", "*.example"),
    secure + rule(SIMPLE, "client", "*.example"),
    `${secure}  exportTo: [.]\n${rule(pool, "client", "*.example")}`,
  ]);
});

Deno.test("provider warnings: a VirtualService in another file is told to move", async () => {
  const routes = manifest("VirtualService", `hosts: [${HOST}], http: [{ ${to()} }]`);
  const limited = service("80/HTTP", "timeout: 5s");
  const found = await findings({ "p.yaml": limited, "r.yaml": routes }, "envoy");
  const rules = new Set(found.map(({ rule }) => rule));
  assertEquals(rules, new Set(["pinnace/virtual-service-rivals", "view/other-rules"]));
  assert(found.every(({ hint }) => hint!.includes("into the service's file")));
  await assertSilent([limited + routes], "envoy");
});

Deno.test("provider warnings: a wildcard that cannot be called at Envoy's listener", async () => {
  const wildcard = (ports: string, ...keys: string[]): string =>
    service(ports, ...keys).replace(HOST, "'*.store.example'");
  const ports = "ports: [{ number: 80, name: p, protocol: HTTP }]";
  await assertWarns("view/wildcard-loop", [
    [wildcard("443/TLS"), "`resolution: DYNAMIC_DNS`"],
    [wildcard("9092"), "a service for each host"],
    [manifest("ServiceEntry", `hosts: ['*.store.example'], ${ports}`), "`resolution: DYNAMIC_DNS`"],
  ], "envoy");
  await assertSilent([wildcard("443/TLS", "resolution: DYNAMIC_DNS")], "envoy");
  await assertSilent([wildcard("443/TLS")], "sidecar");
});

Deno.test("provider warnings: a wildcard's keys reach other services", async () => {
  const covering = (key: string): string =>
    `${
      service("80/HTTP")
    }- { name: all, hosts: ['*.pay.example'], ports: ['81:443/HTTP'], ${key} }\n`;
  await assertWarns("pinnace/traffic-wildcard", [
    [covering("tls: true"), "their own `tls`"],
  ]);
  await assertRefuses("pinnace/wildcard-route", [
    [covering("timeout: 5s").replace("81:443", "81"), "`timeout: 0`"],
  ]);
});

Deno.test("provider warnings: keys that a kind of client loses are reported at the key", async () => {
  const keys = ["tls: true", "timeout: 5s", "retries: { attempts: 2, retryOn: 5xx }"];
  const text = service("80:8443/HTTP", ...keys);
  const lost = "view/unserved-traffic";
  assertEquals(await places(text), []);
  assertEquals(await places(text, "envoy", "sidecar"), []);
  assertEquals(await places(text, "grpc"), [`6 ${lost}`, `8 ${lost}`]);
  assertEquals(await places(text, "dubbo"), [`6 ${lost}`, "7 view/dubbo-timeout", `8 ${lost}`]);
  assertEquals(await places(text, "ambient"), [6, 7, 8].map((line) => `${line} ambient/waypoint`));
  assertEquals(await places(`${text}  labels: { istio.io/use-waypoint: w }\n`, "ambient"), []);
});

Deno.test("provider warnings: only a gateway's route in another file ignores the split", async () => {
  const endpoints = "endpoints: [{ address: 192.0.2.1, labels: { version: v1 } }]";
  const split = service("80/HTTP", endpoints, "split: { v1: 1 }");
  const routes = EDGE + ingress(to());
  assertEquals(await places(split + routes, "sidecar"), []);
  const apart = { "p.yaml": split, "r.yaml": routes };
  assertEquals(await places(apart, "sidecar"), ["7 mesh/gateway-split"]);
});
