import { assertEquals, assertMatch } from "@std/assert";
import { keyedEntries } from "../../../../lib/kubernetes/sink/keys/entry_keys.ts";
import type { WaypointBinding } from "../../../../lib/kubernetes/sink/live/waypoint_binding.ts";
import type { Mesh } from "../../../../lib/kubernetes/sink/mesh/settings.ts";
import { waypointSteps, type WaypointUse } from "../../../../lib/kubernetes/sink/mesh/waypoints.ts";
import { collectionsOf, objectsOf } from "../keys/services.ts";

const UNREAD: Mesh = {
  revisions: [],
  rootNamespaces: [],
  environments: new Map(),
  istiodPods: new Map(),
  namespaceLabels: new Map(),
  rules: [],
};

function withIstiod(variables: Record<string, string>): Mesh {
  return { ...UNREAD, environments: new Map([["istio-system/istiod", variables]]) };
}

const AMBIENT = withIstiod({ PILOT_ENABLE_AMBIENT: "true" });
const TLS = { tls: true };
const UNBOUND = { labels: {} };
const REFUSED: WaypointBinding = {
  isBound: false,
  reason: "WaypointIsNotReady",
  message: 'waypoint "shop/typo" is not ready',
};

function boundTo(name: string): WaypointUse["live"] {
  return { labels: {}, waypoint: { isBound: true, name } };
}

function steps(keys: object | object[], live: WaypointUse["live"], mesh: Mesh = AMBIENT): string {
  const desired = collectionsOf([keys].flat().flatMap(objectsOf));
  return waypointSteps(mesh, keyedEntries(desired).map((one) => ({ ...one, live })))
    .map(({ status, detail, remedy }) => `${status} ${detail} => ${remedy}`).join("\n");
}

Deno.test("waypoints: names what a service loses without one", () => {
  assertMatch(
    steps(TLS, UNBOUND),
    /^warning shop\/pay: there is no waypoint, .* lose `tls`, and their requests are not encrypted => .*istioctl waypoint apply --namespace shop --enroll-namespace$/,
  );
  const others = {
    split: { blue: 1, green: 1 },
    subsets: { blue: { version: "blue" } },
    failover: ["eu", "us"],
    timeout: "5s",
    retries: 2,
    trafficPolicy: { connectionPool: { tcp: { maxConnections: 5 } } },
  };
  for (const [key, value] of Object.entries(others)) {
    assertMatch(steps({ [key]: value }, UNBOUND), new RegExp(`lose \`${key}\` =>`));
  }
  const optedOut = { labels: { "istio.io/use-waypoint": "none" } };
  assertMatch(steps(TLS, optedOut), /=> remove its label istio.io\/use-waypoint, and add/);
  assertEquals(steps({}, UNBOUND), "");
  assertEquals(steps({ tls: { mode: "DISABLE" } }, UNBOUND), "");
  assertEquals(steps(TLS, boundTo("shop/waypoint")), "");
});

Deno.test("waypoints: quotes istiod's refusal, and leaves unknown entries unverified", () => {
  assertMatch(
    steps(TLS, { labels: {}, waypoint: REFUSED }),
    /^warning .*WaypointIsNotReady: waypoint "shop\/typo" is not ready.* not encrypted => .*istioctl/,
  );
  assertMatch(steps(TLS, "the cluster lacks it"), /^unverified shop\/pay: .*the cluster lacks it/);
  const silent = withIstiod({ PILOT_ENABLE_AMBIENT: "1", AMBIENT_ENABLE_STATUS: "false" });
  assertMatch(steps(TLS, UNBOUND, silent), /^unverified .*AMBIENT_ENABLE_STATUS/);
});

Deno.test("waypoints: exportTo must include the waypoint's namespace", () => {
  const far = boundTo("egress/waypoint");
  assertMatch(
    steps({ ...TLS, exportTo: ["."] }, far),
    /^warning .*`exportTo` omits .* egress\/waypoint.* not encrypted => add egress to/,
  );
  assertMatch(steps({ ...TLS, exportTo: ["web"] }, boundTo("shop/waypoint")), /=> add shop to/);
  for (const exportTo of [[], ["*"], [".", "egress"]]) {
    assertEquals(steps({ ...TLS, exportTo }, far), "");
  }
  assertEquals(steps({ ...TLS, exportTo: ["."] }, boundTo("shop/waypoint")), "");
});

Deno.test("waypoints: istiod's Deployment decides on ambient mode, or else any other sign", () => {
  const namespaceLabels = new Map([["shop", { "istio.io/dataplane-mode": "ambient" }]]);
  const proxyMetadata = { ISTIO_META_ENABLE_HBONE: "true" };
  const revisions = [{ name: "istio-system/istio", config: {}, proxyMetadata, hasNetworks: false }];
  for (const sign of [{ namespaceLabels }, { revisions }]) {
    assertMatch(steps(TLS, UNBOUND, { ...UNREAD, ...sign }), /^warning/);
    assertEquals(steps(TLS, UNBOUND, { ...withIstiod({}), ...sign }), "");
  }
  assertMatch(steps(TLS, { labels: {}, waypoint: REFUSED }, UNREAD), /^warning/);
  assertEquals(steps(TLS, UNBOUND, UNREAD), "");
  assertEquals(steps(TLS, "the cluster lacks it", withIstiod({})), "");
});

Deno.test("waypoints: services with the same gap share a step, and the steps are limited", () => {
  const many = (keysAt: (at: number) => object): object[] =>
    Array.from({ length: 30 }, (_, at) => ({ ...TLS, hosts: [`h${at}.test`], ...keysAt(at) }));
  const alike = steps(many((at) => ({ name: `s${at}` })), UNBOUND);
  assertMatch(alike, /^warning shop\/s0, [^\n]* and 25 more: [^\n]*$/);
  const apart = steps(many((at) => ({ namespace: `n${at}` })), UNBOUND).split("\n");
  assertEquals(apart.length, 21);
  assertMatch(apart.at(-1)!, /and 5 more: /);
});
