/**
 * Reads the clusters, listeners, routes and endpoints that istiod generates for a proxy, and
 * compares them.
 *
 * @module
 */
import { canonicalJson } from "../../../lib/base/util/canonical_json.ts";
import type { Istiod } from "../lib/istiod.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";
import { until } from "../lib/wait.ts";

const CDS = "type.googleapis.com/envoy.config.cluster.v3.Cluster";
const LDS = "type.googleapis.com/envoy.config.listener.v3.Listener";
const RDS = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration";
const EDS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";

export interface Proxy {
  readonly type: "sidecar" | "router";
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly capturesDns?: boolean;
}

/** Resources by message and name, such as `Cluster outbound|80||a.test`. */
export type ProxyConfig = ReadonlyMap<string, unknown>;

/** Makes pod names unique, because istiod may still list the previous connection. */
let connections = 0;

/** Connects as the proxy, and subscribes to these types. */
function connect(
  istiod: Istiod,
  { type, namespace, labels, capturesDns }: Proxy,
  domain: string,
  typeUrls: string[],
): { readonly pod: string; readonly connection: MeshProxy } {
  const pod = `proxy-${connections++}.${namespace}`;
  const id = `${type}~10.9.9.9~${pod}~${namespace}.svc.${domain}`;
  const metadata = {
    NAMESPACE: namespace,
    LABELS: labels,
    WORKLOAD_NAME: "proxy",
    ...(capturesDns && { DNS_CAPTURE: "true" }),
  };
  return { pod, connection: MeshProxy.envoy(istiod.xds, id, metadata, typeUrls) };
}

/** Returns only the proxy's clusters, by name. */
export async function readClusters(
  istiod: Istiod,
  caller: Proxy,
): Promise<Map<unknown, Record<string, unknown>>> {
  const { pod, connection } = connect(istiod, caller, "cluster.local", [CDS]);
  using proxy = connection;
  await until(`clusters for ${pod}`, () => proxy.isAnswered(CDS));
  return new Map((await istiod.proxyConfig(pod, ["cds"])).map((one) => [one.name, one]));
}

/** Connects as the proxy, follows all references to routes and endpoints, and disconnects. */
export async function readConfig(
  istiod: Istiod,
  caller: Proxy,
  domain: string,
): Promise<ProxyConfig> {
  const { pod, connection } = connect(istiod, caller, domain, [CDS, LDS]);
  using proxy = connection;
  const read = async (typeUrls: string[], types: string[]) => {
    await until(`${types} for ${pod}`, () => typeUrls.every((url) => proxy.isAnswered(url)));
    return await istiod.proxyConfig(pod, types);
  };
  const roots = await read([CDS, LDS], ["cds", "lds"]);
  const references = Object.entries({
    [RDS]: valuesOf(roots, "routeConfigName"),
    [EDS]: valuesOf(valuesOf(roots, "edsClusterConfig"), "serviceName"),
  }).filter(([, names]) => names.length > 0);
  for (const [url, names] of references) proxy.subscribe(url, [...new Set(names.map(String))]);
  const leaves = await read(references.map(([url]) => url), ["rds", "eds"]);
  return new Map([...roots, ...leaves].map((resource) => {
    const message = String(resource["@type"]).split(".").at(-1);
    dropUnhealthy(resource);
    return [`${message} ${resource.name ?? resource.clusterName}`, sortEndpoints(resource)];
  }));
}

/** Returns the values of a key at any depth. */
export function valuesOf(value: unknown, key: string): unknown[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, part]) =>
    name === key ? [part] : valuesOf(part, key)
  );
}

/** Describes the first difference in each resource. */
export function differences(expected: ProxyConfig, actual: ProxyConfig): string[] {
  return [...new Set([...expected.keys(), ...actual.keys()])].flatMap((name) =>
    firstDifference(expected.get(name), actual.get(name), `${name}: `) ?? []
  );
}

function firstDifference(expected: unknown, actual: unknown, path: string): string | undefined {
  if (expected === actual) return undefined;
  if (typeof expected !== "object" || typeof actual !== "object" || !expected || !actual) {
    const show = (value: unknown) => JSON.stringify(value)?.slice(0, 200) ?? "nothing";
    return `${path} is ${show(expected)} from files, ${show(actual)} from Pinnace`;
  }
  for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
    const at = `${path}.${key}`;
    const found = firstDifference(Reflect.get(expected, key), Reflect.get(actual, key), at);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** istiod lists the endpoints of several objects in the order of a Go map. */
function sortEndpoints(resource: Record<string, unknown>): unknown {
  for (const endpoints of valuesOf(resource, "lbEndpoints") as unknown[][]) {
    endpoints.sort((a, b) => canonicalJson(a).localeCompare(canonicalJson(b)));
  }
  return resource;
}

/** From 1.32 on, istiod lists a WorkloadEntry that fails its check. It gets no traffic. */
function dropUnhealthy(resource) {
  for (const group of valuesOf(resource, "endpoints").flat()) {
    const unhealthy = group.lbEndpoints?.filter((one) => one.healthStatus === "UNHEALTHY") ?? [];
    for (const endpoint of unhealthy) {
      group.lbEndpoints.splice(group.lbEndpoints.indexOf(endpoint), 1);
      group.loadBalancingWeight -= endpoint.loadBalancingWeight;
    }
  }
}
