import { assert, assertEquals } from "@std/assert";
import { dubboTranslator } from "../../../lib/core/view/dubbo/translator.ts";
import { envoyTranslator } from "../../../lib/core/view/envoy/translator.ts";
import { shareOf } from "../../../lib/core/view/share.ts";
import { createViewBuilder, type ViewBuilder } from "../../../lib/core/view/view_builder.ts";
import { addressesOf, catalogueOf, type World } from "./world.ts";

const SERVICES: World["services"] = [
  { name: "orders", ports: ["80/HTTP"], endpoints: ["192.0.2.1"], split: { v1: 100 } },
  { name: "billing", ports: ["80/HTTP"], endpoints: ["billing.example"] },
  { name: "hidden", ports: ["80/HTTP"], endpoints: ["192.0.2.3"], exportTo: ["~"] },
];

function share(
  name: string,
  createBuilder: () => ViewBuilder,
  world: World = { services: SERVICES },
) {
  const addresses = addressesOf(world);
  return shareOf({ key: `default/${name}` }, catalogueOf(world), {
    createBuilder: createBuilder,
    addresses,
  });
}

const envoy = () => createViewBuilder(envoyTranslator);

Deno.test("share: separates a service's own resources from those that it shares", () => {
  const { resources } = share("orders", envoy);
  const own = resources.filter(({ shared }) => !shared).map(({ type, resource }) =>
    `${type.shortName} ${resource.name}`
  );
  const host = "orders.default.svc.cluster.local";
  assert(own.includes(`CDS outbound|80||${host}`) && own.includes(`EDS outbound|80|v1|${host}`));
  assert(own.every((name) => name.endsWith(host)), own.join());
  const [routes, ...more] = resources.filter(({ shared }) => shared);
  assertEquals([routes!.type.shortName, routes!.resource.name, more], ["RDS", "80", []]);
  const text = new TextDecoder();
  assert(text.decode(routes!.resource.bytes).includes("billing"));
  assert(
    !text.decode(routes!.own.bytes).includes("billing"),
    "its own part excludes other services",
  );
});

Deno.test("share: is empty for a hidden service and lists only the service's lookups and findings", () => {
  assertEquals(share("hidden", envoy).resources, []);
  const dubbo = () => createViewBuilder(dubboTranslator);
  assertEquals(share("billing", dubbo).lookUps, ["billing.example"]);
  assertEquals(share("orders", dubbo).lookUps, []);
  const findings = share("orders", dubbo).findings.map(({ key }) => key);
  assert(findings.every((key) => key === "default/orders"));
});

Deno.test("share: equals the whole view if there is only one service", () => {
  const world = { services: SERVICES.slice(0, 1) };
  const view = envoy().build(catalogueOf(world), addressesOf(world));
  const all = [...view.collections.values()].flatMap((one) => [...one].map(({ name }) => name));
  assertEquals(share("orders", envoy, world).resources.map(({ resource }) => resource.name), all);
});
