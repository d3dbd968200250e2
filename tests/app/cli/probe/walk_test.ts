import { assertEquals } from "@std/assert";
import type { ProbedPush } from "../../../../lib/app/cli/probe/push.ts";
import { type NamesByType, ProbeWalk } from "../../../../lib/app/cli/probe/walk.ts";
import { xdsType, xdsTypeByUrl, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import {
  aggregateClusterCodec,
  clusterCodec,
  httpConnectionManagerCodec,
  listenerCodec,
  routeConfigurationCodec,
} from "../../../../lib/base/wire/messages.ts";
import type { Any } from "../../../../lib/base/wire/messages.ts";

interface PushOptions {
  readonly incremental?: boolean;
  readonly removed?: readonly string[];
}

function push(
  type: XdsTypeName,
  resources: Readonly<Record<string, Any>>,
  { incremental = false, removed = [] }: PushOptions = {},
): ProbedPush {
  return {
    type: xdsType(type).typeUrl,
    version: "1",
    nonce: "n",
    incremental,
    resources: Object.entries(resources).map(([name, any]) => ({
      name,
      version: "",
      content: { kind: "any", any },
    })),
    removed,
  };
}

const eds = (name: string, serviceName = "") =>
  clusterCodec.pack({ name, type: "EDS", edsClusterConfig: { serviceName } });
const manager = (routeConfigName: string) =>
  httpConnectionManagerCodec.pack({ rds: { routeConfigName } });
const listener = (routeConfigName: string) =>
  listenerCodec.pack({ apiListener: { apiListener: manager(routeConfigName) } });
const proxied = (routeConfigName: string) =>
  listenerCodec.pack({
    filterChains: [{ filters: [{ name: "hcm", typedConfig: manager(routeConfigName) }] }],
    defaultFilterChain: { filters: [{ name: "tcp" }, { typedConfig: manager("default") }] },
  });
const routes = (...clusters: string[]) =>
  routeConfigurationCodec.pack({
    virtualHosts: [{ routes: clusters.map((cluster) => ({ route: { cluster } })) }],
  });

/** Returns the names by short type name, omitting types that have none. */
function short(wanted: NamesByType): Record<string, readonly string[]> {
  return Object.fromEntries(
    [...wanted].filter(([, names]) => names.length > 0)
      .map(([typeUrl, names]) => [xdsTypeByUrl(typeUrl)!.shortName, names]),
  );
}

Deno.test("probe walk: starts with the initial subscriptions of each client type", () => {
  const types = (as: "envoy" | "grpc" | "dubbo", targets: readonly string[] = []) =>
    new ProbeWalk({ as, targets }).types.map(({ typeUrl, names }) => [
      xdsTypeByUrl(typeUrl)!.shortName,
      names ?? "all",
    ]);
  assertEquals(types("envoy"), [["CDS", "all"], ["LDS", "all"], ["EDS", []], ["RDS", []]]);
  assertEquals(types("grpc", ["a", "b"]), [
    ["LDS", ["a", "b"]],
    ["RDS", []],
    ["CDS", []],
    ["EDS", []],
  ]);
  assertEquals(types("dubbo"), [["LDS", "all"], ["RDS", []], ["EDS", []]]);
});

Deno.test("probe walk: uses the EDS service name, or else the cluster name", () => {
  const walk = new ProbeWalk({ as: "envoy", targets: [] });
  const dns = clusterCodec.pack({ name: "dns", type: "STRICT_DNS" });
  const wanted = walk.record(push("Cluster", { a: eds("a"), b: eds("b", "of-b"), dns }));
  assertEquals(short(wanted), { EDS: ["a", "of-b"] });
});

Deno.test("probe walk: a full push replaces clusters and a delta push patches them", () => {
  const whole = new ProbeWalk({ as: "envoy", targets: [] });
  whole.record(push("Cluster", { a: eds("a"), b: eds("b") }));
  assertEquals(short(whole.record(push("Cluster", { b: eds("b") }))), { EDS: ["b"] });

  const delta = new ProbeWalk({ as: "envoy", targets: [] });
  const incremental = true;
  delta.record(push("Cluster", { a: eds("a"), b: eds("b") }, { incremental }));
  const more = delta.record(push("Cluster", { c: eds("c") }, { incremental, removed: ["a"] }));
  assertEquals(short(more), { EDS: ["b", "c"] });
});

Deno.test("probe walk: Envoy does not request the clusters of routes by name", () => {
  const walk = new ProbeWalk({ as: "envoy", targets: [] });
  walk.record(push("Listener", { l: proxied("80") }));
  assertEquals(short(walk.record(push("RouteConfiguration", { "80": routes("c") }))), {
    RDS: ["80", "default"],
  });
});

Deno.test("probe walk: gRPC follows its target to endpoints and drops unused names", () => {
  const walk = new ProbeWalk({ as: "grpc", targets: ["t"] });
  assertEquals(short(walk.record(push("Listener", { t: listener("r") }))), { RDS: ["r"] });
  assertEquals(short(walk.record(push("RouteConfiguration", { r: routes("a", "b", "a") }))), {
    RDS: ["r"],
    CDS: ["a", "b"],
  });
  walk.record(push("Cluster", { a: eds("a"), b: eds("b") }));
  assertEquals(short(walk.record(push("RouteConfiguration", { r: routes("b") }))), {
    RDS: ["r"],
    CDS: ["b"],
    EDS: ["b"],
  });
  assertEquals(short(walk.record(push("Listener", {}))), {});
  // Dropped resources are forgotten, so the server must send them again.
  assertEquals(short(walk.record(push("Listener", { t: listener("r") }))), { RDS: ["r"] });
});

Deno.test("probe walk: follows inline routes to clusters", () => {
  const walk = new ProbeWalk({ as: "grpc", targets: ["t"] });
  const routeConfig = { virtualHosts: [{ routes: [{ route: { cluster: "c" } }] }] };
  const any = listenerCodec.pack({
    apiListener: { apiListener: httpConnectionManagerCodec.pack({ routeConfig }) },
  });
  assertEquals(short(walk.record(push("Listener", { t: any }))), { CDS: ["c"] });
});

Deno.test("probe walk: follows aggregate clusters, including cycles", () => {
  const walk = new ProbeWalk({ as: "grpc", targets: ["t"] });
  const group = (name: string, ...clusters: string[]) =>
    clusterCodec.pack({
      name,
      clusterType: {
        name: "envoy.clusters.aggregate",
        typedConfig: aggregateClusterCodec.pack({ clusters }),
      },
    });
  walk.record(push("Listener", { t: listener("r") }));
  walk.record(push("RouteConfiguration", { r: routes("top") }));
  assertEquals(short(walk.record(push("Cluster", { top: group("top", "x", "y") }))), {
    RDS: ["r"],
    CDS: ["top", "x", "y"],
  });
  const all = { top: group("top", "x", "y"), x: eds("x"), y: group("y", "top", "z") };
  assertEquals(short(walk.record(push("Cluster", all))), {
    RDS: ["r"],
    CDS: ["top", "x", "y", "z"],
    EDS: ["x"],
  });
});

Deno.test("probe walk: Dubbo requests endpoints for the clusters in its routes", () => {
  const walk = new ProbeWalk({ as: "dubbo", targets: [] });
  walk.record(push("Listener", { l: proxied("r") }));
  assertEquals(short(walk.record(push("RouteConfiguration", { r: routes("c") }))), {
    RDS: ["r", "default"],
    EDS: ["c"],
  });
});

Deno.test("probe walk: skips undecodable resources", () => {
  const walk = new ProbeWalk({ as: "envoy", targets: [] });
  const broken = { typeUrl: clusterCodec.typeUrl, value: Uint8Array.of(255) };
  assertEquals(short(walk.record(push("Cluster", { broken, a: eds("a") }))), { EDS: ["a"] });
});

Deno.test("probe walk: each client type reads only its own part of a listener", () => {
  const of = (as: "envoy" | "grpc" | "dubbo", any: Any) => {
    const walk = new ProbeWalk({ as, targets: as === "grpc" ? ["l"] : [] });
    return short(walk.record(push("Listener", { l: any })));
  };
  assertEquals(of("grpc", proxied("80")), {});
  assertEquals(of("envoy", listener("80")), {});
  assertEquals(of("dubbo", listener("80")), {});
});
