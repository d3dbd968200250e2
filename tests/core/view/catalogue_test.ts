import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { toServiceEntry } from "../../../lib/core/convert/service_entry.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { Service } from "../../../lib/base/model/service.ts";
import {
  emptySnapshot,
  makeSnapshot,
  ORIGINS_ANY_TYPE,
  type Snapshot,
} from "../../../lib/core/snapshot/snapshot.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import type { Catalogue } from "../../../lib/core/view/served_service.ts";
import { PLAIN_TRAFFIC } from "../../../lib/core/view/rules/traffic_rules.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  type Partially,
  serviceEntryCodec,
  type VirtualService,
  virtualServiceCodec,
  type WorkloadEntry,
  workloadEntryCodec,
} from "../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { anEndpoint, aService } from "./services.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** The contents of a test snapshot. */
interface World {
  /** Local services, stored as both a service record and a ServiceEntry. */
  readonly own?: readonly Service[];
  /** Services from other sources, stored only as ServiceEntries with an origin. */
  readonly foreign?: readonly Service[];
  readonly virtual?: Readonly<Record<string, Partially<VirtualService>>>;
  readonly rules?: Readonly<Record<string, Partially<DestinationRule>>>;
  readonly workloads?: Readonly<Record<string, Partially<WorkloadEntry>>>;
  readonly namespace?: string;
}

function metadataOf(name: string) {
  const [namespace, own] = name.split("/") as [string, string];
  return { namespace, name: own, labels: {}, annotations: {} };
}

function entryOf(service: Service): Resource {
  return encodeResource(service, serviceEntryCodec.pack(toServiceEntry(service)));
}

function recordOf(service: Service): Resource {
  const bytes = new TextEncoder().encode(JSON.stringify({ file: "pinnace.yaml", service }));
  return { name: keyOf(service), version: contentHash([bytes]), bytes };
}

function keyOf({ namespace, name }: Service): string {
  return `${namespace}/${name}`;
}

/** Builds a snapshot that shares unchanged data with `before`. */
function snapshotOf(world: World, before: Snapshot = emptySnapshot(SETTINGS)): Snapshot {
  const { own = [], foreign = [], virtual = {}, rules = {}, workloads = {} } = world;
  const { namespace = "default" } = world;
  const collections = new Map(before.collections);
  const put = (kind: string, resources: readonly Resource[]) =>
    collections.set(kind, follow(before.collections.get(kind)!, resources));
  put("ServiceEntry", [...own, ...foreign].map(entryOf));
  put(
    "VirtualService",
    Object.entries(virtual).map(([name, body]) =>
      encodeResource(metadataOf(name), virtualServiceCodec.pack(body))
    ),
  );
  put(
    "DestinationRule",
    Object.entries(rules).map(([name, body]) =>
      encodeResource(metadataOf(name), destinationRuleCodec.pack(body))
    ),
  );
  put(
    "WorkloadEntry",
    Object.entries(workloads).map(([name, body]) =>
      encodeResource(metadataOf(name), workloadEntryCodec.pack(body))
    ),
  );
  const origins = new Map([[
    "ServiceEntry",
    Collection.of(
      ORIGINS_ANY_TYPE,
      foreign.map((one) => ({ name: keyOf(one), version: "edge-1", bytes: new Uint8Array() })),
    ),
  ]]);
  const { defaults } = before.settings;
  const settings = defaults.namespace === namespace
    ? before.settings
    : { ...before.settings, defaults: { ...defaults, namespace } };
  const services = follow(before.services, own.map(recordOf));
  return makeSnapshot({ collections, services, settings, origins });
}

function follow(before: Collection, resources: readonly Resource[]): Collection {
  const wanted = new Set(resources.map(({ name }) => name));
  const gone = Array.from(before, ({ name }) => name).filter((name) => !wanted.has(name));
  return before.patch(resources, gone);
}

function hosts({ services }: Catalogue): Record<string, readonly string[]> {
  return Object.fromEntries(Array.from(services, ([key, { service }]) => [key, service.hosts]));
}

Deno.test("catalogue: reads local services from records and remote ones from ServiceEntries", () => {
  const drained = { ...anEndpoint("192.0.2.9"), drain: true as const };
  const own = aService("shop/own", { aliases: ["mine"], endpoints: [drained] });
  const foreign = aService("far/away", { endpoints: [anEndpoint("192.0.2.7", { weight: 3 })] });
  const { services } = new CatalogueBuilder().build(snapshotOf({ own: [own], foreign: [foreign] }));
  assertEquals(services.get("shop/own")!.service, own);
  assertEquals(services.get("far/away")!.service, foreign);
});

Deno.test("catalogue: compares hosts case-insensitively and keeps their spelling as aliases", () => {
  const a = aService("s/a", { hosts: ["A.S", "B.s", "a.s"], aliases: ["Mine"] });
  const c = aService("s/c", { hosts: ["c.s", "D.S"], resolution: "DNS", endpoints: [] });
  const virtual = {
    "s/v": { hosts: ["A.s"], http: [{ route: [{ destination: { host: "A.s", subset: "v1" } }] }] },
  };
  const rules = { "s/r": { host: "A.S", subsets: [{ name: "v1", labels: {} }] } };
  const { services } = new CatalogueBuilder().build(snapshotOf({ own: [a, c], virtual, rules }));
  const { service, traffic, otherGroups } = services.get("s/a")!;
  assertEquals([service.hosts, service.aliases], [["a.s"], ["Mine", "A.S"]]);
  assertEquals(otherGroups!.map(({ service }) => [service.hosts, service.aliases]), [[
    ["b.s"],
    ["B.s"],
  ]]);
  assertEquals(traffic.http[0]!.to, [{ host: "a.s", subset: "v1", weight: 1 }]);
  assertEquals([...traffic.subsets.keys()], ["v1"]);
  const dnsService = services.get("s/c")!.service;
  assertEquals([dnsService.hosts, dnsService.aliases], [["c.s", "d.s"], []]);
});

Deno.test("catalogue: uses the remote service if another source owns a local name", () => {
  const own = aService("shop/orders", { aliases: ["mine"] });
  const theirs = aService("shop/orders", { endpoints: [anEndpoint("192.0.2.7")] });
  const both = snapshotOf({ own: [own] });
  const snapshot = snapshotOf({ foreign: [theirs] });
  const union = makeSnapshot({ ...snapshot, services: both.services });
  assertEquals(new CatalogueBuilder().build(union).services.get("shop/orders")!.service, theirs);
});

Deno.test("catalogue: includes endpoints merged into a local ServiceEntry", () => {
  const own = aService("shop/orders", { aliases: ["mine"] });
  const merged = { ...own, endpoints: [...own.endpoints, anEndpoint("192.0.2.8")] };
  const { services, settings } = snapshotOf({ own: [own] });
  const { collections } = snapshotOf({ own: [merged] });
  const { service } = new CatalogueBuilder().build(
    makeSnapshot({ collections, services, settings }),
  )
    .services.get("shop/orders")!;
  assertEquals(service.aliases, ["mine"]);
  assertEquals(service.endpoints.map(({ address }) => address), ["192.0.2.1", "192.0.2.8"]);
});

Deno.test("catalogue: gives a duplicate host to the first key and reassigns it on removal", () => {
  const catalogues = new CatalogueBuilder();
  const a = aService("a/x", { hosts: ["one", "two"] });
  const b = aService("b/x", { hosts: ["two", "three"] });
  const c = aService("c/x", { hosts: ["two"] });
  const first = snapshotOf({ own: [a, b, c] });
  assertEquals(hosts(catalogues.build(first)), { "a/x": ["one", "two"], "b/x": ["three"] });
  const second = snapshotOf({ own: [b, c] }, first);
  assertEquals(hosts(catalogues.build(second)), { "b/x": ["two", "three"] });
  const third = snapshotOf({ own: [a, b, c] }, second);
  assertEquals(hosts(catalogues.build(third)), { "a/x": ["one", "two"], "b/x": ["three"] });
});

Deno.test("catalogue: reuses unchanged services and an unchanged catalogue", () => {
  const catalogues = new CatalogueBuilder();
  const [a, b] = [aService("s/a"), aService("s/b")];
  const first = snapshotOf({ own: [a, b] });
  const before = catalogues.build(first);
  const second = snapshotOf({ own: [a, { ...b, aliases: ["c"] }] }, first);
  const after = catalogues.build(second);
  assertStrictEquals(after.services.get("s/a"), before.services.get("s/a"));
  assertEquals(after.services.get("s/b")!.service.aliases, ["c"]);
  assertStrictEquals(after.context, before.context);
  const third = makeSnapshot({ ...second, settings: { ...SETTINGS, include: ["more/"] } });
  assertStrictEquals(catalogues.build(third), after);
});

Deno.test("catalogue: updates the context when view settings change", () => {
  const catalogues = new CatalogueBuilder();
  const first = snapshotOf({ own: [aService("s/a")] });
  const before = catalogues.build(first);
  const after = catalogues.build(snapshotOf({ own: [aService("s/a")], namespace: "s" }, first));
  assertEquals([before.context.namespace, after.context.namespace], ["default", "s"]);
});

const SPLIT: Partially<VirtualService> = {
  hosts: ["a"],
  http: [
    {
      match: [{ uri: { prefix: "/v2" }, headers: { "X-Tier": { exact: "gold" } } }],
      route: [{ destination: { host: "a", subset: "v2" } }],
      timeout: { seconds: 1, nanos: 500_000_000 },
    },
    {
      route: [
        { destination: { host: "a", subset: "v1" }, weight: 80 },
        { destination: { host: "b.far", subset: "v2", port: { number: 81 } }, weight: 20 },
        { destination: { host: "a", subset: "v3" }, weight: 0 },
      ],
    },
  ],
};

const SUBSETS: Partially<DestinationRule> = {
  host: "a.s.svc.cluster.local",
  subsets: [{ name: "v2", labels: { version: "v2" } }, { name: "v1", labels: { version: "v1" } }],
};

Deno.test("catalogue: derives traffic from VirtualServices and DestinationRules, expanding short names", () => {
  const own = [aService("s/a", { hosts: ["a.s.svc.cluster.local"] }), aService("s/b")];
  const world = { own, virtual: { "s/split": SPLIT }, rules: { "s/subsets": SUBSETS } };
  const { services } = new CatalogueBuilder().build(snapshotOf(world));
  const { traffic } = services.get("s/a")!;
  const host = "a.s.svc.cluster.local";
  assertEquals([...traffic.subsets], [["v1", { version: "v1" }], ["v2", { version: "v2" }]]);
  assertEquals(traffic.http, [
    {
      of: "http route 1",
      index: 0,
      matches: [{
        path: { kind: "prefix", value: "/v2" },
        headers: { "x-tier": { kind: "exact", value: "gold" } },
      }],
      to: [{ host, subset: "v2", weight: 1 }],
      timeout: 1500,
    },
    {
      of: "http route 2",
      index: 1,
      matches: [],
      to: [
        { host, subset: "v1", weight: 80 },
        { host: "b.far", subset: "v2", port: 81, weight: 20 },
      ],
    },
  ]);
  assertStrictEquals(services.get("s/b")!.traffic, PLAIN_TRAFFIC);
});

Deno.test("catalogue: a rule change affects only the services of its hosts", () => {
  const catalogues = new CatalogueBuilder();
  const own = [aService("s/a", { hosts: ["a.s.svc.cluster.local"] }), aService("s/b")];
  const first = snapshotOf({ own });
  const before = catalogues.build(first);
  const second = snapshotOf({ own, virtual: { "s/split": SPLIT } }, first);
  const after = catalogues.build(second);
  assertEquals(after.services.get("s/a")!.traffic.http.length, 2);
  assertStrictEquals(after.services.get("s/b"), before.services.get("s/b"));
  const back = catalogues.build(snapshotOf({ own }, second));
  assertStrictEquals(back.services.get("s/a")!.traffic, PLAIN_TRAFFIC);
});

Deno.test("catalogue: applies wildcard rules to matching hosts without their own rules", () => {
  const own = [
    aService("s/a", { hosts: ["a.example.com"] }),
    aService("s/b", { hosts: ["b.org"] }),
  ];
  const route = (host: string) => ({ route: [{ destination: { host } }] });
  const virtual = {
    "s/wild": { hosts: ["*.example.com"], http: [route("wild.to")] },
    "s/own": { hosts: ["a.example.com"], http: [route("own.to")] },
  };
  const catalogues = new CatalogueBuilder();
  const first = snapshotOf({ own, virtual });
  const target = (catalogue: Catalogue, key: string) =>
    catalogue.services.get(key)!.traffic.http[0]?.to[0]?.host;
  const both = catalogues.build(first);
  assertEquals([target(both, "s/a"), target(both, "s/b")], ["own.to", undefined]);
  const { "s/wild": wild } = virtual;
  const after = catalogues.build(snapshotOf({ own, virtual: { "s/wild": wild } }, first));
  assertEquals(target(after, "s/a"), "wild.to");
});

Deno.test("catalogue: reports and skips a route whose delegate is missing", () => {
  const own = [aService("s/a", { hosts: ["a.s.svc.cluster.local"] })];
  const virtual = {
    "s/odd": {
      hosts: ["a"],
      http: [
        {
          match: [{ sourceLabels: { app: "web" } }],
          route: [{ destination: { host: "b" } }],
        },
        { delegate: { name: "other" } },
        { route: [{ destination: { host: "a" } }] },
      ],
    },
    "s/gateway": { hosts: ["a"], gateways: ["ingress"], http: [] },
  };
  const { traffic } = new CatalogueBuilder().build(snapshotOf({ own, virtual })).services.get(
    "s/a",
  )!;
  const targets = traffic.http.map(({ to }) => to[0]?.host);
  assertEquals(targets, ["a.s.svc.cluster.local"]);
  assertEquals(traffic.unserved.length, 1);
  assert(
    traffic.unserved.every(({ text }) => text.includes("s/odd")),
    JSON.stringify(traffic.unserved),
  );
});

Deno.test("catalogue: tracks changes to the destination service of a route", () => {
  const catalogues = new CatalogueBuilder();
  const own = aService("s/a", { hosts: ["a.s"] });
  const there = (hosts: string[], ports: number[] = [80]) =>
    aService("s/other", {
      hosts,
      ports: ports.map((number) => ({ name: `p${number}`, number, protocol: "HTTP" })),
    });
  const virtual = {
    "s/v": { hosts: ["a.s"], http: [{ route: [{ destination: { host: "two.s" } }] }] },
  };
  let snapshot = emptySnapshot(SETTINGS);
  const destinationIn = (world: World) => {
    snapshot = snapshotOf({ virtual, ...world }, snapshot);
    const { http, elsewhere } = catalogues.build(snapshot).services.get("s/a")!.traffic;
    assertEquals(http[0]!.to[0]!.host, "two.s");
    const found = elsewhere?.get("two.s");
    if (found === undefined) return undefined;
    const { service: { hosts, ports }, subsets } = found;
    return { hosts, ports: ports.map(({ number }) => number), subsets: [...subsets.keys()] };
  };
  assertEquals(destinationIn({ own: [own] }), undefined, "no service has the host");
  const both = ["one.s", "two.s"];
  assertEquals(destinationIn({ own: [own, there(both)] }), {
    hosts: both,
    ports: [80],
    subsets: [],
  });
  const ports = [80, 81];
  assertEquals(destinationIn({ own: [own, there(both, ports)] }), {
    hosts: both,
    ports,
    subsets: [],
  });
  const rules = { "s/r": { host: "one.s", subsets: [{ name: "v9", labels: {} }] } };
  assertEquals(destinationIn({ own: [own, there(both)], rules }), {
    hosts: ["two.s"],
    ports: [80],
    subsets: [],
  });
  const wild = { "s/r": { host: "*.s", subsets: [{ name: "v8", labels: {} }] } };
  assertEquals(destinationIn({ own: [own, there(both)], rules: wild })!.subsets, ["v8"]);
  const taken = aService("s/early", { hosts: ["one.s"] });
  const world = { own: [own, taken, there(both)] };
  assertEquals(destinationIn(world), { hosts: ["two.s"], ports: [80], subsets: [] });
  assertEquals(destinationIn({ own: [own, taken] }), undefined);
});

Deno.test("catalogue: keeps the ports of TCP and TLS routes and separates the two kinds", () => {
  const host = "a.s.svc.cluster.local";
  const own = [aService("s/a", { hosts: [host] })];
  const to = (subset: string) => [{ destination: { host: "a", subset } }];
  const virtual = {
    "s/connections": {
      hosts: ["a"],
      tcp: [
        { match: [{ port: 5432 }], route: to("old") },
        { match: [{ sourceSubnet: "10.0.0.0/8" }], route: to("odd") },
        { route: to("new") },
      ],
      tls: [
        { match: [{ sniHosts: [host], port: 443 }], route: to("sealed") },
        { match: [{ sniHosts: ["other.example.com"] }], route: to("odd") },
      ],
    },
  };
  const { traffic } = new CatalogueBuilder().build(snapshotOf({ own, virtual })).services.get(
    "s/a",
  )!;
  const target = (subset: string) => [{ host, subset, weight: 1 }];
  assertEquals(traffic.streams, [
    { kind: "tcp", port: 5432, to: target("old") },
    { kind: "tcp", to: [] },
    { kind: "tcp", to: target("new") },
    { kind: "tls", port: 443, to: target("sealed") },
  ]);
  assertEquals(traffic.unserved.map(({ text }) => text), [
    "the sourceSubnet match of tcp route 2: connections to its port (any port if unset) " +
    "fail unless an earlier route matches them (VirtualService s/connections)",
  ]);
});

Deno.test("catalogue: tracks workloads selected by label in the service's namespace", () => {
  const catalogues = new CatalogueBuilder();
  const own = [aService("s/a", { endpoints: [], workloadSelector: { app: "a" } }), aService("s/b")];
  const workload = (address: string, app: string) => ({ address, labels: { app, x: "1" } });
  const there = {
    "s/one": workload("192.0.2.31", "a"),
    "s/other": workload("192.0.2.32", "b"),
    "t/one": workload("192.0.2.33", "a"),
  };
  const addresses = (catalogue: Catalogue) =>
    catalogue.services.get("s/a")!.service.endpoints.map(({ address }) => address);
  const first = snapshotOf({ own, workloads: there });
  const before = catalogues.build(first);
  assertEquals(addresses(before), ["192.0.2.31"]);
  const more = { ...there, "s/two": workload("192.0.2.34", "a") };
  const second = snapshotOf({ own, workloads: more }, first);
  const after = catalogues.build(second);
  assertEquals(addresses(after), ["192.0.2.31", "192.0.2.34"]);
  assertStrictEquals(after.services.get("s/b"), before.services.get("s/b"));
  assertEquals(addresses(catalogues.build(snapshotOf({ own }, second))), []);
});

Deno.test("catalogue: an Istio endpoint serves the ports that its map leaves out", () => {
  const ports = [
    { name: "a", number: 80, protocol: "HTTP" },
    { name: "b", number: 81, protocol: "HTTP" },
  ];
  const endpoints = [anEndpoint("192.0.2.1", { ports: { a: 8080 } })];
  const { services } = new CatalogueBuilder().build(snapshotOf({
    own: [
      aService("s/own", { ports, endpoints }),
      aService("s/selects", { ports, endpoints: [], workloadSelector: { app: "a" } }),
    ],
    foreign: [aService("s/entry", { ports, endpoints })],
    workloads: { "s/w": { address: "192.0.2.1", labels: { app: "a" }, ports: { a: 8080 } } },
  }));
  assertEquals(
    ["s/own", "s/selects", "s/entry"].map((key) => services.get(key)!.service.endpoints[0]!.ports),
    [{ a: 8080 }, { a: 8080, b: 81 }, { a: 8080, b: 81 }],
  );
});

Deno.test("catalogue: matches a fresh build after an interrupted build", () => {
  const catalogues = new CatalogueBuilder();
  let state = 20261130;
  const random = (below: number) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor(state / 2 ** 32 * below);
  };
  let snapshot = emptySnapshot(SETTINGS);
  for (let round = 0; round < 40; round++) {
    const own = Array.from({ length: 100 }, (_, i) => i).filter(() => random(4) > 0).map((i) =>
      aService(`s/${i}`, { hosts: [`h${i}.s`, `shared-${random(9)}`], aliases: [`${random(2)}`] })
    );
    snapshot = snapshotOf(
      { own, ...(random(2) === 0 ? {} : { virtual: { "s/v": SPLIT } }) },
      snapshot,
    );
    const building = catalogues.buildSteps(snapshot);
    const steps = random(8);
    for (let step = 0; step < steps; step++) building.next();
    if (random(3) > 0) continue;
    const [made, fresh] = [catalogues.build(snapshot), new CatalogueBuilder().build(snapshot)];
    assertEquals([...made.services], [...fresh.services], `round ${round}`);
  }
});
