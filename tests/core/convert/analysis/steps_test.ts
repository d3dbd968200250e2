/** Tests that analysis scales linearly, by counting property reads instead of time. */
import { assert } from "@std/assert";
import { DESTINATION_RULES } from "../../../../lib/core/convert/analysis/destinations.ts";
import type { Facts } from "../../../../lib/core/convert/analysis/facts.ts";
import { factsOf } from "../../../../lib/core/convert/analysis/read_facts.ts";
import { REFERENCE_RULES } from "../../../../lib/core/convert/analysis/references.ts";
import { OBJECT_CONFLICT_RULES } from "../../../../lib/core/convert/analysis/object_conflicts.ts";
import { GATEWAY_ROUTE_RULES } from "../../../../lib/core/convert/analysis/gateway_routes.ts";
import { POLICY_RIVAL_RULES } from "../../../../lib/core/convert/analysis/policy_rivals.ts";
import { TLS_RULES } from "../../../../lib/core/convert/analysis/tls_ports.ts";
import { UnmatchedSelectors } from "../../../../lib/core/convert/analysis/unmatched_selectors.ts";
import { AnalysisIndex } from "../../../../lib/core/convert/analysis/analysis_index.ts";
import { CONTEXT, objectOf, type TestObject } from "./findings.ts";

const RULES = [
  ...DESTINATION_RULES,
  ...OBJECT_CONFLICT_RULES,
  ...REFERENCE_RULES,
  ...TLS_RULES,
  ...GATEWAY_ROUTE_RULES,
  ...POLICY_RIVAL_RULES,
];

/** Counts the property reads that all rules make on the objects. */
function steps(objects: readonly TestObject[]): number {
  let count = 0;
  const counted = <T extends object>(value: T): T =>
    new Proxy(value, {
      get(target, key) {
        count++;
        const found = Reflect.get(target, key);
        return typeof found === "object" && found !== null ? counted(found) : found;
      },
    });
  const facts = objects.map(objectOf).map(({ kind, resource }): Facts =>
    counted(factsOf(kind, resource, CONTEXT))
  );
  const unmatched = new UnmatchedSelectors();
  unmatched.update(new Map(facts.map((one) => [one, 1])));
  const index = new AnalysisIndex(facts, CONTEXT, unmatched);
  for (const rule of RULES) rule.check(index, () => {});
  return count;
}

const PORTS = [{ number: 80, name: "p", protocol: "HTTP" }];

/** Generators of the i-th objects in a set whose members all share something. */
const SHAPES: Readonly<Record<string, (i: number) => TestObject[]>> = {
  "VirtualServices of one host, each for its own namespace": (i) => [{
    kind: "VirtualService",
    name: "v",
    namespace: `n${i}`,
    spec: { hosts: ["a.example.com"], exportTo: ["."], http: [{ redirect: { uri: "/" } }] },
  }],
  "VirtualServices of one host, exported to all": (i) => [{
    kind: "VirtualService",
    name: `v${i}`,
    spec: { hosts: ["a.example.com"], http: [{ redirect: { uri: "/" } }] },
  }],
  "ServiceEntries of one host and routes to it": (i) => [{
    kind: "ServiceEntry",
    name: "e",
    namespace: `n${i}`,
    spec: { hosts: ["a.example.com"], exportTo: ["."], ports: PORTS, resolution: "DNS" },
  }, {
    kind: "VirtualService",
    name: "v",
    namespace: `n${i}`,
    spec: {
      hosts: [`v${i}.example.com`],
      http: [{ route: [{ destination: { host: "a.example.com", port: { number: 81 } } }] }],
    },
  }],
  "DestinationRules of one host and routes to their subsets": (i) => [{
    kind: "DestinationRule",
    name: `d${i}`,
    spec: { host: "a.example.com", subsets: [{ name: `s${i}`, labels: { v: `${i}` } }] },
  }, {
    kind: "ServiceEntry",
    name: `e${i}`,
    spec: {
      hosts: ["a.example.com"],
      ports: PORTS,
      resolution: "STATIC",
      endpoints: [{ address: "10.0.0.1", labels: { v: `${i}` } }],
    },
  }, {
    kind: "VirtualService",
    name: `v${i}`,
    spec: {
      hosts: [`v${i}.example.com`],
      http: [{ route: [{ destination: { host: "a.example.com", subset: `s${i}` } }] }],
    },
  }],
  "TLS rules and HTTPS ports of one host, each in its own namespace": (i) => [{
    kind: "DestinationRule",
    name: "d",
    namespace: `n${i}`,
    spec: { host: "a.example.com", trafficPolicy: { tls: { mode: "SIMPLE" } } },
  }, {
    kind: "ServiceEntry",
    name: "e",
    namespace: `n${i}`,
    spec: { hosts: ["a.example.com"], ports: [{ number: 443, name: "p", protocol: "HTTPS" }] },
  }],
  "hosts of one Gateway": (i) => [{
    kind: "VirtualService",
    name: `v${i}`,
    spec: {
      hosts: [`v${i}.example.com`],
      gateways: ["g"],
      http: [{ redirect: { uri: "/" } }],
    },
  }],
  "workloads and selectors": (i) => [{
    kind: "WorkloadEntry",
    name: `w${i}`,
    spec: { address: "10.0.0.1", labels: { app: "x", n: `${i}` } },
  }, {
    kind: "ServiceEntry",
    name: `e${i}`,
    spec: {
      hosts: [`e${i}.example.com`],
      ports: PORTS,
      resolution: "STATIC",
      workloadSelector: { labels: { app: "x", n: `${i + 1}` } },
    },
  }],
  "Gateways of one host, certificate and port": (i) => [{
    kind: "Gateway",
    name: `g${i}`,
    spec: {
      servers: [{
        hosts: ["a.example.com"],
        port: { number: 443, name: "p", protocol: "HTTPS" },
        tls: { mode: "SIMPLE", credentialName: "c" },
      }],
    },
  }],
};

for (const [what, shape] of Object.entries(SHAPES)) {
  Deno.test(`analysis: scales linearly with ${what}`, () => {
    const stepsOf = (count: number) => {
      const objects = Array.from({ length: count }, (_, i) => shape(i)).flat();
      const hosts = Array.from({ length: count }, (_, i) => `v${i}.example.com`);
      const port = { number: 80, name: "p", protocol: "HTTP" };
      const gateway: TestObject = {
        kind: "Gateway",
        name: "g",
        spec: { servers: [{ hosts, port }] },
      };
      return steps([gateway, ...objects]);
    };
    const [few, many] = [stepsOf(150), stepsOf(300)];
    assert(many < 2.2 * few, `${few} steps for 150, ${many} for 300`);
  });
}
