import { assert, assertFalse } from "@std/assert";
import { isFailingSplit } from "../../../lib/kubernetes/replica/sharing/failing_split.ts";

const live = (kind, spec) => ({ kind, spec: JSON.stringify(spec) });
const to = (subset, weight, port) => ({ destination: { host: "h", subset, port }, weight });

/** Only v2 has an endpoint that serves. */
function fails(spec) {
  const subsets = ["v1", "v2"].map((version) => ({ name: version, labels: { version } }));
  const rules = [live("VirtualService", spec), live("DestinationRule", { subsets })];
  const workload = (version) => live("WorkloadEntry", { labels: { version } });
  return isFailingSplit(rules[0], rules, [workload("v2"), { ...workload("v1"), tunnel: {} }]);
}

Deno.test("handover: a split fails if a subset without endpoints gets traffic", () => {
  assert(fails({ http: [{ route: [to("v1")], timeout: "1s" }] }));
  assert(fails({ http: [{ route: [to("v1", 10), to("v2", 90)] }] }));
  assert(fails({ tcp: [{ match: [{ port: 90 }], route: [to("v1", 100, { number: 90 })] }] }));
  assertFalse(fails({ http: [{ route: [to("v2")] }] }));
  assertFalse(fails({ http: [{ route: [to("v1"), to("v2", 100)] }] }));
});

Deno.test("handover: a route that may protect the service is kept", () => {
  const route = [to("v1")];
  assertFalse(fails({ http: [{ match: [{ uri: { prefix: "/public" } }], route }] }));
  assertFalse(fails({ http: [{ headers: { request: { remove: ["x-user"] } }, route }] }));
  assertFalse(fails({ http: [{ match: [{ port: 80 }], route: [to("v1", 1, { number: 443 })] }] }));
});
