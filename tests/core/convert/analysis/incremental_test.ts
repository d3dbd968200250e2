import { assertEquals } from "@std/assert";
import {
  Analysis,
  ANALYSIS_RULES,
  type AnalysisInput,
} from "../../../../lib/core/convert/analysis/analyse.ts";
import { PLAINTEXT_RULE } from "../../../../lib/core/convert/analysis/plaintext_rule.ts";
import { REVISION_LABEL } from "../../../../lib/base/model/resource.ts";
import { type KindName, specCodec } from "../../../../lib/base/wire/istio.ts";
import fc from "../../../fast_check.ts";
import { FULL, runs } from "../../../scale.ts";
import { CONTEXT as DOMAIN, objectOf } from "./findings.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";

const CONTEXT = { ...DOMAIN, callers: ["sidecar" as const] };

const one = fc.constantFrom;
const listOf = <T>(item: fc.Arbitrary<T>, minLength = 1) =>
  fc.array(item, { minLength, maxLength: 1 });
const host = one("x.test", "x.test", "y.test", "*.test", "orders.a.svc.cluster.local", "order");
const labels = fc.dictionary(one("app", "tier"), one("1", "2"));
const port = fc.record({
  number: one(80, 81, 443),
  targetPort: one(0, 0, 443),
  protocol: one("HTTP", "TCP", "TLS"),
});
const tls = { mode: "SIMPLE", caCertificates: "/own.crt" };
const sticky = { port: { number: 80 }, loadBalancer: { consistentHash: { useSourceIp: true } } };
const exportTo = one([], [], ["."]);
const destination = fc.record({
  host,
  subset: one("", "v1", "v2"),
  port: one(undefined, { number: 80 }, { number: 81 }),
});

const SPECS: Partial<Record<KindName, fc.Arbitrary<object>>> = {
  ServiceEntry: fc.tuple(
    fc.record({ hosts: listOf(host), ports: listOf(port), exportTo }),
    fc.oneof(
      fc.record({ workloadSelector: fc.record({ labels }) }),
      fc.record({
        resolution: one("STATIC"),
        endpoints: fc.array(fc.record({ labels }), { minLength: 1, maxLength: 2 }),
      }),
    ),
  ).map((parts) => Object.assign({ addresses: ["240.0.0.1"] }, ...parts)),
  WorkloadEntry: fc.record({ address: one("10.0.0.1", "10.0.0.2"), labels }),
  WorkloadGroup: fc.record({ template: fc.record({ labels }) }),
  VirtualService: fc.record({
    hosts: listOf(host, 0),
    gateways: listOf(one("p", "b/p", "mesh"), 0),
    exportTo,
    http: listOf(fc.oneof(
      fc.record({ route: listOf(fc.record({ destination })), timeout: one({ seconds: 5 }) }),
      fc.record({ delegate: fc.record({ name: one("p", "q") }) }),
    )),
  }),
  DestinationRule: fc.record({
    host: fc.oneof(host, one("x.test", "*.test")),
    subsets: listOf(fc.record({ name: one("v1"), labels })),
    trafficPolicy: one(undefined, { tls }, { portLevelSettings: [{ ...sticky, tls }] }),
  }),
  Gateway: fc.record({
    servers: listOf(fc.record({ port, hosts: listOf(host), tls: one({ credentialName: "c" }) })),
  }),
  Sidecar: fc.record({ workloadSelector: fc.record({ labels }) }),
};

const objects = fc.oneof(
  ...Object.entries(SPECS).map(([name, spec]) => {
    const kind = name as KindName;
    const revision = fc.option(one("r1", "r2"), { freq: 2 });
    return fc.tuple(one("p", "q"), one("a", "a", "b"), revision, spec).map(
      ([name, namespace, revision, spec]): AnalysisInput => {
        const labels = revision === null || name === "p" ? {} : { [REVISION_LABEL]: revision };
        const metadata = { name, namespace, labels, annotations: {} };
        const resource = encodeResource(metadata, specCodec(kind).pack(spec));
        return { kind, resource, ...(name === "p" && { file: "m.yaml" }) };
      },
    );
  }),
);

Deno.test("analysis: gives the same findings after any earlier runs", async () => {
  const edits = fc.array(fc.tuple(objects, one("put", "put", "put", "move", "remove"), fc.nat()), {
    maxLength: 80,
    size: "max",
  });
  const reported = new Set<string>();
  const property = fc.property(edits, (edits) => {
    const analysis = new Analysis();
    let list: AnalysisInput[] = [];
    for (const [object, action, pick] of edits) {
      const at = list.findIndex(({ kind, resource }) =>
        kind === object.kind && resource.name === object.resource.name
      );
      const rest = list.filter((_, index) => index !== at);
      const to = at >= 0 && action === "put" ? at : pick % (rest.length + 1);
      const placed = action === "move" ? list[at] ?? object : object;
      list = action === "remove" ? rest : rest.toSpliced(to, 0, placed);
      const found = analysis.run(list, CONTEXT);
      assertEquals(found, new Analysis().run(list, CONTEXT));
      for (const { finding } of found) reported.add(finding.rule);
    }
  });
  await fc.assert(property, runs(200));
  // A rule that never reports would hide a mistake in its `reads`.
  if (FULL) assertEquals(reported, new Set(ANALYSIS_RULES.map(({ id }) => id)));
});

Deno.test("analysis: an edit of a WorkloadEntry repeats the check for plaintext only if it matters", () => {
  const { check } = PLAINTEXT_RULE;
  let checks = 0;
  using stack = new DisposableStack();
  stack.defer(() => Object.assign(PLAINTEXT_RULE, { check }));
  Object.assign(PLAINTEXT_RULE, { check: (...input) => (checks++, check(...input)) });
  /** Returns for each version of the workload whether the rule ran, and whether it refused. */
  const resultsOf = (others: object[], ...versions: (readonly [string, number])[]): string[] => {
    const analysis = new Analysis();
    const ports = [{ name: "web", number: 80, protocol: "HTTP" }, ...others];
    const workloadSelector = { labels: { app: "a" } };
    const spec = { hosts: ["x.test"], resolution: "STATIC", ports, workloadSelector };
    const { file: _, ...service } = objectOf({ kind: "ServiceEntry", name: "a", spec });
    return versions.map(([app, web]) => {
      checks = 0;
      const spec = { address: "10.0.0.1", labels: { app }, ports: { web } };
      const found = analysis
        .run([service, objectOf({ kind: "WorkloadEntry", name: "a", spec })], CONTEXT);
      if (found.some(({ finding }) => finding.rule === PLAINTEXT_RULE.id)) return "refused";
      return checks > 0 ? "checked" : "skipped";
    });
  };
  assertEquals(
    resultsOf([], ["a", 80], ["b", 80], ["a", 81], ["a", 443], ["b", 443], ["a", 443], ["a", 80]),
    ["checked", "skipped", "skipped", "refused", "checked", "refused", "checked"],
  );
  const secure = { name: "secure", number: 9443, protocol: "HTTPS" };
  assertEquals(resultsOf([secure], ["a", 80], ["a", 9443]), ["checked", "refused"]);
});
