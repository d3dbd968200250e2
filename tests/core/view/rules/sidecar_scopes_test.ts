import { assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import type { ClientWorkload } from "../../../../lib/core/view/client_workload.ts";
import { SidecarScopes } from "../../../../lib/core/view/rules/sidecar_scopes.ts";
import { readWorld, snapshotOf } from "../world.ts";

/**
 * Returns a function that lists the services visible to a client, each with the destination of its
 * first HTTP route.
 */
function seenIn(world: string) {
  const snapshot = snapshotOf(readWorld(world));
  const scopes = new SidecarScopes();
  scopes.update(snapshot);
  return (namespace?: string, labels: ClientWorkload["labels"] = {}) => {
    const place = namespace === undefined ? { labels } : { namespace, labels };
    const scope = scopes.scopeOf(place);
    const { services } = new CatalogueBuilder(scope).build(snapshot);
    const seen = Array.from(services.values(), ({ key, traffic }) => {
      const to = traffic.http[0]?.to[0]?.host;
      return to === undefined ? key : `${key} to ${to}`;
    });
    return { key: scope?.key, seen };
  };
}

const SERVICES = `
services:
  - { name: a, namespace: shop, hosts: [a.example.com], ports: [80/HTTP], endpoints: [192.0.2.1] }
  - { name: b, namespace: lab, hosts: [b.example.com], ports: [80/HTTP], endpoints: [192.0.2.2] }
`;

Deno.test("sidecar scopes: needs no scope if nothing is restricted", () => {
  const at = seenIn(`${SERVICES}
virtualServices:
  lab/public: { hosts: [a.example.com], exportTo: ["*"] }
destinationRules:
  shop/a: { host: a.example.com }
`);
  assertEquals(at("lab", { app: "web" }).key, undefined);
  assertEquals(at("lab").seen, ["lab/b", "shop/a"]);
});

Deno.test("sidecar scopes: shows a service only where exported and hides no host elsewhere", () => {
  const at = seenIn(`${SERVICES}
  - { name: "0", namespace: shop, hosts: [b.example.com, c.example.com], ports: [80/HTTP], exportTo: [.], endpoints: [192.0.2.3] }
  - { name: d, namespace: lab, hosts: [b.example.com], ports: [80/HTTP], exportTo: [far, near], endpoints: [192.0.2.4] }
`);
  assertEquals(at("shop").seen, ["shop/0", "shop/a"], "its own entry has the host");
  assertEquals(at("lab").seen, ["lab/b", "shop/a"]);
  assertEquals(at("far").seen, ["lab/b", "shop/a"]);
  assertEquals(at().seen, ["lab/b", "shop/0", "shop/a"]);
});

Deno.test("sidecar scopes: applies rules to clients in the namespaces they are exported to", () => {
  const at = seenIn(`${SERVICES}
virtualServices:
  lab/a: { hosts: [a.example.com], exportTo: ["."], http: [{ route: [{ destination: { host: b.example.com } }] }] }
`);
  assertEquals(at("lab").seen, ["lab/b", "shop/a to b.example.com"]);
  assertEquals(at("shop").seen, ["lab/b", "shop/a"]);
  assertEquals(at().seen, ["lab/b", "shop/a"]);
  assertEquals([at().key, at("shop").key], [undefined, at("other").key]);
});

Deno.test("sidecar scopes: shares a view between namespaces with equal visibility", () => {
  const at = seenIn(`${SERVICES}
  - { name: c, namespace: lab, hosts: [c.example.com], ports: [80/HTTP], exportTo: [far, near], endpoints: [192.0.2.4] }
  - { name: d, namespace: shop, hosts: [d.example.com], ports: [80/HTTP], exportTo: [far, near, lab], endpoints: [192.0.2.4] }
destinationRules:
  # For a host of another namespace: its own clients follow it before that one's.
  lab/a: { host: a.example.com }
  near2/far: { host: "*.example.org" }
`);
  assertEquals(at("far").key, at("near").key);
  assertEquals(at("one").key, at("other").key);
  const keys = ["far", "lab", "one", "near2"].map((namespace) => at(namespace).key);
  assertEquals(new Set(keys).size, 4);
  assertEquals(at("near").seen, ["lab/b", "lab/c", "shop/a", "shop/d"]);
});

Deno.test("sidecar scopes: distinguishes only labels and namespaces that routes match on", () => {
  const at = seenIn(`${SERVICES}
virtualServices:
  shop/a:
    hosts: [a.example.com]
    http:
      - { match: [{ sourceLabels: { app: web } }], route: [{ destination: { host: b.example.com } }] }
      - { match: [{ sourceNamespace: far }], route: [{ destination: { host: far.example.com } }] }
      - { route: [{ destination: { host: a.example.com } }] }
`);
  const to = (...from: Parameters<typeof at>) => at(...from).seen.at(-1);
  assertEquals(to(), "shop/a to a.example.com");
  assertEquals(to(undefined, { app: "web", tier: "x" }), "shop/a to b.example.com");
  assertEquals(to("far"), "shop/a to far.example.com");
  assertEquals(to("far", { app: "web" }), "shop/a to b.example.com");
  assertEquals(to("lab", { app: "api" }), "shop/a to a.example.com");
  assertEquals(at("lab", { app: "api" }).key, at("other", { tier: "x" }).key);
  assertEquals(at("lab", { app: "web" }).key, at("other", { app: "web", tier: "x" }).key);
});

Deno.test("sidecar scopes: tracks changes to exportTo", () => {
  const scopes = new SidecarScopes();
  const place = { namespace: "lab", labels: {} };
  const world = (exportTo: string) =>
    snapshotOf(readWorld(SERVICES.replace("[80/HTTP]", `[80/HTTP], exportTo: ${exportTo}`)));
  const keys = ["['*']", "[lab]", "['*']", "[.]"].map((exportTo) => {
    scopes.update(world(exportTo));
    return scopes.scopeOf(place)?.client;
  });
  assertEquals(keys, [undefined, { namespace: "lab", labels: {} }, undefined, {
    namespace: "",
    labels: {},
  }]);
});
