import { assertEquals } from "@std/assert";
import type { ClientWorkload } from "../../../../lib/core/view/client_workload.ts";
import { routesOf } from "../../../../lib/core/view/rules/virtual_routes.ts";
import {
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../../../lib/base/wire/messages.ts";

function routesIn(object: Partially<VirtualService>, client?: ClientWorkload) {
  const bytes = virtualServiceCodec.encode({ hosts: ["a.b"], ...object });
  return routesOf(virtualServiceCodec.decode(bytes), (host) => host, client);
}

const ROUTE = [{ destination: { host: "a.b" } }];
const TO = [{ host: "a.b", weight: 1 }];

Deno.test("virtual routes: follows Istio's match semantics and skips a missing delegate", () => {
  const { http, unserved } = routesIn({
    http: [
      {
        match: [
          { uri: { prefix: "/b" } },
          { uri: { exact: "/C" }, method: { exact: "GET" }, ignoreUriCase: true, port: 80 },
        ],
        route: ROUTE,
        timeout: { seconds: 1 },
      },
      { match: [{ queryParams: { q: {} }, withoutHeaders: { X: { regex: "*" } } }] },
      { delegate: { namespace: "s", name: "d" } },
      { route: ROUTE },
    ],
  });
  const path = (value: string) => ({ path: { kind: "prefix" as const, value }, headers: {} });
  const present = { kind: "present" as const };
  assertEquals(http, [
    {
      of: "http route 1",
      index: 0,
      matches: [
        path("/b"),
        {
          path: { kind: "exact", value: "/C" },
          anyCase: true,
          method: { kind: "exact", value: "GET" },
          headers: {},
          port: 80,
        },
      ],
      to: TO,
      timeout: 1000,
    },
    {
      of: "http route 2",
      index: 1,
      matches: [{ headers: {}, without: { x: present }, queryParams: { q: present } }],
      to: [],
    },
    { of: "http route 4", index: 3, matches: [], to: TO },
  ]);
  assertEquals(unserved.map(({ text }) => text), ["http route 3: its delegate s/d does not exist"]);
});

Deno.test("virtual routes: applies source matches only to clients that report that source", () => {
  const object: Partially<VirtualService> = {
    http: [
      {
        match: [
          { uri: { prefix: "/web" }, sourceLabels: { app: "web" }, sourceNamespace: "lab" },
          { uri: { prefix: "/lab" }, sourceNamespace: "lab" },
        ],
        route: ROUTE,
      },
      { match: [{ sourceLabels: { app: "web" } }], route: ROUTE },
      { match: [{ uri: { prefix: "/all" } }], route: ROUTE },
    ],
    tcp: [{ match: [{ port: 1, sourceLabels: { app: "web" } }], route: ROUTE }, { route: ROUTE }],
    tls: [{ match: [{ sniHosts: ["a.b"], sourceNamespace: "lab" }], route: ROUTE }],
  };
  const at = (client?: ClientWorkload) => {
    const { http, streams, unserved } = routesIn(object, client);
    assertEquals(unserved, []);
    const paths = http.map(({ matches }) =>
      matches.map(({ path }) => path?.kind === "prefix" ? path.value : "").join()
    );
    return [paths, streams.map(({ kind, port }) => `${kind} ${port ?? "any"}`)];
  };
  const labels = { app: "web", tier: "x" };
  assertEquals(at(), [["/all"], ["tcp any"]]);
  assertEquals(at({ namespace: "far", labels: {} }), [["/all"], ["tcp any"]]);
  assertEquals(at({ namespace: "lab", labels: {} }), [["/lab", "/all"], ["tcp any", "tls any"]]);
  assertEquals(at({ labels }), [["", "/all"], ["tcp 1", "tcp any"]]);
  assertEquals(at({ namespace: "lab", labels }), [
    ["/web,/lab", "", "/all"],
    ["tcp 1", "tcp any", "tls any"],
  ]);
});

Deno.test("virtual routes: an HTTP match that names the mesh gateway applies to every source", () => {
  const match = [{ gateways: ["mesh"], sourceLabels: { app: "web" } }];
  const { http, streams } = routesIn({
    http: [{ match, route: ROUTE }],
    tcp: [{ match, route: ROUTE }],
  });
  assertEquals([http.length, streams.length], [1, 0]);
});

Deno.test("virtual routes: ignores gateway-only matches", () => {
  const gateways = ["ingress"];
  const { http, streams, unserved } = routesIn({
    http: [
      { match: [{ gateways }], redirect: {} },
      { match: [{ gateways, uri: { exact: "/a" } }, { uri: { exact: "/b" } }], route: ROUTE },
    ],
    tcp: [{ match: [{ gateways }], route: ROUTE }],
    tls: [
      { match: [{ gateways, sniHosts: ["a.b"] }], route: ROUTE },
      { match: [{ sniHosts: ["other.b"] }], route: ROUTE },
    ],
  });
  assertEquals(http.map(({ matches }) => matches.map(({ path }) => path)), [[
    { kind: "exact", value: "/b" },
  ]]);
  assertEquals([streams, unserved], [[], []]);
});

Deno.test("virtual routes: fails connections that an unsupported match might cover", () => {
  const { streams, unserved } = routesIn({
    hosts: ["a.b", "c.b"],
    tcp: [
      { match: [{ port: 1, sourceSubnet: "10.0.0.0/8" }, { port: 2 }], route: ROUTE },
      { route: ROUTE },
    ],
    tls: [
      { match: [{ port: 3, sniHosts: ["a.b"] }, { port: 4, sniHosts: [] }], route: ROUTE },
      { match: [{ port: 5, sniHosts: ["*.b"] }], route: ROUTE },
      { match: [{ sniHosts: ["*.b"], destinationSubnets: ["10.0.0.0/8"] }], route: ROUTE },
    ],
  });
  assertEquals(streams, [
    { kind: "tcp", port: 2, to: TO },
    { kind: "tcp", port: 1, to: [] },
    { kind: "tcp", to: TO },
    { kind: "tls", port: 3, names: ["a.b"], to: TO },
    { kind: "tls", port: 4, to: TO },
    { kind: "tls", port: 5, names: ["*.b"], to: TO },
    { kind: "tls", names: ["*.b"], to: [] },
  ]);
  assertEquals(unserved.length, 2);
});

Deno.test("virtual routes: keeps route features and drops empty ones", () => {
  const { http } = routesIn({
    http: [
      {
        route: [{ destination: { host: "a.b" }, headers: { request: { remove: ["x"] } } }],
        fault: { abort: { httpStatus: 500 } },
        mirror: { host: "c.d", port: { number: 81 } },
        mirrorPercentage: { value: 10 },
        mirrors: [{ destination: { host: "e.f", subset: "v1" } }, { percentage: { value: 1 } }],
        retries: { attempts: 0 },
        rewrite: { uri: "/x" },
      },
      {
        route: [{ destination: { host: "a.b" }, headers: {} }],
        fault: {},
        mirrors: [{ destination: { host: "c.d" }, percentage: { value: 0 } }],
        rewrite: {},
        headers: {},
      },
    ],
  });
  const [withFeatures, withoutFeatures] = http;
  assertEquals(Object.keys(withFeatures!.features!), [
    "of",
    "rewrite",
    "retries",
    "fault",
    "mirrors",
  ]);
  assertEquals(withFeatures!.features!.of, "http route 1");
  assertEquals(withFeatures!.features!.mirrors, [
    { to: { host: "c.d", port: 81 }, percent: 10 },
    { to: { host: "e.f", subset: "v1" }, percent: 100 },
  ]);
  assertEquals(withFeatures!.to[0]!.headers?.request?.remove, ["x"]);
  assertEquals(withoutFeatures, { of: "http route 2", index: 1, matches: [], to: TO });
});

Deno.test("virtual routes: clamps timeouts to the range that clients accept", () => {
  const timed = (seconds: number, nanos = 0) => {
    const { http, unserved } = routesIn({ http: [{ route: ROUTE, timeout: { seconds, nanos } }] });
    return [http[0]!.timeout, unserved.length];
  };
  assertEquals(timed(0), [undefined, 0]);
  assertEquals(timed(-5), [undefined, 0]);
  assertEquals(timed(0, 1), [1, 0]);
  assertEquals(timed(86400), [86_400_000, 0]);
  for (const seconds of [86401, 1e10, 315576000000]) assertEquals(timed(seconds), [86_400_000, 1]);
});
