// timing: none
/**
 * Tests config that depends on an Envoy's namespace and labels, and routes for hosts without a
 * service.
 */
import { assertEquals } from "@std/assert";
import type { JsonObject } from "../../lib/base/wire/proto_json.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { type Manifest, withManifests } from "./lib/manifests.ts";
import type { ServiceConfig } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { HttpUpstream } from "./lib/upstreams.ts";
import { ask, viewedEnvoy } from "./lib/viewed_envoy.ts";

const HOST = "orders.example.com";

function service(port: number, at: number, more: object): object {
  const ports = [{ name: "http", number: port, protocol: "HTTP" }];
  return { ports, endpoints: [{ address: "127.0.0.1", ports: { http: at } }], ...more };
}

interopTest("envoy: exportTo, sourceNamespace and sourceLabels use the node metadata", [
  ENVOY,
], async () => {
  const port = freePort();
  await using upstream = new HttpUpstream({ name: "a" });
  const services = [
    service(port, upstream.port, { name: "orders", namespace: "shop", hosts: [HOST] }),
    service(port, upstream.port, {
      name: "inner",
      namespace: "shop",
      hosts: ["inner.example.com"],
      exportTo: ["."],
    }),
  ] as ServiceConfig[];
  const answer = (string: string) => ({ directResponse: { status: 200, body: { string } } });
  const rules: Manifest[] = [
    {
      kind: "VirtualService",
      name: "lab/orders",
      spec: { hosts: [HOST], exportTo: ["."], http: [answer("for lab")] },
    },
    {
      kind: "VirtualService",
      name: "shop/orders",
      spec: {
        hosts: [HOST],
        http: [
          { match: [{ sourceLabels: { app: "web" } }], ...answer("for web") },
          { match: [{ sourceNamespace: "far" }], ...answer("for far") },
          answer("for all"),
        ],
      },
    },
  ];
  await using pinnace = await withManifests(services, rules);
  const seen = async (metadata: JsonObject) => {
    await using envoy = await Envoy.start({ ads: pinnace.address, delta: true, metadata });
    await envoy.ready();
    const { body } = await ask({ port, host: HOST });
    return [body, (await ask({ port, host: "inner.example.com" })).status];
  };
  assertEquals(await seen({}), ["for all", 200]);
  assertEquals(await seen({ NAMESPACE: "lab" }), ["for lab", 404]);
  assertEquals(await seen({ NAMESPACE: "shop" }), ["for all", 200]);
  assertEquals(await seen({ NAMESPACE: "far" }), ["for far", 404]);
  assertEquals(await seen({ NAMESPACE: "shop", LABELS: { app: "web" } }), ["for web", 200]);
});

interopTest("envoy: routes for a specific host take precedence over a wildcard's", [
  ENVOY,
], async () => {
  const port = freePort();
  await using wild = new HttpUpstream({ name: "wild" });
  await using orders = new HttpUpstream({ name: "orders" });
  await using _envoy = await viewedEnvoy({
    services: [
      service(port, wild.port, { name: "wild", hosts: ["*.wild.example.com"] }),
      service(port, orders.port, { name: "orders", hosts: [HOST] }),
    ],
    virtualServices: {
      "default/deep": {
        hosts: ["a.wild.example.com"],
        http: [{ route: [{ destination: { host: HOST } }] }],
      },
    },
  });
  const who = async (host: string) => JSON.parse((await ask({ port, host })).body).who;
  assertEquals(await who("a.wild.example.com"), "orders");
  assertEquals(await who("b.wild.example.com"), "wild");
});
