import { assertEquals, assertMatch } from "@std/assert";
import { ApiError } from "../../../../lib/kubernetes/api/errors.ts";
import { expectedHosts, meshAdvice } from "../../../../lib/kubernetes/sink/mesh/advice.ts";

const MAPS = "/api/v1/namespaces/istio-system/configmaps";
const CAPTURE = "defaultConfig: { proxyMetadata: { ISTIO_META_DNS_CAPTURE: true } }\n";
const DENIED = new ApiError(403, "forbidden");

function configMap(mesh: string, name = "istio", namespace = "istio-system") {
  return { metadata: { namespace, name }, data: { mesh } };
}

const maps = (...items: object[]) => ({ [MAPS]: { items } });
const mesh = (text: string) => maps(configMap(CAPTURE + text));

function labelled(namespace: string, labels: object) {
  return { [`/api/v1/namespaces/${namespace}`]: { metadata: { labels } } };
}

function rule(namespace: string, spec: object) {
  const items = [{ metadata: { namespace, name: "all" }, spec }];
  return {
    [`/apis/networking.istio.io/v1beta1/namespaces/${namespace}/destinationrules`]: { items },
  };
}

function istiod(name: string, value: string) {
  const spec = { template: { spec: { containers: [{ env: [{ name, value }] }] } } };
  const items = [{ metadata: { namespace: "istio-system", name: "istiod" }, spec }];
  return { "/apis/apps/v1/namespaces/istio-system/deployments": { items } };
}

/** Returns the advice for a tunnelled site in `shop`. Each part has replies by path. */
async function advice(...parts: object[]): Promise<string> {
  const replies = Object.assign(mesh(""), ...parts);
  const call = ({ path }: { path: string }) => {
    const reply = replies[path] ?? new ApiError(404, "not found");
    return reply instanceof Error ? Promise.reject(reply) : Promise.resolve(reply);
  };
  const hosts = expectedHosts(["shop"], "svc.cluster.local");
  const steps = await meshAdvice({ call }, { hosts, hasTunnels: true });
  return steps.map(({ status, detail }) => `${status}: ${detail}`).join("\n");
}

Deno.test("mesh advice: mutual TLS counts only in the rule that Istio would choose", async () => {
  const mutual = { host: "*.local", trafficPolicy: { tls: { mode: "ISTIO_MUTUAL" } } };
  const wide = rule("istio-system", mutual);
  assertMatch(await advice(wide), /^warning: .*istio-system\/all sets ISTIO_MUTUAL/);
  assertMatch(await advice(mesh("rootNamespace: root"), rule("root", mutual)), /root\/all/);
  assertEquals(await advice(wide, rule("shop", { host: "*.shop.svc.cluster.local" })), "");
  for (const other of [{ host: "*.bank.svc.cluster.local" }, { exportTo: ["."] }]) {
    assertEquals(await advice(rule("istio-system", { ...mutual, ...other })), "");
  }
});

Deno.test("mesh advice: one discovery selector of one revision is enough", async () => {
  const text = `discoverySelectors:
- matchLabels: { mesh: a }
- matchExpressions: [{ key: team, operator: Exists }, { key: team, operator: NotIn, values: [x] }]`;
  for (const labels of [{}, { mesh: "b" }, { team: "x" }]) {
    assertMatch(await advice(mesh(text), labelled("shop", labels)), /omit the namespace shop/);
  }
  for (const labels of [{ mesh: "a" }, { team: "y" }]) {
    assertEquals(await advice(mesh(text), labelled("shop", labels)), "");
  }
  const revisions = maps(configMap(CAPTURE + text), configMap(CAPTURE, "istio-next"));
  assertEquals(await advice(revisions, labelled("shop", {})), "");
});

Deno.test("mesh advice: DNS capture, IP allocation and networks", async () => {
  const plain = configMap("");
  assertMatch(await advice(maps(plain)), /DNS capture is off in istio-system\/istio/);
  const ambient = labelled("shop", { "istio.io/dataplane-mode": "ambient" });
  assertMatch(await advice(maps(plain), ambient), /^warning: DNS capture is off/);
  const shared = maps(plain, configMap(CAPTURE, "istio-shared"));
  assertEquals(await advice(shared, istiod("SHARED_MESH_CONFIG", "istio-shared")), "");
  assertMatch(await advice(istiod("PILOT_ENABLE_IP_AUTOALLOCATE", "false")), /allocation is off/);
  const network = labelled("istio-system", { "topology.istio.io/network": "east" });
  assertMatch(await advice(network), /client in another network/);
});

Deno.test("mesh advice: reads the shared configuration by its name", async () => {
  const own = { [MAPS]: DENIED, [`${MAPS}/istio`]: configMap("") };
  const withShared = (reply: object) =>
    advice(own, istiod("SHARED_MESH_CONFIG", "shared"), { [`${MAPS}/shared`]: reply });
  assertEquals(await withShared(configMap(CAPTURE, "shared")), "");
  assertMatch(await withShared(DENIED), /\nunverified: .*istio-system\/shared \(no permission\)$/);
});

Deno.test("mesh advice: the first matching policy decides on visibility", async () => {
  const text = `serviceEntryVisibility:
  defaultVisibility: NONE
  policies: [{ visibility: PUBLIC, matchingRules: [namespaceSelector: { matchLabels: { a: b } }] }]`;
  assertEquals(await advice(mesh(text), labelled("shop", { a: "b" })), "");
  assertMatch(await advice(mesh(text), labelled("shop", {})), /serviceEntryVisibility .* hides/);
});

Deno.test("mesh advice: reads what it may, and names the rest", async () => {
  assertMatch(await advice({ [MAPS]: DENIED }), /^unverified: .*ConfigMap \(no permission\)$/);
  assertEquals(await advice({ [MAPS]: DENIED, [`${MAPS}/istio`]: configMap(CAPTURE) }), "");
  assertMatch(await advice(maps()), /^unverified: .*\(not found\)$/);
  const items = [configMap("", "istio-next", "mesh")];
  const elsewhere = { "/api/v1/configmaps?labelSelector=istio.io/rev": { items } };
  assertMatch(await advice(maps(), elsewhere), /off in mesh\/istio-next/);
  for (const text of ["[", "discoverySelectors: 1"]) {
    assertMatch(await advice(mesh(text)), /^unverified: .*\(malformed\)$/);
  }
});
