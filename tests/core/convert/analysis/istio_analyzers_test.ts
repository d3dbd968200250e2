/** Tests cross-object checks that mirror Istio's analyzers. Test names give the analyzer code. */
import { assertEquals } from "@std/assert";
import { findingsFor } from "./findings.ts";

const entry = (name: string, more: string, namespace = "shop") =>
  `{ kind: ServiceEntry, name: ${name}, namespace: ${namespace}, spec: { hosts: [a.example.com], ${more} } }\n---\n`;
const port = (protocol: string) =>
  `ports: [{ number: 80, name: p, protocol: ${protocol} }], resolution: DNS`;

Deno.test("analysis: reports duplicate namespace-wide Telemetry or ProxyConfig [IST0160]", () => {
  for (const kind of ["Telemetry", "ProxyConfig"]) {
    const object = (name: string, spec = "{}", namespace = "shop") =>
      `{ kind: ${kind}, name: ${name}, namespace: ${namespace}, spec: ${spec} }\n---\n`;
    assertEquals(
      findingsFor(object("a") + object("b")),
      ["a", "b"].map((name, i) =>
        `${kind} ${name} : shop/${["b", "a"][i]} also selects every workload in shop; Istio ` +
        `applies only one ${kind}, and the choice is unspecified [pinnace/selector-rivals]`
      ),
    );
    assertEquals(findingsFor(object("a") + object("b", "{}", "pay")), []);
    assertEquals(
      findingsFor(object("a") + object("b", "{ selector: { matchLabels: { app: b } } }")),
      [],
    );
  }
  const telemetry = (name: string, service: string) =>
    `{ kind: Telemetry, name: ${name}, spec: { targetRefs: [{ kind: Service, name: ${service} }] } }\n---\n`;
  assertEquals(
    findingsFor(telemetry("a", "x") + telemetry("b", "y")),
    [],
    "each targets a different service",
  );
});

Deno.test("analysis: reports conflicting protocols on one host and port [IST0177]", () => {
  const rule = "sidecars use only one of the two [pinnace/service-entry-protocols]";
  assertEquals(findingsFor(entry("a", port("HTTP")) + entry("b", port("tls"), "pay")), [
    `ServiceEntry a ports.0.protocol: pay/b declares "a.example.com" on port 80 as TLS, not HTTP; ${rule}`,
    `ServiceEntry b ports.0.protocol: shop/a declares "a.example.com" on port 80 as HTTP, not TLS; ${rule}`,
  ]);
  assertEquals(findingsFor(entry("a", port("HTTP")) + entry("b", port("http"))), []);
  assertEquals(
    findingsFor(entry("a", port("TCP")) + entry("b", port('""'))),
    [],
    "TCP is the default",
  );
  const hidden = (name: string, protocol: string, exportTo: string) =>
    entry(name, `${port(protocol)}, exportTo: [${exportTo}]`);
  assertEquals(findingsFor(hidden("a", "HTTP", "x") + hidden("b", "TLS", "y")), []);
  assertEquals(findingsFor(hidden("a", "HTTP", "x, z") + hidden("b", "TLS", "y, z")).length, 2);
  assertEquals(findingsFor(hidden("a", "HTTP", "x") + entry("b", port("TLS"))).length, 2);
});

const gateway = (name: string, hosts: string, more = "", namespace = "edge") =>
  `{ kind: Gateway, name: ${name}, namespace: ${namespace}, spec: { selector: { istio: e }, servers: [{ hosts: [${hosts}], port: { number: 443, name: p, protocol: HTTPS }${more} }] } }\n---\n`;
const virtual = (name: string) =>
  `{ kind: VirtualService, name: v, spec: { hosts: [b.example.com], gateways: [${name}], http: [{ redirect: { uri: / } }] } }`;

Deno.test("analysis: a Gateway host applies only to the namespaces it names [IST0132]", () => {
  const message = 'VirtualService v hosts.0: Gateway edge/g serves "b.example.com", but not for ' +
    "VirtualServices in namespace shop [pinnace/host-not-in-gateway]";
  assertEquals(findingsFor(gateway("g", "other/b.example.com") + virtual("edge/g")), [message]);
  assertEquals(findingsFor(gateway("g", "./b.example.com") + virtual("edge/g")), [message]);
  for (
    const hosts of ["shop/b.example.com", '"*/*.example.com"', 'other/b.example.com, "shop/*"']
  ) {
    assertEquals(findingsFor(gateway("g", hosts) + virtual("edge/g")), [], hosts);
  }
  assertEquals(findingsFor(gateway("g", "./b.example.com", "", "shop") + virtual("g")), []);
});

Deno.test("analysis: resolves legacy and ./ Gateway references", () => {
  for (const name of ["g.edge.svc.cluster.local", "g.edge"]) {
    assertEquals(findingsFor(gateway("g", "b.example.com") + virtual(name)), [], name);
    assertEquals(findingsFor(gateway("g", "c.example.com") + virtual(name)), [
      'VirtualService v hosts.0: Gateway edge/g serves no host that matches "b.example.com" ' +
      "[pinnace/host-not-in-gateway]",
    ]);
  }
  assertEquals(findingsFor(gateway("g", "b.example.com", "", "shop") + virtual("./g")), []);
});

Deno.test("analysis: reports a certificate shared by Gateways of one workload [IST0138]", () => {
  const tls = (name: string) => `, tls: { mode: SIMPLE, credentialName: ${name} }`;
  const found = findingsFor(
    gateway("a", "a.example.com", tls("c")) + gateway("b", "b.example.com", tls("c")),
  );
  assertEquals(found, [
    "Gateway a servers.0.tls: edge/b uses the same certificate on the same workloads; a " +
    "client that reuses an HTTP/2 connection for the other host gets a 404 " +
    "[pinnace/gateway-certificate-shared]",
    "Gateway b servers.0.tls: edge/a uses the same certificate on the same workloads; a " +
    "client that reuses an HTTP/2 connection for the other host gets a 404 " +
    "[pinnace/gateway-certificate-shared]",
  ]);
  assertEquals(
    findingsFor(gateway("a", "a.example.com", tls("c")) + gateway("b", "b.example.com", tls("d"))),
    [],
  );
  const files = ", tls: { mode: SIMPLE, serverCertificate: /c, privateKey: /k }";
  assertEquals(
    findingsFor(gateway("a", "a.example.com", files) + gateway("b", "b.example.com", files)).length,
    2,
  );
});

Deno.test("analysis: a delegate must have no hosts and be exported to the root", () => {
  const root =
    `{ kind: VirtualService, name: root, spec: { hosts: [a.example.com], http: [{ delegate: { name: leaf, namespace: pay } }] } }\n---\n`;
  const leaf = (more: string) =>
    `{ kind: VirtualService, name: leaf, namespace: pay, spec: { ${more} http: [{ redirect: { uri: / } }] } }`;
  assertEquals(findingsFor(root + leaf("hosts: [b.example.com],")), [
    "VirtualService root http.0.delegate: VirtualService pay/leaf cannot be a delegate " +
    "because it has hosts [pinnace/unknown-delegate]",
  ]);
  assertEquals(findingsFor(root + leaf('exportTo: ["."],')), [
    "VirtualService root http.0.delegate: VirtualService pay/leaf is not exported to " +
    "namespace shop [pinnace/unknown-delegate]",
  ]);
  assertEquals(findingsFor(root + leaf("exportTo: [shop],")), []);
});

Deno.test("analysis: reports a subset that matches no listed endpoint", () => {
  const of = (endpoints: string, resolution = "STATIC") =>
    entry("a", `${port("HTTP").replace("DNS", resolution)}${endpoints}`) +
    "{ kind: DestinationRule, name: d, spec: { host: a.example.com, subsets: [{ name: v1, labels: { v: one } }, { name: all }] } }";
  const listed = (label: string) => `, endpoints: [{ address: 10.0.0.1, labels: { v: ${label} } }]`;
  assertEquals(findingsFor(of(listed("two"))), [
    'DestinationRule d subsets.0.labels: no endpoint of "a.example.com" has "v=one", so ' +
    "requests to the subset fail [pinnace/subset-matches-nothing]",
  ]);
  assertEquals(findingsFor(of(listed("one"))), []);
  assertEquals(
    findingsFor(of(", workloadSelector: { labels: { app: a } }")),
    [],
    "endpoints are not listed",
  );
  assertEquals(findingsFor(of("", "DNS")), [], "endpoints are unknown");
  const another = entry("b", `${port("HTTP").replace("DNS", "STATIC")}${listed("one")}`, "pay");
  assertEquals(findingsFor(another + of(listed("two"))), [], "another entry has a match");
});

Deno.test("analysis: a WorkloadGroup's labels also satisfy a selector", () => {
  const selecting = entry("a", `${port("HTTP")}, workloadSelector: { labels: { app: a } }`);
  const workload = (app: string) =>
    `{ kind: WorkloadEntry, name: w, spec: { address: 10.0.0.1, labels: { app: ${app} } } }\n---\n`;
  const group = (where: string) =>
    `{ kind: WorkloadGroup, name: g, spec: { ${where}: { labels: { app: a } } } }`;
  assertEquals(findingsFor(selecting + workload("b")).length, 1);
  assertEquals(findingsFor(selecting + workload("b") + group("metadata")), []);
  assertEquals(findingsFor(selecting + workload("b") + group("template")), []);
});
