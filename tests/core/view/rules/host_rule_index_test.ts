import { policyFor } from "../../../../lib/core/view/rules/traffic_policies.ts";
import { unservedPolicies } from "../../../../lib/core/view/rules/unserved_policies.ts";
import { assertEquals } from "@std/assert";
import { toDestinationRules } from "../../../../lib/core/convert/traffic.ts";
import { withFailoverLabels } from "../../../../lib/core/convert/failover.ts";
import { emptySnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { unservedFindings } from "../../../../lib/core/view/shared/served_parts.ts";
import type { ClientWorkload } from "../../../../lib/core/view/client_workload.ts";
import { TrafficRules } from "../../../../lib/core/view/rules/traffic_rules.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";
import { anEndpoint, aService, CONTEXT } from "../services.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";

const HOST = "orders.shop.example.com";
const orders = aService("shop/orders", { hosts: [HOST] });

interface World {
  readonly virtual?: Readonly<Record<string, Partially<VirtualService>>>;
  readonly rules?: Readonly<Record<string, Partially<DestinationRule>>>;
  /** Creation times in seconds, by object name. */
  readonly created?: Readonly<Record<string, number>>;
}

/** Returns the traffic rules that apply to `orders`. */
function trafficIn(world: World, client?: ClientWorkload) {
  return rulesIn(world, client).of(orders);
}

function rulesIn(
  { virtual = {}, rules = {}, created = {} }: World,
  client?: ClientWorkload,
): TrafficRules {
  const { collections } = emptySnapshot(SETTINGS);
  const metadata = (key: string) => {
    const [namespace, name] = key.split("/") as [string, string];
    return { namespace, name, labels: {}, annotations: {} };
  };
  const timeOf = (key: string) => ({ seconds: created[key] ?? 0, nanos: 0 });
  const virtualServices = Object.entries(virtual).map(([key, body]) =>
    encodeResource(metadata(key), virtualServiceCodec.pack(body), timeOf(key))
  );
  const destinationRules = Object.entries(rules).map(([key, body]) =>
    encodeResource(metadata(key), destinationRuleCodec.pack(body), timeOf(key))
  );
  const known = new TrafficRules(client && { key: "", sees: () => true, client });
  known.update(
    new Map([
      ["VirtualService", collections.get("VirtualService")!.patch(virtualServices, [])],
      ["DestinationRule", collections.get("DestinationRule")!.patch(destinationRules, [])],
    ]),
    CONTEXT,
  );
  return known;
}

function leadingTo(host: string, extra: Partially<VirtualService> = {}): Partially<VirtualService> {
  return { hosts: [HOST], http: [{ route: [{ destination: { host } }] }], ...extra };
}

function targetIn(virtual: NonNullable<World["virtual"]>): string | undefined {
  return trafficIn({ virtual }).http[0]?.to[0]?.host;
}

Deno.test("host rules: applies a VirtualService exported to the service's namespace", () => {
  const at = (key: string, ...exportTo: string[]) =>
    targetIn({ [key]: leadingTo("x.y", { exportTo }) });
  assertEquals(at("lab/x"), "x.y");
  assertEquals(at("lab/x", "*"), "x.y");
  assertEquals(at("lab/x", "far", "shop"), "x.y");
  assertEquals(at("lab/x", "."), undefined);
  assertEquals(at("lab/x", "lab"), undefined);
  assertEquals(at("lab/x", "~"), undefined);
  assertEquals(at("shop/x", "."), "x.y");
  assertEquals(
    at("shop/x", "lab"),
    "x.y",
    "applies in its own namespace even if exported to another",
  );
  assertEquals(at("shop/x", "~"), undefined);
});

Deno.test("host rules: prefers exact hosts, then narrower exports, and reports overridden rules", () => {
  const virtual = {
    "lab/a": leadingTo("lab.a"),
    "lab/secret": leadingTo("lab.b", { exportTo: ["."] }),
    "shop/orders": leadingTo("own.a", { exportTo: ["."] }),
    "shop/zz": leadingTo("own.b"),
    "shop/wide": leadingTo("own.c", { hosts: ["*.example.com"] }),
  };
  const traffic = trafficIn({ virtual });
  assertEquals(traffic.http[0]?.to[0]?.host, "own.a");
  assertEquals(traffic.overruled?.map(({ text }) => text), [
    "VirtualService lab/a is overridden by shop/orders",
    "VirtualService shop/zz is overridden by shop/orders",
  ]);
  const [finding, ...more] = unservedFindings({ key: "shop/orders", service: orders, traffic });
  assertEquals([finding?.rule, more], ["view/other-rules", []]);
  const { "shop/wide": wide, "lab/a": foreign } = virtual;
  assertEquals(targetIn({ "shop/wide": wide, "lab/a": foreign }), "lab.a");
});

Deno.test("host rules: orders rules for a host by age, then name, then namespace", () => {
  const virtual = {
    "a/b": leadingTo("x.ab"),
    "b/a": leadingTo("x.ba"),
    "c/a": leadingTo("x.ca"),
  };
  assertEquals(targetIn(virtual), "x.ba");
  const created = { "a/b": 30, "b/a": 20, "c/a": 10 };
  assertEquals(trafficIn({ virtual, created }).http[0]?.to[0]?.host, "x.ca");
  const rules = Object.fromEntries(["a", "b", "c"].map((name, i) => [`shop/${name}`, {
    host: HOST,
    trafficPolicy: { connectionPool: { tcp: { maxConnections: i + 1 } } },
  }]));
  const limit = (created?: Record<string, number>) =>
    trafficIn({ rules, ...(created && { created }) }).policies!.get(HOST)!.of;
  assertEquals(limit(), "shop/a");
  assertEquals(limit({ "shop/a": 30, "shop/b": 10, "shop/c": 20 }), "shop/b");
});

Deno.test("host rules: applies rules exported to the client's namespace, preferring its own", () => {
  const virtual = {
    "lab/orders": leadingTo("lab.only", { exportTo: ["."] }),
    "shop/orders": leadingTo("shop.all"),
    "shop/named": leadingTo("shop.far", { exportTo: ["far", "lab"] }),
  };
  const rules = {
    "lab/orders": { host: "*.example.com", subsets: [{ name: "v1", labels: { version: "lab" } }] },
    "lab/web": {
      host: HOST,
      workloadSelector: { matchLabels: { app: "web" } },
      subsets: [{ name: "v1", labels: { version: "web" } }],
    },
    "shop/orders": { host: HOST, subsets: [{ name: "v1", labels: { version: "shop" } }] },
  };
  const at = (namespace?: string, labels = {}) => {
    const client = namespace === undefined ? { labels } : { namespace, labels };
    const { http, subsets } = trafficIn({ virtual, rules }, client);
    return [http[0]?.to[0]?.host, subsets.get("v1")?.["version"]];
  };
  assertEquals(at("lab"), ["lab.only", "lab"]);
  assertEquals(at("lab", { app: "web" }), ["lab.only", "web"]);
  assertEquals(at("far", { app: "web" }), ["shop.far", "shop"]);
  assertEquals(at("shop"), ["shop.all", "shop"]);
  assertEquals(at("other"), ["shop.all", "shop"]);
  assertEquals(at(), ["shop.all", "shop"]);
});

Deno.test("host rules: reports each object's status in order of precedence", () => {
  const virtual = {
    "lab/a": leadingTo("lab.a"),
    "lab/secret": leadingTo("lab.b", { exportTo: ["."] }),
    "shop/orders": leadingTo("own.a"),
    "shop/wide": leadingTo("own.c", { hosts: ["*.example.com"] }),
  };
  const rules = { "lab/x": { host: HOST }, "shop/orders": { host: HOST } };
  const statuses = rulesIn({ virtual, rules }).statuses(orders);
  assertEquals(statuses.map(({ kind, name, standing }) => `${kind} ${name} ${standing}`), [
    "VirtualService lab/a followed",
    "VirtualService shop/orders overruled",
    "VirtualService shop/wide wider",
    "DestinationRule shop/orders followed",
    "DestinationRule lab/x followed",
  ]);
  assertEquals(rulesIn({}).statuses(orders), []);
});

Deno.test("host rules: prefers subsets from the service's namespace", () => {
  const subset = (name: string, version: string) => ({ name, labels: { version } });
  const rules = {
    "lab/hidden": { host: HOST, exportTo: ["."], subsets: [subset("v0", "bad")] },
    "lab/x": { host: HOST, subsets: [subset("v1", "bad"), subset("v2", "2"), subset("v3", "3")] },
    "shop/orders": { host: HOST, subsets: [subset("v1", "1"), subset("v2", "2")] },
  };
  const { subsets, overruled } = trafficIn({ rules });
  assertEquals(
    [...subsets],
    [["v1", { version: "1" }], ["v2", { version: "2" }], ["v3", { version: "3" }]],
  );
  assertEquals(overruled?.map(({ text }) => text), [
    "subset v1 of DestinationRule lab/x is overridden by shop/orders",
  ]);
});

Deno.test("host rules: reports unsupported policies, except those generated for failover", () => {
  const rules = {
    "lab/x": {
      host: HOST,
      trafficPolicy: {
        tls: {},
        connectionPool: {
          tcp: { maxConnections: 1 },
          http: { maxRetries: 1, http2MaxRequests: 0 },
        },
        loadBalancer: { simple: "RANDOM" as const },
        outlierDetection: {},
        portLevelSettings: [{ tls: {} }, { loadBalancer: { simple: "ROUND_ROBIN" as const } }],
      },
      subsets: [{ name: "v1", trafficPolicy: { tls: {} } }, { name: "v2", trafficPolicy: {} }],
    },
  };
  const unserved = unservedPolicies(
    trafficIn({ rules }),
    (setting) => setting.endsWith("maxRetries"),
  );
  assertEquals(unserved.map(({ text }) => text), [
    "the trafficPolicy of DestinationRule lab/x (connectionPool.tcp.maxConnections, " +
    "loadBalancer.simple, outlierDetection, tls)",
    "the trafficPolicy of subset v1 (tls)",
  ]);
  const failover = ["eu", "us"];
  const endpoints = ["eu", "us"].map((locality) => anEndpoint(`192.0.2.1`, { locality }));
  const labelled = withFailoverLabels(endpoints, { failover });
  const made = toDestinationRules({ ...orders, failover, minHealthy: 0.5, endpoints }, labelled);
  assertEquals(made.length, 1);
  const own = Object.fromEntries(made.map(({ name, message }) => [`shop/${name}`, message]));
  assertEquals(unservedPolicies(trafficIn({ rules: own }), () => false), []);
});

Deno.test("host rules: uses the most specific policy; port settings replace the others", () => {
  const limited = (maxConnections: number) => ({ connectionPool: { tcp: { maxConnections } } });
  const port = (number: number, maxConnections: number) => ({
    port: { number },
    ...limited(maxConnections),
  });
  const rules = {
    "shop/a-subsets": {
      host: HOST,
      subsets: [
        {
          name: "v1",
          labels: {},
          trafficPolicy: { ...limited(3), portLevelSettings: [port(81, 4)] },
        },
        { name: "v2", labels: {} },
      ],
    },
    "shop/b-host": {
      host: HOST,
      trafficPolicy: {
        ...limited(1),
        outlierDetection: {},
        proxyProtocol: {},
        portLevelSettings: [port(82, 2)],
      },
    },
    "shop/c-late": { host: HOST, trafficPolicy: limited(8) },
    "shop/d-wide": { host: "*", trafficPolicy: limited(9) },
  };
  const policies = trafficIn({ rules }).policies!.get(HOST);
  const summary = (number: number, subset?: string) => {
    const policy = policyFor(policies, number, subset);
    return [
      policy?.connectionPool?.tcp?.maxConnections,
      policy?.outlierDetection !== undefined,
      policy?.proxyProtocol !== undefined,
    ];
  };
  assertEquals(policies?.of, "shop/b-host");
  assertEquals(summary(80), [1, true, true]);
  assertEquals(summary(82), [2, false, false]);
  assertEquals(summary(80, "v1"), [3, true, true]);
  assertEquals(summary(81, "v1"), [4, false, true]);
  assertEquals(summary(82, "v2"), [2, false, false]);
});
