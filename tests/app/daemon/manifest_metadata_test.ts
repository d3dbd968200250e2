/** Tests the effects of manifest metadata: timestamps, labels and revisions. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { explanationSchema } from "../../../lib/app/cli/explain/schema.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { Case } from "../../core/config/testdata/manifest_case.ts";
import { folder, pinnace } from "../cli/command.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

function object(kind: string, metadata: object, spec: object): string {
  return `--- ${JSON.stringify({ apiVersion: "networking.istio.io/v1", kind, metadata, spec })}\n`;
}

const HOST = "s.example.com";
const ofRevision = (name: string) => ({ name, labels: { "istio.io/rev": name } });
const service = (metadata: object = { name: "s" }) =>
  object("ServiceEntry", metadata, {
    hosts: [HOST],
    ports: [{ name: "http", number: 80, protocol: "HTTP" }],
    resolution: "STATIC",
    workloadSelector: { labels: { app: "s" } },
  });
const workload = (metadata: object, address: string, app = "s") =>
  object("WorkloadEntry", metadata, { address, labels: { app } });
const routes = (metadata: object, destination: object = { host: HOST }) =>
  object("VirtualService", metadata, { hosts: [HOST], http: [{ route: [{ destination }] }] });

Deno.test("manifests: diff shows a changed creationTimestamp", async () => {
  const of = (year: number) => service({ name: "s", creationTimestamp: `${year}-01-01T00:00:00Z` });
  await using dir = await folder({ "a.yaml": of(2021), "b.yaml": of(2022) });
  const { stdout } = await pinnace("diff", `${dir.path}/a.yaml`, `${dir.path}/b.yaml`);
  assertStringIncludes(
    stdout,
    'creationTimestamp: "2021-01-01T00:00:00Z" → "2022-01-01T00:00:00Z"',
  );
});

Deno.test("manifests: a WorkloadEntry's metadata labels override its spec labels", () => {
  using conf = new Case({
    "istio/a.yaml": service() + workload({ name: "w", labels: { app: "s" } }, "192.0.2.1", "other"),
  });
  assertEquals(conf.load().findings, []);
  const { endpoints } =
    new CatalogueBuilder().build(conf.snapshot).services.get("default/s")!.service;
  assertEquals(endpoints.map(({ address }) => address), ["192.0.2.1"]);
});

Deno.test("revisions: each is analysed separately, without duplicate findings", () => {
  const to = { host: HOST, subset: "v1" };
  const subsets = [{ name: "v1", labels: { version: "v1" } }];
  using conf = new Case({
    "istio/a.yaml": [
      service(),
      routes(ofRevision("a"), to),
      routes(ofRevision("b"), to),
      object("DestinationRule", ofRevision("a"), { host: HOST, subsets }),
      object("DestinationRule", { name: "all" }, { host: "none.example.com" }),
    ].join(""),
  });
  conf.load();
  assertEquals(conf.findings().map((line) => line.replace(/:\d+: .* \[/, " [")).sort(), [
    "istio/a.yaml:3 [pinnace/unknown-subset]",
    "istio/a.yaml:5 [pinnace/unknown-host]",
  ]);
});

fullTest("manifests: a skipped kind is no warning in the status or the metrics", async () => {
  const text = `${service()}--- { apiVersion: v1, kind: Service }\n`;
  await using running = await Running.start(quickLaunch(), text);
  const { reload, findings } = await running.status();
  assertEquals([reload.ok, reload.warnings, findings], [true, 0, []]);
  const metrics = (await running.get("/metrics")).text.match(/^pinnace_findings.*/gm);
  assertEquals(metrics!.map((line) => line.split(" ").at(-1)), ["0", "0"]);
});

const WORKLOADS = workload({ name: "w" }, "192.0.2.1") + workload(ofRevision("b"), "192.0.2.2");

Deno.test("revisions: render --as shows only objects without a revision", async () => {
  await using dir = await folder({ "a.yaml": service() + WORKLOADS });
  const { stdout } = await pinnace("render", "-c", dir.path, "--as", "envoy", "--format", "text");
  assertStringIncludes(stdout, "1 endpoint: 192.0.2.1:80");
});

Deno.test("revisions: explain uses the service's revision and shows excluded peers", async () => {
  const peers = [{ revision: "a" }, { revision: "b" }, { as: "envoy" }, {}].map((rule, index) => ({
    match: { id: `p${index}` },
    ...rule,
  }));
  await using dir = await folder({
    "a.yaml": service(ofRevision("a")) + WORKLOADS,
    "p.json": JSON.stringify({ peers, services: [] }),
  });
  const { stdout } = await pinnace("explain", "-c", dir.path, HOST, "--format", "json");
  const { endpoints, audiences, clients } = explanationSchema.parse(JSON.parse(stdout));
  assertEquals(endpoints.map(({ address }) => address), ["192.0.2.1"]);
  assertEquals(audiences.map(({ gets }) => gets), [true, false, false, true]);
  assertStringIncludes(clients.envoy!.without[0]!.what, "the service has revision a");
});
