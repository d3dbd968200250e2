import { assertEquals } from "@std/assert";
import { Analysis, ANALYSIS_RULES } from "../../../../lib/core/convert/analysis/analyse.ts";
import { findingsFor, objectOf } from "./findings.ts";

const ENTRY = `
{ kind: ServiceEntry, name: orders, spec: { hosts: [orders.example.com], ports: [{ number: 80, name: http, protocol: HTTP }] } }
---
{ kind: ServiceEntry, name: wide, spec: { hosts: ["*.wide.example.com"], ports: [{ number: 443, name: tls, protocol: TLS }] } }
---`;

const route = (destination: string, more = "") =>
  `{ kind: VirtualService, name: v, spec: { hosts: [orders.example.com], http: [{ route: [{ destination: ${destination} }] ${more} }] } }`;

Deno.test("analysis: reports an unknown destination host", () => {
  assertEquals(findingsFor(ENTRY + route("{ host: ordres.example.com }")), [
    'VirtualService v http.0.route.0.destination.host: unknown host "ordres.example.com" ' +
    "[pinnace/unknown-host]",
  ]);
});

Deno.test("analysis: accepts hosts under a wildcard and cluster-local hosts", () => {
  assertEquals(findingsFor(ENTRY + route("{ host: a.b.wide.example.com }")), []);
  assertEquals(
    findingsFor(ENTRY + route("{ host: reviews }")),
    [],
    "a service in the same namespace",
  );
  assertEquals(findingsFor(ENTRY + route("{ host: reviews.shop.svc.cluster.local }")), []);
  assertEquals(
    findingsFor(ENTRY + route("{ host: Orders.Example.com }")),
    [],
    "hosts are case-insensitive",
  );
});

Deno.test("analysis: checks hosts of mirrors, TCP and TLS routes and DestinationRules", () => {
  const objects = `${ENTRY}
{ kind: VirtualService, name: v, spec: { hosts: [orders.example.com],
    http: [{ route: [{ destination: { host: orders.example.com } }], mirror: { host: x.example.com }, mirrors: [{ destination: { host: y.example.com } }] }],
    tcp: [{ route: [{ destination: { host: z.example.com } }] }],
    tls: [{ match: [{ sniHosts: [orders.example.com] }], route: [{ destination: { host: w.example.com } }] }] } }
---
{ kind: DestinationRule, name: d, spec: { host: gone.example.com } }
`;
  assertEquals(findingsFor(objects).map((line) => line.split(":")[0]), [
    "VirtualService v http.0.mirror.host",
    "VirtualService v http.0.mirrors.0.destination.host",
    "VirtualService v tcp.0.route.0.destination.host",
    "VirtualService v tls.0.route.0.destination.host",
    "DestinationRule d host",
  ]);
});

Deno.test("analysis: reports a host not exported to the namespace, with its owner", () => {
  const objects = `
{ kind: ServiceEntry, name: e, namespace: pay, spec: { hosts: [pay.example.com], exportTo: ["."], ports: [{ number: 80, name: http, protocol: HTTP }] } }
---
${route("{ host: pay.example.com }")}`;
  assertEquals(findingsFor(objects), [
    'VirtualService v http.0.route.0.destination.host: "pay.example.com" belongs to pay/e, ' +
    "which is not exported to namespace shop [pinnace/unknown-host]",
  ]);
});

Deno.test("analysis: a rule that leaves out its own namespace is judged where it applies", () => {
  const objects = (entryExport: string) => `
{ kind: ServiceEntry, name: e, spec: { hosts: [pay.example.com], exportTo: [${entryExport}], ports: [{ number: 80, name: http, protocol: HTTP }] } }
---
{ kind: DestinationRule, name: d, spec: { host: pay.example.com, exportTo: [web], subsets: [{ name: v1, labels: { version: v1 } }] } }
---
{ kind: VirtualService, name: v, spec: { hosts: [pay.example.com], exportTo: [web], http: [{ route: [{ destination: { host: pay.example.com, subset: v1 } }] }] } }
`;
  assertEquals(findingsFor(objects("web")), []);
  const hidden = findingsFor(objects('"."')).map((line) => /not exported to .*/.exec(line)?.[0]);
  assertEquals(hidden, Array(2).fill("not exported to namespace web [pinnace/unknown-host]"));
});

Deno.test("analysis: reports an unknown destination port", () => {
  assertEquals(findingsFor(ENTRY + route("{ host: orders.example.com, port: { number: 8080 } }")), [
    'VirtualService v http.0.route.0.destination.port.number: "orders.example.com" has no port 8080 [pinnace/unknown-port]',
  ]);
  assertEquals(
    findingsFor(ENTRY + route("{ host: orders.example.com, port: { number: 80 } }")),
    [],
  );
});

Deno.test("analysis: reports a subset that no DestinationRule defines", () => {
  const rule = (subset: string) =>
    `{ kind: DestinationRule, name: d, spec: { host: orders.example.com, subsets: [{ name: ${subset} }] } }\n---\n`;
  const destination = route("{ host: orders.example.com, subset: v1 }");
  const message =
    'VirtualService v http.0.route.0.destination.subset: "orders.example.com" has no subset ' +
    '"v1", so requests to it fail [pinnace/unknown-subset]';
  assertEquals(findingsFor(ENTRY + rule("v2") + destination), [message]);
  assertEquals(findingsFor(ENTRY + destination), [message], "also without a DestinationRule");
  assertEquals(findingsFor(ENTRY + rule("v1") + destination), []);
  const ofCluster = route("{ host: reviews, subset: v1 }");
  assertEquals(findingsFor(ENTRY + ofCluster), [], "its DestinationRule may be in the cluster");
});

Deno.test("analysis: reports a missing delegate", () => {
  const root = (delegate: string) =>
    `{ kind: VirtualService, name: root, spec: { hosts: [orders.example.com], gateways: [mesh], http: [{ delegate: ${delegate} }] } }`;
  const leaf = `---
{ kind: VirtualService, name: leaf, namespace: pay, spec: { http: [{ route: [{ destination: { host: orders.example.com } }] }] } }`;
  assertEquals(findingsFor(ENTRY + root("{ name: leaf }") + "\n" + leaf), [
    "VirtualService root http.0.delegate: delegate VirtualService shop/leaf not found " +
    "[pinnace/unknown-delegate]",
  ]);
  assertEquals(findingsFor(ENTRY + root("{ name: leaf, namespace: pay }") + "\n" + leaf), []);
});

Deno.test("analysis: reports two mesh VirtualServices for the same host", () => {
  const virtual = (name: string, more: string) =>
    `{ kind: VirtualService, name: ${name}, spec: { hosts: [orders.example.com], http: [{ route: [{ destination: { host: orders.example.com } }] }]${more} } }\n---\n`;
  assertEquals(findingsFor(ENTRY + virtual("a", "") + virtual("b", "")), [
    'VirtualService a hosts.0: shop/b also routes "orders.example.com"; sidecars use only one ' +
    "of the two [pinnace/virtual-service-rivals]",
    'VirtualService b hosts.0: shop/a also routes "orders.example.com"; sidecars use only one ' +
    "of the two [pinnace/virtual-service-rivals]",
  ]);
  assertEquals(
    findingsFor(ENTRY + virtual("a", ", exportTo: [x]") + virtual("b", ", exportTo: [y]")),
    [],
  );
  const gateway =
    `{ kind: Gateway, name: g, spec: { servers: [{ hosts: ["*"], port: { number: 80, name: http, protocol: HTTP } }] } }`;
  assertEquals(
    findingsFor(ENTRY + virtual("a", "") + virtual("b", ", gateways: [g]") + gateway),
    [],
  );
});

Deno.test("analysis: reports a Gateway that is missing or does not serve the host", () => {
  const gateway = (host: string) =>
    `{ kind: Gateway, name: g, spec: { servers: [{ hosts: ["${host}"], port: { number: 80, name: http, protocol: HTTP } }] } }\n---\n`;
  const virtual = (name: string) =>
    `{ kind: VirtualService, name: v, spec: { hosts: [orders.example.com], gateways: [${name}], http: [{ route: [{ destination: { host: orders.example.com } }] }] } }`;
  assertEquals(findingsFor(ENTRY + virtual("g")), [
    "VirtualService v gateways.0: unknown Gateway shop/g [pinnace/unknown-gateway]",
  ]);
  assertEquals(findingsFor(ENTRY + gateway("*.example.com") + virtual("g")), []);
  assertEquals(findingsFor(ENTRY + gateway("shop/orders.example.com") + virtual("shop/g")), []);
  assertEquals(findingsFor(ENTRY + gateway("*.example.org") + virtual("g")), [
    "VirtualService v hosts.0: Gateway shop/g serves no host that matches " +
    '"orders.example.com" [pinnace/host-not-in-gateway]',
  ]);
});

Deno.test("analysis: reports two Gateways with the same workloads, port and host", () => {
  const gateway = (name: string, selector: string) =>
    `{ kind: Gateway, name: ${name}, spec: { selector: { istio: ${selector} }, servers: [{ hosts: [a.example.com], port: { number: 80, name: http, protocol: HTTP } }] } }\n---\n`;
  assertEquals(findingsFor(gateway("a", "x") + gateway("b", "x")), [
    'Gateway a servers.0: shop/b also serves "a.example.com" on port 80 of the same workloads ' +
    "[pinnace/gateway-rivals]",
    'Gateway b servers.0: shop/a also serves "a.example.com" on port 80 of the same workloads ' +
    "[pinnace/gateway-rivals]",
  ]);
  assertEquals(findingsFor(gateway("a", "x") + gateway("b", "y")), []);
});

Deno.test("analysis: reports a selector that matches no WorkloadEntry in the namespace", () => {
  const entry =
    `{ kind: ServiceEntry, name: s, spec: { hosts: [s.example.com], resolution: STATIC, ports: [{ number: 80, name: http, protocol: HTTP }], workloadSelector: { labels: { app: s } } } }\n---\n`;
  const workload = (app: string) =>
    `{ kind: WorkloadEntry, name: w, spec: { address: 10.0.0.1, labels: { app: ${app} } } }`;
  assertEquals(findingsFor(entry + workload("t")), [
    "ServiceEntry s workloadSelector.labels: no WorkloadEntry in shop has " +
    '"app=s" (1 checked) [pinnace/selector-matches-nothing]',
  ]);
  assertEquals(findingsFor(entry + workload("s")), []);
  assertEquals(
    findingsFor(entry + `{ kind: Gateway, name: g, spec: {} }`),
    [],
    "it may select pods",
  );
});

Deno.test("analysis: reports two Sidecars for the same workloads", () => {
  const sidecar = (name: string, selector: string) =>
    `{ kind: Sidecar, name: ${name}, spec: { ${selector} egress: [{ hosts: ["./*"] }] } }\n---\n`;
  assertEquals(findingsFor(sidecar("a", "") + sidecar("b", "")), [
    "Sidecar a : shop/b also selects every workload in shop; Istio applies only one Sidecar, " +
    "and the choice is unspecified [pinnace/selector-rivals]",
    "Sidecar b : shop/a also selects every workload in shop; Istio applies only one Sidecar, " +
    "and the choice is unspecified [pinnace/selector-rivals]",
  ]);
  const labels = "workloadSelector: { labels: { app: x } },";
  assertEquals(findingsFor(sidecar("a", labels) + sidecar("b", "")), []);
});

Deno.test("analysis: caps the findings per rule and counts the rest", () => {
  const lines = Array.from(
    { length: 150 },
    (_, i) => `{ kind: DestinationRule, name: d${i}, spec: { host: gone${i}.example.com } }`,
  ).join("\n---\n");
  const found = findingsFor(lines);
  assertEquals(found.length, 101);
  assertEquals(
    found.at(-1),
    "DestinationRule d149 : 50 more from this rule [pinnace/unknown-host]",
  );
});

Deno.test("analysis: re-reads cached objects when the domain changes", () => {
  const objects = [
    objectOf({ kind: "ServiceEntry", name: "e", spec: { hosts: ["a.shop.mesh.local"] } }),
    objectOf({ kind: "DestinationRule", name: "d", spec: { host: "a" } }),
  ];
  const analysis = new Analysis();
  assertEquals(analysis.run(objects, { domain: "mesh.local" }), []);
  const [found] = analysis.run(objects, { domain: "other.local" });
  assertEquals(found!.finding.message, 'no service here has the host "a.shop.other.local"');
  assertEquals(ANALYSIS_RULES.length, 27);
});
