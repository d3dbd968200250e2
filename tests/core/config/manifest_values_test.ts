/** Tests manifest values that JSON or the wire format cannot distinguish. */
import { assert, assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { Case, entry } from "./testdata/manifest_case.ts";

Deno.test("manifests: detects edits between values that JSON cannot distinguish", () => {
  const plugin = (value: string) => `apiVersion: extensions.istio.io/v1alpha1
kind: WasmPlugin
metadata: { name: p, namespace: shop }
spec: { url: "oci://example.com/p:v1", sha256: "${
  "a".repeat(64)
}", pluginConfig: { limit: ${value} } }
`;
  for (const after of [".nan", ".inf", "-.inf"]) {
    using test = new Case({ "istio/p.yaml": plugin("null") });
    assertEquals(test.load().findings, []);
    const { findings } = test.load({ "istio/p.yaml": plugin(after) });
    assertEquals(findings.map(({ rule }) => rule), ["istio/value"], after);
  }
  using test = new Case({ "istio/p.yaml": plugin("0") });
  test.load();
  const sent = () => test.snapshot.collections.get("WasmPlugin")!.get("shop/p")!.bytes;
  const before = sent();
  assertEquals(test.load({ "istio/p.yaml": plugin("-0.0") }).findings, []);
  assert(before.join() !== sent().join(), "the sign is sent");
});

Deno.test("manifests: warns about weight 0 and sends the object to Istio unchanged", () => {
  const spec = (weight: string) =>
    `  endpoints: [{ address: 192.0.2.1${weight} }, { address: 192.0.2.2 }]\n`;
  const text = (weight: string) =>
    entry("a", "a.example.com").replace("NONE", "STATIC") + spec(weight);
  using test = new Case({ "istio/a.yaml": text(", weight: 0") });
  assertEquals(test.load().findings.map(({ rule, severity, path }) => [rule, severity, path]), [
    ["pinnace/weight-zero", "warning", ["spec", "endpoints", 0, "weight"]],
  ]);
  const sent = () => test.snapshot.collections.get("ServiceEntry")!.get("default/a")!.bytes;
  const clients = () =>
    new CatalogueBuilder().build(test.snapshot).services.get("default/a")!.service.endpoints
      .map(({ address }) => address);
  const before = sent();
  assertEquals(clients(), ["192.0.2.2"]);
  assertEquals(test.load({ "istio/a.yaml": text("") }).findings, []);
  assertEquals(sent(), before);
  assertEquals(clients(), ["192.0.2.1", "192.0.2.2"]);
});

Deno.test("manifests: clients get no endpoints if all inline or selected weights are 0", () => {
  const workload = (weight: string) => `---
apiVersion: networking.istio.io/v1
kind: WorkloadEntry
metadata: { name: w }
spec: { address: 192.0.2.3, labels: { app: b }${weight} }
`;
  const texts = (
    weight: string,
  ) => `${
    entry("a", "a.example.com").replace("NONE", "DNS")
  }  endpoints: [{ address: a1.example.com, weight: "0" }]
---
${entry("b", "b.example.com").replace("NONE", "STATIC")}  workloadSelector: { labels: { app: b } }
${workload(weight)}`;
  using test = new Case({ "istio/a.yaml": texts(", weight: 0") });
  const reported = test.load().findings.map(({ rule, path }) => `${rule} ${path!.join(".")}`);
  assertEquals(reported, [
    "pinnace/weight-zero 0.spec.endpoints.0.weight",
    "pinnace/weight-zero 0.spec.endpoints",
    "pinnace/weight-zero 2.spec.weight",
  ]);
  const catalogues = new CatalogueBuilder();
  const of = (name: string) =>
    catalogues.build(test.snapshot).services.get(`default/${name}`)!.service;
  assertEquals([of("a").endpoints, of("a").resolution, of("b").endpoints], [[], "STATIC", []]);
  test.load({ "istio/a.yaml": texts("") });
  assertEquals(of("b").endpoints.map(({ address }) => address), ["192.0.2.3"]);
});
