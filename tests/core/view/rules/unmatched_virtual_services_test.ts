import { assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import type { SidecarScope } from "../../../../lib/core/view/rules/sidecars.ts";
import { envoyTranslator } from "../../../../lib/core/view/envoy/translator.ts";
import { grpcTranslator } from "../../../../lib/core/view/grpc/translator.ts";
import { dubboTranslator } from "../../../../lib/core/view/dubbo/translator.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import { createViewBuilder } from "../../../../lib/core/view/view_builder.ts";
import { readWorld, snapshotOf, type World } from "../world.ts";

const WORLD = readWorld(`
services:
  - { name: orders, namespace: shop, hosts: [orders.example.com], ports: [8080/HTTP], endpoints: [192.0.2.1] }
  - { name: web, namespace: shop, hosts: [web.example.com], ports: [80/HTTP], endpoints: [192.0.2.2] }
  - { name: wild, namespace: lab, hosts: ["*.wild.example.com"], ports: [81/HTTP, 443/TLS], endpoints: [192.0.2.3] }
virtualServices:
  shop/api:
    hosts: [api.example.com, web.example.com, more.example.com]
    http: [{ route: [{ destination: { host: orders.example.com } }] }]
  shop/deep:
    hosts: [a.wild.example.com]
    http:
      - { match: [{ port: 81 }], route: [{ destination: { host: web.example.com } }] }
    tls:
      - { match: [{ sniHosts: [a.wild.example.com] }], route: [{ destination: { host: web.example.com } }] }
  shop/all:
    hosts: ["*.nobody.example.com", "*.example.com"]
    http: [{ directResponse: { status: 418 } }]
  shop/cluster:
    hosts: [reviews]
    http: [{ route: [{ destination: { host: reviews } }] }]
  lab/own:
    hosts: [own.example.com]
    exportTo: ["."]
    http: [{ route: [{ destination: { host: nothing.example.com } }] }]
`);

function unmatchedIn(world: World, scope?: SidecarScope): string[] {
  const { services } = new CatalogueBuilder(scope).build(snapshotOf(world));
  return [...services.values()].filter(({ routesOnly }) => routesOnly)
    .map(({ key, service: { hosts, ports } }) =>
      `${key} ${hosts.join()} ${ports.map(({ number }) => number).join()}`
    );
}

function scopeOf(namespace: string): SidecarScope {
  return { key: namespace, sees: () => true, client: { namespace, labels: {} } };
}

Deno.test("unmatched VirtualServices: serves hosts on port 80 or a matching wildcard's ports", () => {
  const all = [
    "VirtualService shop/all *.nobody.example.com 80,81,8080",
    "VirtualService shop/api api.example.com,more.example.com 80",
    "VirtualService shop/deep a.wild.example.com 81",
  ];
  assertEquals(unmatchedIn(WORLD), all);
  assertEquals(unmatchedIn(WORLD, scopeOf("lab")), [
    "VirtualService lab/own own.example.com 80",
    ...all,
  ]);
  const none: SidecarScope = { key: "none", sees: (namespace) => namespace === "lab" };
  assertEquals(unmatchedIn(WORLD, none), []);
});

Deno.test("unmatched VirtualServices: reports hosts as unserved without HTTP on port 80", () => {
  const [orders, , wild] = WORLD.services;
  const world = { ...WORLD, services: [orders, wild] };
  const catalogue = new CatalogueBuilder().build(snapshotOf(world));
  const { findings } = createViewBuilder(envoyTranslator).build(catalogue, NO_ADDRESSES);
  const reported = findings.filter(({ key }) => key === "VirtualService shop/api");
  assertEquals(reported.map(({ rule, message }) => `${rule}: ${message}`), [
    "view/unserved-traffic: xDS clients do not get requests for " +
    "api.example.com, more.example.com, web.example.com, which no service declares: such hosts are " +
    "served on port 80, but no service uses HTTP on that port (VirtualService shop/api)",
  ]);
});

Deno.test("unmatched VirtualServices: adds routes but no clusters, and nothing for Dubbo", () => {
  const catalogue = new CatalogueBuilder().build(snapshotOf(WORLD));
  const namesOf = (translator: Parameters<typeof createViewBuilder>[0]) => {
    const { collections } = createViewBuilder(translator).build(catalogue, NO_ADDRESSES);
    return [...collections].flatMap(([type, of]) =>
      [...of].filter(({ name }) => /api|more|a\.wild/.test(name)).map(({ name }) =>
        `${type} ${name}`
      )
    );
  };
  assertEquals(namesOf(envoyTranslator as Parameters<typeof createViewBuilder>[0]), []);
  assertEquals(namesOf(grpcTranslator as Parameters<typeof createViewBuilder>[0]), [
    "Listener a.wild.example.com",
    "Listener a.wild.example.com:81",
    "Listener api.example.com",
    "Listener api.example.com:80",
    "Listener more.example.com",
    "Listener more.example.com:80",
    "RouteConfiguration a.wild.example.com:81",
    "RouteConfiguration api.example.com:80",
  ]);
  assertEquals(namesOf(dubboTranslator as Parameters<typeof createViewBuilder>[0]), []);
});

Deno.test("unmatched VirtualServices: changes only with destinations and host ownership", () => {
  const catalogues = new CatalogueBuilder();
  const at = (world: World, key = "VirtualService shop/api") =>
    catalogues.build(snapshotOf(world)).services.get(key);
  const first = at(WORLD)!;
  assertEquals(first.traffic.elsewhere?.get("orders.example.com")?.service.ports[0]?.number, 8080);
  const [orders, web, wild] = WORLD.services as Record<string, unknown>[];
  const grown = { ...WORLD, services: [orders, web, { ...wild, endpoints: ["192.0.2.9"] }] };
  assertEquals(at(grown) === first, true);
  const moved = { ...WORLD, services: [{ ...orders, ports: ["9090/HTTP"] }, web, wild] };
  const ports = at(moved)!.traffic.elsewhere?.get("orders.example.com")?.service.ports;
  assertEquals(ports?.[0]?.number, 9090);
  const taken = { ...WORLD, services: [{ ...orders, hosts: ["api.example.com"] }, web, wild] };
  assertEquals(at(taken)!.service.hosts, ["more.example.com"]);
  assertEquals(at({ ...WORLD, virtualServices: {} }), undefined);
  assertEquals(at(WORLD)!.service.hosts, ["api.example.com", "more.example.com"]);
});
