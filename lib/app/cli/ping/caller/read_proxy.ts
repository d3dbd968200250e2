/**
 * Asks an Envoy for what it has of one service. A whole dump can have tens of megabytes, so each
 * request names one kind of resource, never secrets, and filters it by name.
 * https://www.envoyproxy.io/docs/envoy/latest/operations/admin#get--config_dump
 */
import { clusterNames, parseClusters, parseHosts } from "./envoy_clusters.ts";
import {
  type FoundRoutes,
  sidecarHttpRoutes,
  sidecarTcpRoutes,
  type TargetName,
  waypointRoutes,
} from "./envoy_routes.ts";
import { parseClusterName, WAYPOINT_DIRECTION } from "./istio_names.ts";
import type { ProxyHost, ProxyTarget } from "./proxy_view.ts";

export type ProxyRole = "sidecar" | "gateway" | "waypoint";

/** Returns the JSON that the admin API answers to a GET request. */
export type AdminGet = (path: string) => Promise<unknown>;

/** Matches any name. It compiles to a smaller program than `.*`, and Envoy limits that size. */
const ANY = "[ -~]*";

/** The start of a host that a filter has. Envoy's default limit allows about 90 characters. */
const MAX_FILTERED = 60;

/** The destinations of a route that are looked up. Each may take a request. */
const MAX_DESTINATIONS = 32;

const WAYPOINT_LISTENER = "main_internal";

/** Returns what the proxy has for each target, in their order. */
export async function readProxy(
  send: AdminGet,
  role: ProxyRole,
  targets: readonly TargetName[],
): Promise<ProxyTarget[]> {
  const answers = new Map<string, unknown>();
  const get: AdminGet = async (path) => {
    if (!answers.has(path)) answers.set(path, await send(path));
    return answers.get(path);
  };
  const found: ProxyTarget[] = [];
  // Envoy answers on its main thread, so requests at the same time would gain nothing.
  for (const target of targets) found.push(await readTarget(get, role, target));
  return found;
}

async function readTarget(
  get: AdminGet,
  role: ProxyRole,
  target: TargetName,
): Promise<ProxyTarget> {
  const filter = hostFilter(target.host);
  const isWanted = (name: string): boolean => isClusterOf(name, role, target);
  const dump = await get(dumpPath("dynamic_active_clusters", filter));
  if (!clusterNames(dump).some(isWanted)) {
    const warming = await get(dumpPath("dynamic_warming_clusters", filter));
    const isWarming = clusterNames(warming).some(isWanted);
    return {
      clusters: [],
      isWarming,
      routes: [],
      otherRoutes: [],
      missingClusters: [],
      synonymHosts: [],
    };
  }
  const statuses = await get(statusPath(filter));
  const clusters = parseClusters(dump, statuses, isWanted);
  const routes = await readRoutes(get, role, target);
  return { clusters, isWarming: false, ...routes, ...await readDestinations(get, routes, target) };
}

/** Looks up the clusters of other hosts and ports to which a target's requests may go by default. */
async function readDestinations(
  get: AdminGet,
  { routes = [], otherRoutes }: FoundRoutes,
  target: TargetName,
): Promise<Pick<ProxyTarget, "missingClusters" | "synonymHosts">> {
  const shares = [...routes, ...otherRoutes.filter(({ rule }) => rule !== undefined)]
    .filter(({ isDefault }) => isDefault)
    .flatMap((route) => route.shares)
    .filter(({ host, port }) => host !== target.host.toLowerCase() || port !== target.port);
  const missingClusters: string[] = [];
  const synonymHosts: ProxyHost[] = [];
  for (const { cluster, host, port } of shares.slice(0, MAX_DESTINATIONS)) {
    const statuses = await get(statusPath(hostFilter(host)));
    const hosts = parseHosts(statuses, (name) => name === cluster).get(cluster);
    if (hosts === undefined) missingClusters.push(cluster);
    else if (port === target.port && target.synonyms.includes(host)) synonymHosts.push(...hosts);
  }
  return { missingClusters, synonymHosts };
}

/** A waypoint also has `outbound` clusters for its services, but does not use them. */
function isClusterOf(name: string, role: ProxyRole, target: TargetName): boolean {
  const { direction, protocol, host, port } = parseClusterName(name) ?? {};
  if (host !== target.host.toLowerCase() || port !== target.port) return false;
  if (role !== "waypoint") return direction === "outbound";
  return direction === WAYPOINT_DIRECTION &&
    (protocol === "http") === (target.routeType === "http");
}

async function readRoutes(
  get: AdminGet,
  role: ProxyRole,
  target: TargetName,
): Promise<FoundRoutes> {
  const { port, routeType } = target;
  if (role === "gateway") return { routes: undefined, otherRoutes: [] };
  if (role === "waypoint") {
    return waypointRoutes(await get(dumpPath("dynamic_listeners", WAYPOINT_LISTENER)), target);
  }
  if (routeType !== "http") {
    return sidecarTcpRoutes(await get(dumpPath("dynamic_listeners", `${ANY}_${port}`)), target);
  }
  const tables = `(${escapeRegex(target.host.slice(0, MAX_FILTERED))}${ANY}:)?${port}`;
  return sidecarHttpRoutes(await get(dumpPath("dynamic_route_configs", tables)), target);
}

/** Matches a host's clusters, or a cluster such as `BlackHoleCluster`, whose name has no host. */
function hostFilter(host: string): string {
  return `(${ANY}\\|)?${escapeRegex(host.slice(0, MAX_FILTERED))}${ANY}`;
}

function statusPath(names: string): string {
  return `/clusters?format=json&filter=${encodeURIComponent(names)}`;
}

function dumpPath(resource: string, names: string): string {
  return `/config_dump?resource=${resource}&name_regex=${encodeURIComponent(names)}`;
}

/** For RE2, which lacks some of the escapes of `RegExp.escape`. */
function escapeRegex(text: string): string {
  return text.replaceAll(/[^\w-]/g, "\\$&");
}
