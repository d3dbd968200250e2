import { assert, assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import type { XdsView } from "../../../lib/core/view/view_builder.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";
import { clusterCodec, routeConfigurationCodec } from "../../../lib/base/wire/messages.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { callsOf } from "./dubbo/client_model.ts";
import { refusals } from "./grpc/refusals.ts";
import {
  anEntry,
  grpcViewOf,
  type Objects,
  reached,
  scopeOf,
  snapshotOf,
  SUBSETS,
  to,
  viewOf,
} from "./istio_objects.ts";
import { catalogueOf } from "./world.ts";

const BOTH = "10.0.0.1:80 10.0.0.2:80";
const ServiceEntry = { "s/e": anEntry(["a.x", "b.x", "c.y"]) };

function names({ collections }: XdsView, type: "Cluster" | "Listener"): string[] {
  return Array.from(collections.get(type)!, ({ name }) => name);
}

Deno.test("host groups: a rule applies only to the hosts that it matches", () => {
  const objects = {
    ServiceEntry,
    VirtualService: {
      "s/wide": { hosts: ["*.x"], http: [{ route: to("b.x", "v1") }] },
      "s/b": { hosts: ["b.x"], http: [{ route: to("b.x", "v2") }] },
    },
    DestinationRule: { "s/b": { host: "b.x", subsets: SUBSETS } },
  };
  const wanted = ["10.0.0.1:80", "10.0.0.2:80", BOTH];
  const grpc = grpcViewOf(objects);
  assertEquals(["a.x", "b.x", "c.y"].map((host) => reached(grpc, host)), wanted);
  assertEquals(grpc.findings, []);
  const dubbo = callsOf(viewOf("dubbo", objects));
  assertEquals(["a.x", "b.x", "c.y", "e"].map((name) => dubbo[name]!.join(" ")), [
    ...wanted,
    wanted[0],
  ]);
  const envoy = viewOf("envoy", objects);
  const { virtualHosts } = routeConfigurationCodec.decode(
    envoy.collections.get("RouteConfiguration")!.get("80")!.bytes,
  );
  const clusterOf = (name: string) =>
    virtualHosts.find(({ domains }) => domains.includes(name))!.routes[0]!.route!.cluster;
  assertEquals(["a.x", "b.x", "c.y", "e.s"].map(clusterOf), [
    "outbound|80|v1|b.x",
    "outbound|80|v2|b.x",
    "outbound|80||c.y",
    "outbound|80|v1|b.x",
  ]);
  assertEquals(envoy.findings, []);
});

Deno.test("host groups: a policy applies only to its host", () => {
  for (const [host, wanted] of [["a.x", ["a.x"]], ["b.x", ["b.x"]]] as const) {
    const loadBalancer = { consistentHash: { minimumRingSize: 2n ** 60n } };
    const trafficPolicy = { tls: { mode: "SIMPLE" as const }, loadBalancer };
    const view = viewOf("envoy", {
      ServiceEntry,
      DestinationRule: { "s/r": { host, trafficPolicy } },
    });
    const secured = [...view.collections.get("Cluster")!]
      .filter(({ bytes }) => clusterCodec.decode(bytes).transportSocket !== undefined);
    assertEquals(names(view, "Cluster"), ["outbound|80||a.x", "outbound|80||b.x"]);
    assertEquals(secured.map(({ name }) => name.split("|")[3]), [...wanted]);
  }
});

Deno.test("host groups: a gRPC client can dial each host as its entry spells it", () => {
  const view = grpcViewOf({
    ServiceEntry: { "s/e": anEntry(["a.GROUP.x", "b.GROUP.x"]) },
    VirtualService: { "s/v": { hosts: ["b.GROUP.x"], http: [{ route: to("b.GROUP.x", "v2") }] } },
    DestinationRule: { "s/r": { host: "b.GROUP.x", subsets: SUBSETS } },
  });
  assertEquals(["a.GROUP.x:80", "b.GROUP.x:80", "b.group.x"].map((name) => reached(view, name)), [
    BOTH,
    "10.0.0.2:80",
    "10.0.0.2:80",
  ]);
});

Deno.test("host groups: hosts with equal rules stay together", () => {
  const { services } = catalogueOf({
    services: [{
      name: "e",
      hosts: ["a.x", "b.x"],
      ports: ["80/HTTP", "443/TLS"],
      endpoints: [{ address: "10.0.0.1", labels: { version: "v1" } }],
      split: { v1: 100 },
    }],
  });
  const { service, otherGroups } = services.get("default/e")!;
  assertEquals([service.hosts, otherGroups], [["a.x", "b.x"], undefined]);
});

Deno.test("host groups: a Sidecar admits single hosts, and only the clusters of their destinations", () => {
  const seen = (hosts: string[], more: Objects = {}) => {
    const objects = { ServiceEntry, Sidecar: { "s/default": { egress: [{ hosts }] } }, ...more };
    const view = grpcViewOf(objects, { namespace: "s", labels: {} });
    return ["a.x", "b.x", "c.y"].map((host) => reached(view, host));
  };
  assertEquals(seen(["./b.x"]), [undefined, BOTH, undefined]);
  assertEquals(seen(["./*", "~./b.x"]), [BOTH, undefined, BOTH]);
  const routed = (key: string) => ({
    VirtualService: { [key]: { hosts: ["b.x"], http: [{ route: to("a.x", "v1") }] } },
    DestinationRule: { "s/r": { host: "a.x", subsets: SUBSETS } },
  });
  assertEquals(seen(["./b.x"], routed("s/v")), [undefined, "10.0.0.1:80", undefined]);
  assertEquals(seen(["./b.x"], routed("t/v")), [undefined, BOTH, undefined], "not imported");
});

const TWO_ENTRIES = {
  "s/one": anEntry(["a.x"], { 80: "HTTP" }, "10.0.1"),
  "s/two": anEntry(["a.x"], { 81: "GRPC" }, "10.0.2"),
  "t/far": anEntry(["a.x"], { 82: "GRPC" }, "10.0.3"),
};

Deno.test("host groups: entries of a namespace add ports to a host", () => {
  const objects = {
    ServiceEntry: TWO_ENTRIES,
    VirtualService: {
      "s/v": {
        hosts: ["a.x"],
        http: [
          { match: [{ uri: { prefix: "/80" } }], route: to("a.x", "v1", 80) },
          { route: to("a.x", "v2") },
        ],
      },
    },
    DestinationRule: { "s/r": { host: "a.x", subsets: SUBSETS } },
  };
  const grpc = grpcViewOf(objects);
  assertEquals(["a.x:80", "a.x:81", "a.x:82", "a.x"].map((target) => reached(grpc, target)), [
    "10.0.1.2:80",
    "10.0.2.2:81",
    undefined,
    "10.0.2.2:81",
  ]);
  assertEquals(reached(grpc, "a.x:81", "/80"), "10.0.1.1:80");
  assertEquals(grpc.findings, []);
  const envoy = viewOf("envoy", objects);
  assertEquals(names(envoy, "Listener"), ["outbound|80", "outbound|81"]);
  assertEquals([names(envoy, "Cluster").length, envoy.findings], [6, []]);
  const dubbo = callsOf(viewOf("dubbo", objects));
  assertEquals([dubbo["a.x"], dubbo["one"]], [["10.0.2.2:81"], ["10.0.1.2:80"]]);
});

Deno.test("host groups: a client prefers the entry in its own namespace", () => {
  const ServiceEntry = TWO_ENTRIES;
  const at = (namespace: string) =>
    reached(grpcViewOf({ ServiceEntry }, { namespace, labels: {} }), "a.x");
  assertEquals([at("t"), at("u")], ["10.0.3.1:82 10.0.3.2:82", "10.0.2.1:81 10.0.2.2:81"]);
});

Deno.test("host groups: a destination with ports in two entries has no default port", () => {
  const view = grpcViewOf({
    ServiceEntry: { ...TWO_ENTRIES, "s/caller": anEntry(["b.x"], { 81: "HTTP", 83: "HTTP" }) },
    VirtualService: { "s/v": { hosts: ["b.x"], http: [{ route: to("a.x") }] } },
  });
  assertEquals([reached(view, "b.x:81"), reached(view, "b.x:83")], ["10.0.2.1:81 10.0.2.2:81", ""]);
  assertEquals(view.findings.map(({ rule }) => rule), ["view/missing-target"]);
});

Deno.test("host groups: each host follows the TLS route for its own SNI name", () => {
  const route = (name: string, host: string) => ({
    match: [{ sniHosts: [name] }],
    route: to(host),
  });
  const view = grpcViewOf({
    ServiceEntry: {
      "s/tls": anEntry(["c.y", "d.y", "e.y"], { 443: "TLS" }),
      "s/a": anEntry(["a.x"], { 443: "TLS" }, "10.0.8"),
      "s/b": anEntry(["b.x"], { 443: "TLS" }, "10.0.9"),
    },
    VirtualService: { "s/v": { hosts: ["*.y"], tls: [route("c.y", "a.x"), route("d.y", "b.x")] } },
  });
  assertEquals(["c.y", "d.y", "e.y"].map((host) => reached(view, host)), [
    "10.0.8.1:443 10.0.8.2:443",
    "10.0.9.1:443 10.0.9.2:443",
    "",
  ]);
});

const HOSTS = ["a.x", "b.x", "c.y", "d.y"];
const PORTS = [80, 81, 443, 5432];
const PROTOCOLS: Readonly<Record<number, string>> = { 80: "HTTP", 81: "", 443: "TLS", 5432: "TCP" };

function someOf<T>(values: readonly T[], maxLength: number): fc.Arbitrary<T[]> {
  return fc.uniqueArray(fc.constantFrom(...values), { minLength: 1, maxLength });
}

function named<T>(spec: fc.Arbitrary<T>): fc.Arbitrary<Record<string, T>> {
  return fc.dictionary(fc.constantFrom("s/p", "s/q", "s/r", "t/p"), spec);
}

const ruleHosts = [...HOSTS, "*.x", "*.y"];
const route = fc.tuple(
  fc.constantFrom(...HOSTS),
  fc.constantFrom("", "v1", "v2"),
  fc.constantFrom(0, 0, ...PORTS),
).map((parts) => to(...parts));
const port = fc.constantFrom(0, 0, ...PORTS);
const routes = <T>(one: fc.Arbitrary<T>) => fc.array(one, { maxLength: 2 });
const byPort = fc.record({ match: fc.tuple(fc.record({ port })), route });
const delegating = fc.record({ delegate: fc.record({ name: fc.constantFrom("p", "q") }) });

const worlds = fc.record({
  ServiceEntry: named(
    fc.tuple(someOf(HOSTS, 3), someOf(PORTS, 3), fc.nat(9)).map(([hosts, ports, n]) =>
      anEntry(hosts, Object.fromEntries(ports.map((one) => [one, PROTOCOLS[one]!])), `10.0.${n}`)
    ),
  ),
  VirtualService: named(fc.record({
    hosts: fc.uniqueArray(fc.constantFrom(...ruleHosts), { maxLength: 3 }),
    http: routes(fc.oneof(byPort, byPort, delegating)),
    tcp: routes(byPort),
    tls: routes(
      fc.record({ match: fc.tuple(fc.record({ port, sniHosts: someOf(ruleHosts, 2) })), route }),
    ),
  })),
  DestinationRule: named(fc.record({
    host: fc.constantFrom(...ruleHosts),
    subsets: fc.subarray([...SUBSETS]),
    trafficPolicy: fc.constantFrom(undefined, { tls: { mode: "SIMPLE" as const } }),
  })),
});

const SIDECARS: readonly NonNullable<Objects["Sidecar"]>[] = [
  {},
  { "s/default": { egress: [{ hosts: ["./a.x", "*/c.y"] }] } },
];
const CLIENT = { namespace: "s", labels: {} };

Deno.test("host groups: calls go where they would with an entry for each host", async () => {
  const property = fc.property(worlds, fc.constantFrom(...SIDECARS), (world, Sidecar) => {
    const apart = Object.entries(world.ServiceEntry).flatMap(([key, entry]) =>
      entry.hosts!.map((host) => [`${key}-${host}`, { ...entry, hosts: [host] }])
    );
    const view = grpcViewOf({ ...world, Sidecar }, CLIENT);
    const wanted = grpcViewOf(
      { ...world, Sidecar, ServiceEntry: Object.fromEntries(apart) },
      CLIENT,
    );
    assertEquals(refusals(view), []);
    for (const target of HOSTS.flatMap((host) => [host, ...PORTS.map((n) => `${host}:${n}`)])) {
      assertEquals(reached(view, target), reached(wanted, target), target);
    }
  });
  await fc.assert(property, runs(150));
});

Deno.test("host groups: an updated view equals a rebuilt one", async () => {
  const changes = fc.array(
    fc.tuple(
      worlds,
      fc.constantFrom("ServiceEntry", "VirtualService", "DestinationRule"),
      fc.nat(),
    ),
    { minLength: 3, maxLength: 6 },
  );
  const sidecars = fc.constantFrom(...SIDECARS);
  const property = fc.property(worlds, changes, sidecars, (first, steps, Sidecar) => {
    let objects: Objects = { ...first, Sidecar };
    let snapshot = snapshotOf(objects);
    const scope = scopeOf(snapshot, CLIENT);
    const catalogues = new CatalogueBuilder(scope);
    const builders = Object.values(VIEW_BUILDERS).map((create) => ({ create, kept: create() }));
    for (const [next, kind, pick] of steps) {
      // Changes one object at a time, so that a missed dependency is not hidden by another change.
      const keys = Object.keys({ ...objects[kind], ...next[kind] });
      const key = keys[pick % keys.length] ?? "";
      const { [key]: _, ...rest } = objects[kind]!;
      objects = {
        ...objects,
        [kind]: key in next[kind] ? { ...rest, [key]: next[kind][key] } : rest,
      };
      snapshot = snapshotOf(objects, snapshot);
      const [made, fresh] = [catalogues, new CatalogueBuilder(scope)].map((one) =>
        one.build(snapshot)
      );
      assertEquals([...made!.services], [...fresh!.services]);
      for (const { create, kept } of builders) {
        const view = kept.build(made!, NO_ADDRESSES);
        assertEquals(versionsOf(view), versionsOf(create().build(fresh!, NO_ADDRESSES)));
        assert(view.findings.every(({ rule }) => !/^view\/(failed|name-taken)$/.test(rule)));
      }
    }
  });
  await fc.assert(property, runs(40));
});

function versionsOf({ collections }: XdsView): string[] {
  return Array.from(collections.values(), ({ version }) => version);
}
