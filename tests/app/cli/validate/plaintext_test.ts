/** Tests which callers and backends count for `pinnace/plaintext-to-https`. */
import { assertEquals } from "@std/assert";
import {
  assertRefuses,
  EDGE,
  entry,
  findings,
  HOST,
  ingress,
  manifest,
  refusals,
  rule,
  service,
  SIMPLE,
  to,
} from "./providers.ts";

const RULE = "pinnace/plaintext-to-https";
const HTTPS = service("80:8443/HTTP");
const SELECTOR = "workloadSelector: { matchLabels: { app: till } }";
const SECRET = "trafficPolicy: { tls: { mode: SIMPLE, credentialName: ca } }";
const TLS_CHECK = "healthCheck: { http: /, tls: true }";
const SIDECAR = "labels: { security.istio.io/tlsMode: istio }";
const ENTRY = entry("{ number: 80, name: p, protocol: HTTP, targetPort: 8443 }");

async function assertAccepted(inputs: readonly string[]): Promise<void> {
  for (const text of inputs) await findings(text);
}

function selecting(workload: string, ...keys: string[]): string {
  return service("80/HTTP", "workloadSelector: { labels: { app: vm } }", ...keys) +
    manifest("WorkloadEntry", `address: 192.0.2.1, labels: { app: vm }, ${workload}`);
}

/** Sidecars go to an egress gateway, and the gateway to the service. */
function egress(match = "", fields = ""): string {
  return EDGE + manifest(
    "VirtualService",
    `hosts: [${HOST}], gateways: [mesh, istio-system/own], ${fields} http: [
      { match: [{ gateways: [mesh], ${match} }], ${
        to(80, "egress.istio-system.svc.cluster.local")
      } },
      { match: [{ gateways: [istio-system/own] }], ${to(80)} }]`,
  );
}

Deno.test("plaintext: each dialled port counts, by its number or by the file's evidence", async () => {
  await assertRefuses(RULE, [
    [service("80/HTTP", "endpoints: [192.0.2.1, '192.0.2.2:443']"), "endpoints that use port 443"],
    [selecting("ports: { http-80: 8443 }"), "add `tls: true`"],
    [selecting("ports: { http-80: 9443 }", TLS_CHECK), "add `tls: true`"],
    [
      selecting("ports: { http-80: 9443 }").replace("80/HTTP", "80/HTTP, 9443/HTTPS"),
      "add `tls: true`",
    ],
    [selecting("").replace("80/HTTP", "80:443/HTTP"), "add `tls: true`"],
    [service("80:9443/HTTP", TLS_CHECK), "add `tls: true`"],
    [service("80:9443/HTTP, 443:9443/HTTPS"), "add `tls: true`"],
    [
      service("80/HTTP", "endpoints: ['192.0.2.1:9443']", TLS_CHECK),
      "add `tls: true`",
    ],
  ]);
  const byNumber = TLS_CHECK.replace("/", "/, port: 9443");
  const [{ rule: id }] = await refusals(
    service("80/HTTP", "endpoints: ['192.0.2.1:9443']", byNumber),
  );
  assertEquals(id, RULE);
  await assertAccepted([
    selecting("ports: { http-80: 8080 }"),
    service("443/HTTP", "workloadSelector: { labels: { app: pods } }"),
    service("80:8000/HTTP", byNumber),
    service("80:8000/HTTP, 443:9443/HTTPS", TLS_CHECK.replace("/", "/, port: 443")),
    service("6380/TCP", "healthCheck: { tcp: true, tls: true }"),
    service("9000/GRPC", "healthCheck: { grpc: true, tls: true }"),
    service("80:9443/HTTP", TLS_CHECK, "tls: false"),
  ]);
});

Deno.test("plaintext: automatic mutual TLS counts as encrypted", async () => {
  const inMesh = (...endpoints: string[]): string => {
    const listed = endpoints.map((keys, at) => `{ address: 192.0.2.${at + 1}, ${keys} }`);
    return service("80:8443/HTTP", "location: MESH_INTERNAL", `endpoints: [${listed}]`);
  };
  await assertAccepted([
    inMesh(SIDECAR, "serviceAccount: vm"),
    selecting("ports: { http-80: 8443 }, serviceAccount: vm"),
    ENTRY.replace(
      "DNS",
      `STATIC, location: MESH_INTERNAL, endpoints: [{ address: 192.0.2.1, ${SIDECAR} }]`,
    ),
  ]);
  await assertRefuses(
    RULE,
    [
      inMesh(SIDECAR, "weight: 1"),
      inMesh(`serviceAccount: vm, ${SIDECAR.replace(": istio", ": disabled")}`),
      inMesh(SIDECAR).replace("INTERNAL", "EXTERNAL"),
      inMesh(SIDECAR) + rule("trafficPolicy: { tls: { mode: DISABLE } }", "shop", "*.example"),
    ].map((text) => [text, "add `tls: true`"]),
  );
});

Deno.test("plaintext: a service must be encrypted for every caller, and a manifest for any", async () => {
  const partial = [
    [rule(`${SIMPLE}, exportTo: [.]`), "sidecars in other namespaces"],
    [rule(`${SIMPLE}, ${SELECTOR}`), "sidecars in namespace shop"],
    [rule(SIMPLE, "web"), "sidecars in namespace shop"],
    [rule(SECRET), "sidecars in namespace shop"],
  ];
  for (const [text, callers] of partial) {
    const found = (await refusals(HTTPS + text)).filter(({ severity }) => severity === "error");
    assertEquals(found.map((one) => [one.rule, one.message.split(" would")[0]]), [[RULE, callers]]);
    await findings(ENTRY + text);
  }
  await assertAccepted([
    `${HTTPS}  exportTo: [.]\n${rule(`${SIMPLE}, exportTo: [.]`)}`,
    `${HTTPS}  ${SIMPLE}\n${rule(`${SECRET}, ${SELECTOR}`)}`,
    `${HTTPS}  ${SIMPLE}\n${rule(`${SECRET}, ${SELECTOR}`, "istio-system")}`,
    HTTPS + rule(SECRET.replace("ca", "'configmap://shop/ca'")),
  ]);
});

Deno.test("plaintext: only the callers whose route reaches the backend count", async () => {
  const ofGateway = rule(`${SECRET}, ${SELECTOR}`, "istio-system");
  const versions = service(
    "80/HTTP",
    "endpoints: [{ address: 192.0.2.1, labels: { v: a } }, " +
      "{ address: '192.0.2.2:8443', labels: { v: b } }]",
  ) + rule(`subsets: [{ name: a, labels: { v: a } }, { name: b, labels: { v: b }, ${SIMPLE} }]`);
  const routes = (...subsets: string[]): string => {
    const targets = subsets.map((one) =>
      `{ destination: { host: ${HOST}, subset: "${one}" }, weight: 50 }`
    );
    return manifest("VirtualService", `hosts: [${HOST}], http: [{ route: [${targets}] }]`);
  };
  await assertAccepted([
    HTTPS + ofGateway + egress(),
    HTTPS + ofGateway + egress("port: 80"),
    HTTPS + ofGateway + egress().replace(`hosts: [${HOST}]`, "hosts: ['*.pay.example']"),
    HTTPS + rule(`${SECRET}, exportTo: [.]`, "istio-system") + egress(),
    versions + routes("a", "b"),
  ]);
  await assertRefuses(RULE, [
    [HTTPS + egress(), "add `tls: true`"],
    [HTTPS + ofGateway + egress("port: 81"), "in namespace shop"],
    [HTTPS + ofGateway + egress("", "exportTo: [., istio-system],"), "in namespace shop"],
    [versions, "endpoints that use port 8443"],
    [versions + routes("", "b"), "endpoints that use port 8443"],
    [
      service("443/HTTPS") + rule(`${SIMPLE}, exportTo: [.]`) +
      ingress(to(443), "gateways: [mesh]"),
      'write `exportTo: ["*"]`',
    ],
  ]);
});

Deno.test("plaintext: an annotation says that something else encrypts a manifest", async () => {
  const annotated = (text: string, value: string): string =>
    text.replace("name: own", `name: own, annotations: { pinnace-tls: "${value}" }`);
  const routed = entry("{ number: 443, name: p, protocol: HTTPS }") + EDGE + ingress(to());
  await assertRefuses(RULE, [[ENTRY, "BackendTLSPolicy"], [routed, '`pinnace-tls: "false"`']]);
  await assertAccepted([annotated(ENTRY, "false"), annotated(routed, "false")]);
  await assertRefuses("config/value", [[annotated(ENTRY, "true"), "DestinationRule"]]);
});

Deno.test("plaintext: a service cannot ask for TLS by the annotation", async () => {
  const annotated = service("80:9443/HTTP", 'annotations: { pinnace-tls: "true" }');
  await assertRefuses("config/value", [[annotated, "the key `tls`"]]);
});

Deno.test("plaintext: `tls: false` is not offered in place of a service's own TLS", async () => {
  const hidden = `${HTTPS}  tls: true\n${rule("subsets: [{ name: a }]", "web", "*.example")}`;
  const [{ hint }] = await refusals(hidden);
  assertEquals([hint.includes("narrow the host"), hint.includes("tls: false")], [true, false]);
});

const POOL = "trafficPolicy: { connectionPool: { tcp: { maxConnections: 1 } } }";
const SUBSETS = "subsets: [{ name: a, labels: { v: a } }]";

/** Gives each rule a name of its own. */
function rules(...texts: string[]): string {
  return texts.map((text, at) => text.replace("name: own", `name: r${at}`)).join("");
}

Deno.test("plaintext: a rule for some callers hides a wildcard's TLS from the others", async () => {
  const wide = rule(SIMPLE, "shop", "*.example");
  await assertRefuses(RULE, [
    [HTTPS + rules(wide, rule(`${SIMPLE}, exportTo: [bank]`)), 'write `exportTo: ["*"]`'],
    [
      HTTPS + rules(rule(SIMPLE, "istio-system"), rule(`${POOL}, exportTo: [web]`)),
      "trafficPolicy of DestinationRule shop/r1",
    ],
  ]);
  await assertAccepted([
    HTTPS + rules(wide, rule(`${SIMPLE}, exportTo: [.]`)),
    HTTPS + rules(rule(SIMPLE, "istio-system"), rule(`${SIMPLE}, exportTo: [web]`)),
  ]);
});

Deno.test("plaintext: rules for one host must encrypt, whichever of them is older", async () => {
  const routed = manifest(
    "VirtualService",
    `hosts: [${HOST}], http: [{ route: [{ destination: { host: ${HOST}, subset: a } }] }]`,
  );
  const secureSubset = rule(SUBSETS.replace("name: a", `name: a, ${SIMPLE}`));
  const twoCallers = `${HTTPS}  exportTo: [web, bank]\n`;
  const toBoth = rule(`${SIMPLE}, exportTo: [web, bank]`);
  await assertRefuses(RULE, [
    [HTTPS + rules(rule(SIMPLE), rule(POOL)), "of DestinationRule shop/r1 into that of"],
    [ENTRY + rules(rule(SIMPLE), rule(POOL)), "of DestinationRule shop/r1 into that of"],
    [HTTPS + rules(rule(SIMPLE), rule(`${SUBSETS}, exportTo: ["*"]`)), "remove the `exportTo`"],
    [HTTPS + routed + rules(secureSubset, rule(SUBSETS)), "subset a in DestinationRule shop/r1"],
    // Istio merges a rule into an older one for fewer callers, and the others lose it.
    [twoCallers + rules(toBoth, rule(`${SIMPLE}, exportTo: [bank]`)), '["web","bank"]'],
    [
      `${HTTPS}  exportTo: [.]\n  ${SIMPLE}\n${rule(`${SIMPLE}, ${SELECTOR}`)}`,
      "write `exportTo: [shop]` in the service",
    ],
  ]);
  await assertAccepted([
    HTTPS + rules(rule(SIMPLE), rule(SUBSETS)),
    HTTPS + rules(rule(SIMPLE), rule(`${SIMPLE}, exportTo: [web]`)),
    HTTPS + routed + rules(secureSubset, rule(POOL)),
    HTTPS + routed + rules(rule(SIMPLE), rule(SUBSETS)),
    `${HTTPS}  exportTo: [shop]\n  ${SIMPLE}\n${rule(`${SIMPLE}, ${SELECTOR}`)}`,
  ]);
});

Deno.test("plaintext: a service's own TLS shows that any port expects it", async () => {
  const hiding = rule(POOL, "web", "*.example");
  const secure = service("80:9443/HTTP", "tls: true");
  const [secret] = await refusals(service("80:9443/HTTP", SECRET));
  assertEquals([secret.rule, secret.hint.split(" with")[0]], [RULE, "replace `credentialName`"]);
  await assertRefuses(RULE, [
    [service("6379/TCP", "tls: true") + hiding, "narrow the host"],
    [service("80:9443/HTTP", SIMPLE) + hiding, "narrow the host"],
    [
      `${secure}- { name: rest, namespace: web, hosts: ['*.example'], ports: 80/HTTP, resolution: NONE, ${POOL} }`,
      "web/rest",
    ],
  ]);
  await assertAccepted([
    service("80:9443/HTTP", SECRET) + egress(),
    service("80:9443/HTTP", SECRET, "tls: false"),
    `${secure}  exportTo: [.]\n${hiding}`,
    // The callers in `web` get their own service.
    `${secure}- { name: pay, namespace: web, hosts: [${HOST}], ports: 80/HTTP, ${POOL} }\n${hiding}`,
  ]);
});

Deno.test("plaintext: the remedy for a shared host keeps `tls`", async () => {
  const metrics = `- { name: metrics, namespace: shop, hosts: [${HOST}], ports: 9100/HTTP }`;
  const [{ hint }] = await refusals(service("80:9443/HTTP", "tls: true") + metrics);
  assertEquals(hint, "give each its own host, or list all ports in one service");
});

Deno.test("plaintext: a route makes callers of the sidecars in the service's own namespace", async () => {
  const secure = `${HTTPS}  tls: true\n  exportTo: [web]\n`;
  const route = (fields: string): string =>
    manifest("VirtualService", `hosts: [${HOST}], ${fields} http: [{ ${to(80)} }]`);
  await assertRefuses(RULE, [[secure + route(""), "the service's `exportTo`"]]);
  await assertAccepted([secure + route("exportTo: [web],")]);
});
