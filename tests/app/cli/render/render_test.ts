import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { loadAll } from "js-yaml";
import { folder, pinnace } from "../command.ts";

const CONFIG = `services:
  - name: orders
    ports: ["50051/GRPC"]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    split: { v1: 80, v2: 20 }
  - name: billing
    namespace: shop
    ports: ["80/HTTP"]
    endpoints: [192.0.2.3]
`;

async function render(...args: string[]) {
  await using dir = await folder({ "p.yaml": CONFIG });
  return await pinnace("render", "--config", `${dir.path}/p.yaml`, ...args);
}

const names = async (...args: string[]) => {
  const { code, stdout } = await render(...args, "--format", "names");
  return [code, ...stdout.trimEnd().split("\n")];
};

Deno.test("render: filters by kind, collection and name, alone or combined", async () => {
  const [orders, virtual, rule] = ["ServiceEntry", "VirtualService", "DestinationRule"]
    .map((kind) => `${kind}/default/orders`);
  const billing = "ServiceEntry/shop/billing";
  assertEquals(await names("--as", "istio"), [0, orders, virtual, rule, billing]);
  assertEquals(await names("--kind", "ServiceEntry"), [0, orders, billing]);
  const collection = "istio/networking/v1alpha3/virtualservices";
  assertEquals(await names("--collection", collection), [0, virtual]);
  assertEquals(await names("--collection", collection, "--kind", "DestinationRule"), [
    ...[0, virtual, rule],
  ]);
  assertEquals(await names("--kind", "ServiceEntry", "shop/billing"), [0, billing]);
  assertEquals(await names("--kind", "Gateway"), [0, ""]);
});

Deno.test("render: every format prints the same objects", async () => {
  const yaml = loadAll((await render("shop/billing")).stdout);
  const json = (await render("shop/billing", "--format", "json")).stdout.trimEnd().split("\n");
  assertEquals(json.map((line) => JSON.parse(line)), yaml);
  const { stdout } = await render("shop/billing", "--format", "text");
  assertMatch(stdout, /^ServiceEntry\/shop\/billing {2}[0-9a-f]{16} {2}\d+ bytes {2}p\.yaml\n$/);
});

Deno.test("render: suggests the closest match for an unknown kind or name", async () => {
  const cases: [string[], number, string][] = [
    [
      ["--kind", "VirtualServices"],
      2,
      "unknown kind VirtualServices; did you mean VirtualService?",
    ],
    [["--kind", "Pod"], 2, "unknown kind Pod; expected one of ServiceEntry, "],
    [
      ["--collection", "istio/networking/v1beta1/gateways"],
      2,
      "did you mean istio/networking/v1alpha3/gateways?",
    ],
    [["shop/biling"], 1, "resource shop/biling not found; did you mean shop/billing?"],
    [["billing"], 1, "resource billing not found; did you mean shop/billing?"],
    [["--kind", "VirtualService", "a/b"], 1, "VirtualService a/b not found; use namespace/name"],
    [["--as", "envoy", "--kind", "Gateway"], 2, "--kind applies only to Istio objects"],
    [["--resolve"], 2, "--resolve requires --as"],
  ];
  for (const [args, code, message] of cases) {
    const result = await render(...args);
    assertEquals([args, result.code, result.stdout], [args, code, ""]);
    assertStringIncludes(result.stderr, message);
  }
});
