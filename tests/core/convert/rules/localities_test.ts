import { assertEquals } from "@std/assert";
import { findingsFor } from "./findings.ts";

const AT = "trafficPolicy.loadBalancer.localityLbSetting";

function ofSetting(localityLbSetting: unknown, outlierDetection: unknown = {}): readonly string[] {
  const trafficPolicy = { loadBalancer: { localityLbSetting }, outlierDetection };
  return findingsFor("DestinationRule", { host: "api.example.com", trafficPolicy });
}

/** Returns the paths that are rejected when distributing load from these localities. */
function refused(from: readonly string[]): string[] {
  const distribute = from.map((one) => ({ from: one, to: { eu: 100 } }));
  return ofSetting({ distribute }).map((line) => line.split(" ")[2]!.slice(AT.length + 1, -1));
}

Deno.test("localities: detects overlaps in list order, as Istio does", () => {
  const cases: [string[], string[]][] = [
    [["eu/fra", "eu/ams", "us"], []],
    [["eu", "eu/fra"], ["distribute.1.from"]],
    [["eu/fra", "eu"], ["distribute.1.from"]],
    [["eu/*", "eu/fra"], ["distribute.1.from"]],
    [["eu/fra", "eu/*"], []],
    [["eu/fra/*", "eu/fra/a"], ["distribute.1.from"]],
    [["eu/fra/a", "eu/fra/*"], []],
    [["eu/fra/a", "eu/fra/b"], []],
    [["eu/fra/a/b", "eu/fra/a/b"], ["distribute.1.from"]],
    [["*", "eu"], ["distribute.1.from"]],
    [["eu", "*"], []],
  ];
  for (const [from, expected] of cases) assertEquals(refused(from), expected, from.join());
});

Deno.test("localities: rejects any possible overlap in an unordered map", () => {
  const to = { "eu/fra": 50, "eu/*": 50 };
  assertEquals(ofSetting({ distribute: [{ from: "us", to }] }), [
    `error istio/locality-names ${AT}.distribute.0.to.eu/fra: "eu/fra" overlaps another ` +
    "locality in the list → list each locality once",
  ]);
});

Deno.test("localities: rejects an inner wildcard and an empty segment", () => {
  assertEquals(ofSetting({ distribute: [{ from: "*/fra", to: { "eu/": 100 } }] }), [
    `error istio/locality-names ${AT}.distribute.0.from: the wildcard in "*/fra" must be at ` +
    "the end → use a pattern such as us-east/* or us-east/zone-a/*",
    `error istio/locality-names ${AT}.distribute.0.to.eu/: invalid locality "eu/" → use ` +
    "region, region/zone or region/zone/subzone",
  ]);
});

Deno.test("localities: weights must add up to 100", () => {
  assertEquals(ofSetting({ distribute: [{ from: "us", to: { eu: 80, us: 10 } }] }), [
    `error istio/locality-weights ${AT}.distribute.0.to: locality weights add up to 90 → they ` +
    "must add up to 100",
  ]);
  assertEquals(ofSetting({ distribute: [{ from: "us", to: { eu: 100, us: 0 } }] }), [
    `error istio/locality-weights ${AT}.distribute.0.to.us: invalid locality weight 0 → use 1 ` +
    "to 100, and omit localities that should get no traffic",
  ]);
});

Deno.test("localities: failover is between regions and needs outlier detection", () => {
  assertEquals(ofSetting({ failover: [{ from: "eu/fra", to: "us" }] }), [
    `error istio/failover-region ${AT}.failover.0.from: "eu/fra" is not a region → use a ` +
    "region without a zone or wildcard; zones fail over automatically",
  ]);
  assertEquals(ofSetting({ failover: [{ from: "eu", to: "eu" }] }), [
    `error istio/failover-region ${AT}.failover.0.to: "eu" fails over to itself → choose a ` +
    "different region",
  ]);
  const failoverPriority = ["topology.kubernetes.io/zone"];
  assertEquals(ofSetting({ failover: [{ from: "eu", to: "us" }], failoverPriority }), [
    `error istio/failover-priority-label ${AT}.failoverPriority.0: ` +
    '"topology.kubernetes.io/zone": `failover` already uses the topology labels → list only ' +
    "non-topology labels here",
  ]);
  const trafficPolicy = { loadBalancer: { localityLbSetting: { failoverPriority: ["tier"] } } };
  assertEquals(findingsFor("DestinationRule", { host: "api.example.com", trafficPolicy }), [
    `warning istio/failover-outlier-detection ${AT}: failover has no effect without outlier ` +
    "detection → add `outlierDetection: { consecutive5xxErrors: 5, maxEjectionPercent: 100 }`",
  ]);
});
