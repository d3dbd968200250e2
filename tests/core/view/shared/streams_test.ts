/** The route of a service with a primary changes Envoy's TCP proxies, and nothing else in any view. */
import { assertEquals, assertNotEquals } from "@std/assert";
import { withSwitchWeights } from "../../../../lib/core/safety/switch_weights.ts";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import type { XdsView } from "../../../../lib/core/view/view_builder.ts";
import { VIEW_BUILDERS } from "../../../../lib/core/view/view_builders.ts";
import { resourcesOf } from "../envoy/envoy_world.ts";
import { snapshotOf } from "../world.ts";

type ViewKind = keyof typeof VIEW_BUILDERS;

const HOST = "ledger.test";

const SERVICES: readonly object[] = [
  { ports: ["5432/TCP"] },
  { ports: ["5432/TCP", "8443/HTTPS", "6379/TLS", "80/HTTP"] },
  { ports: [5432] },
  { ports: ["8443/HTTPS"], hosts: [HOST, "db.test"] },
  { ports: ["5432/TCP"], endpoints: ["a.db.example"] },
];

/** Without a weight, the service has an ordinary check. Another one has the same ports. */
function viewOf(kind: ViewKind, service: object, weight?: number): XdsView {
  const healthCheck = { http: "/primary", port: 8008, ...(weight && { primary: true }) };
  const common = { endpoints: ["10.0.0.1"], ...service };
  const snapshot = snapshotOf({
    services: [
      { name: "ledger", hosts: [HOST], addresses: ["248.0.0.1"], healthCheck, ...common },
      { ...common, name: "other", hosts: ["other.test"], addresses: ["248.0.0.2"] },
    ],
  });
  const routes = snapshot.collections.get("VirtualService")!;
  const weights = new Map(weight ? [[HOST, weight], ["db.test", weight]] : []);
  const switched = routes.patch(Array.from(routes, (one) => withSwitchWeights(one, weights)), []);
  const collections = new Map(snapshot.collections).set("VirtualService", switched);
  const catalogue = new CatalogueBuilder().build({ ...snapshot, collections });
  return VIEW_BUILDERS[kind]().build(catalogue, NO_ADDRESSES);
}

/** Returns the filter chains as JSON, by listener and name. */
function chainsOf(view: XdsView): Map<string, string> {
  const listeners = Object.entries(resourcesOf(view).LDS!);
  return new Map(
    listeners.flatMap(([name, { filterChains }]) =>
      (filterChains as { name: string }[]).map((
        one,
      ) => [`${name} ${one.name}`, JSON.stringify(one)])
    ),
  );
}

Deno.test("streams: a switch changes each of its service's TCP proxies, and no other chain", () => {
  for (const service of SERVICES) {
    const [before, after] = [1, 2].map((weight) => chainsOf(viewOf("envoy", service, weight)));
    const lost = [...chainsOf(viewOf("envoy", service)).keys()].filter((key) => !after!.has(key));
    assertEquals(lost, []);
    const isOwnProxy = (chain: string): boolean => /tcp_proxy.*(ledger|db)\.test/.test(chain);
    const changed = [...before!.keys()].filter((key) => before!.get(key) !== after!.get(key));
    assertNotEquals(changed, []);
    assertEquals(changed, [...before!.keys()].filter((key) => isOwnProxy(before!.get(key)!)));
  }
});

Deno.test("streams: a primary's route causes no finding, and a switch changes only listeners", () => {
  for (const kind of Object.keys(VIEW_BUILDERS) as ViewKind[]) {
    for (const service of SERVICES) {
      const [plain, before, after] = [undefined, 1, 2].map((one) => viewOf(kind, service, one));
      assertEquals(before!.findings, plain!.findings);
      for (const [type, { version }] of after!.collections) {
        if (kind === "envoy" && type === "Listener") continue;
        assertEquals(version, before!.collections.get(type)!.version, `${kind} ${type}`);
      }
    }
  }
});
