import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { explain, type ExplainOptions } from "../../../../lib/app/cli/explain/explain.ts";
import { type Explanation, explanationSchema } from "../../../../lib/app/cli/explain/schema.ts";
import { explainJsonSchema } from "../../../../scripts/status_schema.ts";
import { folder, pinnace } from "../command.ts";
import { RecordingScreen } from "../probe/probed_server.ts";

const CONFIG = `peers:
  - match: { id: "edge-*" }
    namespaces: [other]
  - match: { id: "lab-*" }
    labels: { site: lab }
  - match: { id: "shop-*" }
    as: envoy
    namespaces: [shop]
sinks:
  - { name: gateways, address: "192.0.2.9:9901", tls: true, collections: [istio/networking/v1alpha3/gateways] }
services:
  - name: orders
    namespace: shop
    ports: ["50051/GRPC"]
    aliases: [orders-provider]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
      - { address: 192.0.2.3, labels: { version: v2 }, drain: true }
    split: { v1: 80, v2: 20 }
  - name: billing
    ports: ["80/HTTP"]
    endpoints: [192.0.2.4, 192.0.2.4]
  - name: billing
    namespace: shop
    hosts: [billing.default.svc.cluster.local, "*.billing.example"]
    ports: ["80/HTTP"]
    exportTo: ["."]
    endpoints: [192.0.2.5]
  - name: secret
    ports: ["80/HTTP"]
    exportTo: ["~"]
    endpoints: [192.0.2.6]
`;

async function run(service: string, options: Partial<ExplainOptions> = {}, config = CONFIG) {
  await using dir = await folder({ "p.yaml": config });
  const [out, err] = [new RecordingScreen(), new RecordingScreen()];
  const code = await explain(
    { format: "text", ...options, config: `${dir.path}/p.yaml`, service },
    { out, err },
  );
  return { code, out: out.text, err: err.text };
}

async function explained(service: string): Promise<Explanation> {
  const { out } = await run(service, { format: "json" });
  return explanationSchema.parse(JSON.parse(out));
}

Deno.test("explain: shows where a service is defined and the objects it generates", async () => {
  const { service, file, line, objects, traffic } = await explained("orders");
  assertEquals([service, file.split("/").at(-1), line], ["shop/orders", "p.yaml", 12]);
  assertEquals(objects.map(({ kind, name, madeOf }) => [kind, name, madeOf]), [
    ["ServiceEntry", "shop/orders", []],
    ["VirtualService", "shop/orders", ["split"]],
    ["DestinationRule", "shop/orders", ["subsets", "split"]],
  ]);
  assertEquals(traffic.map(({ kind, standing }) => [kind, standing]), [
    ["VirtualService", "followed"],
    ["DestinationRule", "followed"],
  ]);
});

Deno.test("explain: shows whether each endpoint is in service or draining, and why", async () => {
  const { endpoints, clients } = await explained("orders");
  assertEquals(endpoints.map(({ address, state }) => [address, state]), [
    ["192.0.2.1", "in service"],
    ["192.0.2.2", "in service"],
    ["192.0.2.3", "draining"],
  ]);
  for (const kind of ["istio", "dubbo"] as const) {
    const texts = clients[kind]!.without.map(({ what }) => what);
    assert(texts.includes("draining endpoints: 192.0.2.3"), texts.join());
  }
  const summary = clients.envoy!.gets.flatMap(({ says: summary }) => summary).join("\n");
  assertMatch(summary, /192\.0\.2\.3:50051, 1 draining/);
  const all = CONFIG.replace("version: v1 } }", "version: v1 }, drain: true }")
    .replace("version: v2 } }", "version: v2 }, drain: true }");
  const { out } = await run("orders", {}, all);
  assertMatch(out, /192\.0\.2\.1 +version=v1 +in service: drain ignored because too few endpoints/);
});

Deno.test("explain: a peer whose filter hides the TLS rule does not get the service", async () => {
  const config = `peers:
  - { match: { id: "lab-*" }, labels: { site: lab } }
  - { match: {}, namespaces: [default] }
services:
  - { name: pay, hosts: [pay.test], labels: { site: lab }, ports: ["80/HTTP"], endpoints: [192.0.2.1] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: encrypt }
spec: { host: pay.test, trafficPolicy: { tls: { mode: SIMPLE } } }
`;
  const { out } = await run("pay", { format: "json" }, config);
  assertEquals(JSON.parse(out).audiences.map(({ gets, why }) => [gets, why]), [
    [false, "the DestinationRule with its TLS is not selected"],
    [true, undefined],
  ]);
});

Deno.test("explain: shows visibility by peer rule, sink and exportTo", async () => {
  const { audiences, visibleTo } = await explained("orders");
  assertEquals(visibleTo, "all namespaces");
  assertEquals(audiences.map(({ gets, why }) => [gets, why]), [
    [false, "the service's namespace does not match other"],
    [false, "the service does not have all of the labels site=lab"],
    [true, undefined],
    [false, "its `collections` do not include ServiceEntries"],
  ]);
  assertEquals(audiences[2]!.who, "peers[2] (id shop-*, as envoy)");
  assertEquals((await explained("shop/billing")).visibleTo, "only shop");
  const { visibleTo: hidden, clients } = await explained("secret");
  assertEquals([hidden, clients.envoy!.gets], ["no namespaces", []]);
  assertEquals(clients.grpc!.without[0], {
    what: "`exportTo` hides the service from all namespaces",
  });
});

Deno.test("explain: flags a host that belongs to another service", async () => {
  const { hosts } = await explained("shop/billing");
  assertEquals(hosts, [
    { host: "billing.default.svc.cluster.local", takenBy: "default/billing" },
    { host: "*.billing.example" },
  ]);
});

Deno.test("explain: links an unsupported feature to its rule and documentation", async () => {
  const { clients } = await explained("orders");
  const split = clients.dubbo!.without.find(({ rule }) => rule === "view/dubbo-split");
  assertEquals(split?.docs, "docs/reference/rules.md#viewdubbo-split");
  const shared = clients.dubbo!.gets.find(({ type }) => type === "RouteConfiguration");
  assertEquals(shared?.shared, true);
  assert(
    !shared!.says.some((line) => line.includes("billing")),
    "only this service's part is summarised",
  );
});

Deno.test("explain: includes the service's findings with their lines", async () => {
  const { findings } = await explained("default/billing");
  assertEquals(findings.map(({ rule, line }) => [rule, line]), [["pinnace/repeated-endpoint", 23]]);
  assertEquals((await explained("orders")).findings, []);
});

Deno.test("explain: finds a service by key, name, host, alias, short name or wildcard", async () => {
  const cases = {
    "shop/orders": "shop/orders",
    "orders": "shop/orders",
    "ORDERS.shop.svc.cluster.local": "shop/orders",
    "orders-provider": "shop/orders",
    "orders.shop": "shop/orders",
    "eu.billing.example": "shop/billing",
  };
  for (const [asked, key] of Object.entries(cases)) {
    assertEquals([asked, (await explained(asked)).service], [asked, key]);
  }
  const several = await run("billing");
  assertEquals([several.code, several.out], [1, ""]);
  assertEquals(several.err, "error: billing is ambiguous; specify default/billing, shop/billing\n");
  const none = await run("ordres");
  assertEquals(
    [none.code, none.err],
    [1, "error: service ordres not found; did you mean orders?\n"],
  );
});

Deno.test("explain: text output has a section per client type, and --as selects one", async () => {
  const { code, out, err } = await run("orders");
  assertEquals([code, err], [0, ""]);
  const titles = [...out.matchAll(/^([A-Z][A-Z ]+)$/gm)].map(([, title]) => title);
  assertEquals(titles, [
    "ENDPOINTS",
    "ISTIO OBJECTS",
    "VISIBLE TO",
    "SERVED TO ISTIO SINKS",
    "SERVED TO ENVOYS",
    "SERVED TO GRPC CLIENTS",
    "SERVED TO DUBBO APPLICATIONS",
  ]);
  const one = await run("orders", { as: "grpc" });
  assertStringIncludes(one.out, "\nSERVED TO GRPC CLIENTS\n");
  assert(!one.out.includes("ENVOYS"), one.out);
});

Deno.test("explain: reports a configuration error and exits 1", async () => {
  const { code, out, err } = await run("orders", {}, CONFIG.replace("80/HTTP", "80/HTPT"));
  assertEquals([code, out], [1, ""]);
  assertMatch(err, /p\.yaml:22:13: error: .*HTPT/);
});

Deno.test("explain: runs from the command line and validates its arguments", async () => {
  await using dir = await folder({ "p.yaml": CONFIG });
  const config = `${dir.path}/p.yaml`;
  const { code, stdout } = await pinnace("explain", "--config", config, "orders", "--as", "istio");
  assertEquals(code, 0);
  assertStringIncludes(stdout, "+ ServiceEntry, VirtualService, DestinationRule shop/orders");
  assertEquals((await pinnace("explain", "--config", config)).code, 2);
  assertEquals((await pinnace("explain", "--config", config, "x", "--as", "nginx")).code, 2);
});

Deno.test("explain: docs/api/explain.schema.json is up to date (run deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/explain.schema.json"), explainJsonSchema());
});

Deno.test("explain: HTTP routes are not in effect for a service without an HTTP port", async () => {
  const config = (protocol: string, kind: string) => `defaults: { addresses: auto }
services: [{ name: db, hosts: [db.example], ports: [5432/${protocol}], endpoints: [192.0.2.1] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: db }
spec: { hosts: [db.example], ${kind}: [{ route: [{ destination: { host: db.example } }] }] }
`;
  const effect = async (protocol: string, kind: string) =>
    /^ +VirtualService .*p\.yaml +(.*)$/m.exec(
      (await run("db", {}, config(protocol, kind))).out,
    )![1];
  assertEquals(await effect("TCP", "http"), "no: only HTTP routes, but no HTTP port");
  assertEquals([await effect("TCP", "tcp"), await effect("HTTP", "http")], ["yes", "yes"]);
});
