import { assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import { workloadOf } from "../../../../lib/core/view/client_workload.ts";
import { Sidecars, type SidecarScope } from "../../../../lib/core/view/rules/sidecars.ts";
import { specCodec } from "../../../../lib/base/wire/istio.ts";
import { readWorld, snapshotOf } from "../world.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";

/**
 * Sidecars by `namespace/name`, with the hosts of each egress listener and the workload selector.
 */
type SidecarSpecs = Readonly<
  Record<string, { egress?: string[][]; labels?: Record<string, string> }>
>;

function sidecars(specs: SidecarSpecs): Sidecars {
  const resources = Object.entries(specs).map(([key, { egress = [], labels }]) => {
    const [namespace, name] = key.split("/") as [string, string];
    const body = specCodec("Sidecar").pack({
      egress: egress.map((hosts) => ({ hosts })),
      ...(labels === undefined ? {} : { workloadSelector: { labels } }),
    });
    return encodeResource({ namespace, name, labels: {}, annotations: {} }, body);
  });
  const all = new Sidecars();
  all.update(Collection.of(MCP_RESOURCE_TYPE_URL, resources));
  return all;
}

const SEEN = ["shop a.b", "shop c.d.b", "lab a.b"];

function seen(scope: SidecarScope | undefined): string[] {
  return SEEN.filter((text) => {
    const [namespace, host] = text.split(" ") as [string, string];
    return scope === undefined || scope.sees(namespace, host);
  });
}

Deno.test("sidecars: uses the workload's Sidecar, then the namespace's, then the root namespace's", () => {
  const all = sidecars({
    "istio-system/default": { egress: [["./*", "lab/*"]] },
    "istio-system/some": { egress: [["*/*"]], labels: { app: "web" } },
    "shop/a-web": { egress: [["shop/a.b"], ["*/*.d.b"]], labels: { app: "web" } },
    "shop/default": { egress: [["./*"]] },
    "open/default": {},
    "closed/default": { egress: [["~/*"]] },
  });
  const at = (namespace: string, labels = {}) => seen(all.scopeOf({ namespace, labels }));
  assertEquals(at("shop", { app: "web", tier: "x" }), ["shop a.b", "shop c.d.b"]);
  assertEquals(at("shop", { app: "api" }), ["shop a.b", "shop c.d.b"]);
  assertEquals(at("other"), ["lab a.b"]);
  assertEquals(at("other", { app: "web" }), ["lab a.b"]);
  assertEquals(at("open"), SEEN);
  assertEquals(at("closed"), []);
  assertEquals(seen(sidecars({}).scopeOf({ namespace: "shop", labels: {} })), SEEN);
  const root = sidecars({ "istio-system/default": { egress: [["./*"]] } });
  assertEquals(
    seen(root.scopeOf({ namespace: "lab", labels: {} })),
    ["lab a.b"],
    "`.` is relative",
  );
  const key = (namespace: string) => all.scopeOf({ namespace, labels: {} }, () => true)?.key;
  assertEquals(key("other"), key("another"), "clients with equal visibility share a view");
});

Deno.test("sidecars: takes a client's namespace from NAMESPACE or from its Istio node id", () => {
  const facts = { protocol: "xds" as const, metadata: {}, annotations: {}, identities: [] };
  const id = "sidecar~192.0.2.1~web-1.blue.shop~shop.svc.cluster.local";
  assertEquals(workloadOf({ ...facts, id }), { namespace: "shop", labels: {} });
  const metadata = { NAMESPACE: "lab" };
  const labels = { app: "web" };
  assertEquals(workloadOf({ ...facts, id, metadata, labels }), { namespace: "lab", labels });
  for (const id of ["", "web-1", "a~b", "sidecar~192.0.2.1~web~x"]) {
    assertEquals(workloadOf({ ...facts, id }), undefined, id);
  }
});

Deno.test("sidecars: a catalogue has the visible services and their route destinations", () => {
  const world = readWorld(`
services:
  - { name: a, namespace: shop, hosts: [a.example.com], ports: [80/HTTP], endpoints: [192.0.2.1] }
  - { name: b, namespace: lab, hosts: [b.example.com], ports: [80/HTTP], endpoints: [192.0.2.2] }
  - { name: c, namespace: lab, hosts: [c.example.com], ports: [80/HTTP], endpoints: [192.0.2.3] }
virtualServices:
  shop/a: { hosts: [a.example.com], http: [{ route: [{ destination: { host: b.example.com } }] }] }
`);
  const { key, sees } = sidecars({ "shop/default": { egress: [["./*"]] } })
    .scopeOf({ namespace: "shop", labels: {} })!;
  const keys = (
    scope?: SidecarScope,
  ) => [...new CatalogueBuilder(scope).build(snapshotOf(world)).services.keys()];
  assertEquals(keys({ key, sees }), ["lab/b", "shop/a"]);
  assertEquals(keys(), ["lab/b", "lab/c", "shop/a"]);
  const none = { ...world, virtualServices: {} };
  const catalogues = new CatalogueBuilder({ key, sees });
  assertEquals([...catalogues.build(snapshotOf(none)).services.keys()], ["shop/a"]);
  assertEquals([...catalogues.build(snapshotOf(world)).services.keys()], ["lab/b", "shop/a"]);
});
