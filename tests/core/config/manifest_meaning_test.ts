/** Tests the parts of a manifest's meaning that MCP would lose: short hosts and health. */
import { assertEquals, assertMatch } from "@std/assert";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { Workloads } from "../../../lib/core/view/workloads.ts";
import { Case } from "./testdata/manifest_case.ts";

const manifest = (kind: string, spec: object, metadata = {}, more = {}) =>
  JSON.stringify({
    apiVersion: "networking.istio.io/v1",
    kind,
    metadata: { name: "a", namespace: "shop", ...metadata },
    spec,
    ...more,
  }) + "\n";

function served(conf: Case, kind: string) {
  const resource = conf.snapshot.collections.get(kind)!.get("shop/a")!;
  return JSON.parse(JSON.stringify(renderResource(resource)));
}

const to = (host: string) => [{ destination: { host } }];

const everyField = (full: (host: string) => string) => ({
  hosts: [full("till"), "api.example.com"],
  gateways: ["mesh", "edge"],
  http: [
    {
      match: [{ authority: { exact: "till" } }],
      route: to(full("a")),
      mirror: { host: full("b") },
    },
    { route: to("c.other"), rewrite: { authority: "till" }, mirrors: to(full("d")) },
  ],
  tls: [{ match: [{ sniHosts: ["api.example.com"] }], route: to(full("e")) }],
  tcp: [{ route: to(full("F")) }],
});

Deno.test("short hosts: are completed in the fields where Istio completes them", () => {
  using conf = new Case({
    "istio/vs.json": manifest("VirtualService", everyField((host) => host)),
    "istio/dr.json": manifest("DestinationRule", { host: "till" }),
    "istio/se.json": manifest("ServiceEntry", { hosts: ["till"] }),
  });
  conf.load();
  assertEquals(
    served(conf, "VirtualService").spec,
    everyField((host) => `${host}.shop.svc.cluster.local`),
  );
  assertEquals(served(conf, "DestinationRule").spec.host, "till.shop.svc.cluster.local");
  assertEquals(served(conf, "ServiceEntry").spec.hosts, ["till"]);
});

Deno.test("short hosts: the completed hosts of a VirtualService stay valid for Istio", () => {
  const full = "till.shop.svc.cluster.local";
  const http = [{ route: to(full) }];
  const tls = [{ match: [{ sniHosts: ["till"] }], route: to(full) }];
  const cases = [
    [{ hosts: ["till", full], http }, [full]],
    [{ hosts: ["till", "*.shop.svc.cluster.local"], http }, ["*.shop.svc.cluster.local"]],
    [{ hosts: ["till"], tls }, [full, "till"]],
    [{ hosts: ["::1", "192.0.2.1"], http }, ["::1", "192.0.2.1"]],
    [{ hosts: ["*"], gateways: ["edge"], http }, ["*"]],
  ] as const;
  for (const [spec, hosts] of cases) {
    using conf = new Case({ "istio/vs.json": manifest("VirtualService", spec) });
    conf.load();
    const first = served(conf, "VirtualService").spec;
    assertEquals(first.hosts, hosts);
    assertEquals(conf.load({ "istio/vs.json": manifest("VirtualService", first) }).ok, true);
    assertEquals(served(conf, "VirtualService").spec, first);
  }
});

Deno.test("short hosts: warns if one that sniHosts needs also has HTTP routes", () => {
  const tls = [{ match: [{ sniHosts: ["till"] }], route: to("till") }];
  using conf = new Case({});
  const rulesWith = (http: object[]) =>
    conf.load({ "istio/vs.json": manifest("VirtualService", { hosts: ["till"], tls, http }) })
      .findings.map(({ rule }) => rule);
  assertEquals(rulesWith([]), []);
  assertEquals(rulesWith([{ route: to("till") }]), ["pinnace/short-sni-host"]);
});

Deno.test("short hosts: follow the configured domain, also in stored content", () => {
  using conf = new Case({ "istio/dr.json": manifest("DestinationRule", { host: "till" }) });
  const hostWith = (defaults: string) => {
    conf.load({ "c.yaml": `include: [istio/]\nservices: []\ndefaults: ${defaults}\n` });
    return served(conf, "DestinationRule").spec.host;
  };
  assertEquals(hostWith("{ domain: edge.test }"), "till.shop.edge.test");
  assertEquals(hostWith("{ domain: edge.test, clusterDomain: k.test }"), "till.shop.svc.k.test");
  conf.restart();
  assertEquals(conf.load({ "istio/dr.json": "{ broken\n" }).ok, false);
  assertEquals(served(conf, "DestinationRule").spec.host, "till.shop.svc.k.test");
});

Deno.test("short hosts: match generated hosts under a custom cluster domain", () => {
  using conf = new Case({
    "c.yaml": "include: istio/\ndefaults: { clusterDomain: k.test }\n" + ownService("a", "80"),
    "istio/dr.json": manifest("DestinationRule", { host: "a" }),
  });
  assertEquals(conf.load().findings, []);
  assertEquals(served(conf, "ServiceEntry").spec.hosts, ["a.shop.svc.k.test"]);
  assertEquals(served(conf, "DestinationRule").spec.host, "a.shop.svc.k.test");
});

function ownService(name: string, port: string): string {
  return `services: { name: ${name}, namespace: shop, ports: ${port}, endpoints: 192.0.2.1 }\n`;
}

Deno.test("unused rules: reports near misses, but not other hosts of the cluster", () => {
  const cases = [
    ["80/HTTP", "orders", "shop", []],
    ["80/HTTP", "reviews", "shop", []],
    ["80/HTTP", "orders2", "shop", []],
    ["80/HTTP", "ordres", "shop", ["pinnace/similar-host"]],
    ["80/HTTP", "orders", "default", ["pinnace/similar-host"]],
    ["80", "orders", "shop", ["pinnace/unused-http-routes"]],
    ["443/HTTPS", "orders", "shop", ["pinnace/unused-http-routes"]],
  ] as const;
  for (const [port, host, namespace, rules] of cases) {
    const spec = { hosts: [host], http: [{ route: to(host) }] };
    using conf = new Case({
      "c.yaml": "include: istio/\n" + ownService("orders", port),
      "istio/vs.json": manifest("VirtualService", spec, { namespace }),
    });
    assertEquals(conf.load().findings.map(({ rule }) => rule), [...rules], `${host} ${port}`);
  }
});

const CHECKS = "proxy.istio.io/health-checks-enabled";

const workload = (checks: string, ...conditions: [string, unknown][]) =>
  manifest(
    "WorkloadEntry",
    { address: "192.0.2.1", labels: { app: "vm" } },
    { annotations: { [CHECKS]: checks } },
    { status: { conditions: conditions.map(([type, status]) => ({ type, status })) } },
  );

/** Returns whether istiod, which gets no status, and Pinnace's own clients use the entry. */
function usedBy(conf: Case) {
  const workloads = new Workloads();
  workloads.update(conf.snapshot);
  const service = { namespace: "shop", workloadSelector: { app: "vm" } };
  return {
    istiod: !["true", "1"].includes(served(conf, "WorkloadEntry").metadata.annotations?.[CHECKS]),
    clients: workloads.select("shop/s", service).length > 0,
  };
}

Deno.test("workload health: an entry with health checks is used only if it is healthy", () => {
  const cases = [
    [workload("true", ["Healthy", "True"]), true],
    [workload("1", ["Ready", "False"], ["Healthy", true]), true],
    [workload("false", ["Healthy", "False"]), true],
    [workload("true", ["Healthy", "False"], ["Healthy", "True"]), false],
    [workload("1", ["Healthy", "Unknown"]), false],
    [workload("true", ["Ready", "True"]), false],
    [workload("true"), false],
  ] as const;
  using conf = new Case({});
  for (const [text, isUsed] of cases) {
    const { findings } = conf.load({ "istio/we.json": text });
    assertEquals(usedBy(conf), { istiod: isUsed, clients: isUsed }, text);
    assertEquals(findings.map(({ rule }) => rule), isUsed ? [] : ["pinnace/workload-unhealthy"]);
  }
  assertMatch(conf.findings()[0]!, /^istio\/we\.json:1:\d+: warning: shop\/a: the entry gets no/);
});

Deno.test("workload health: is kept when stored content replaces a broken file", () => {
  for (const [status, isUsed] of [["True", true], ["False", false]] as const) {
    using conf = new Case({ "istio/we.json": workload("true", ["Healthy", status]) });
    conf.load();
    conf.restart();
    assertEquals(conf.load({ "istio/we.json": "{ broken\n" }).ok, false);
    assertEquals(usedBy(conf), { istiod: isUsed, clients: isUsed });
  }
});
