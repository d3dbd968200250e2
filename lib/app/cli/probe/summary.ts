/** Summarises the main fields of xDS resources for text output. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import {
  aggregateClusterCodec,
  clusterCodec,
  clusterLoadAssignmentCodec,
  httpConnectionManagerCodec,
  listenerCodec,
  routeConfigurationCodec,
  tcpProxyCodec,
} from "../../../base/wire/messages.ts";
import type {
  Address,
  Any,
  Cluster,
  ClusterLoadAssignment,
  FilterChain,
  FilterChainMatch,
  HttpConnectionManager,
  Listener,
  NamedExtension,
  Route,
  RouteConfiguration,
  VirtualHost,
} from "../../../base/wire/messages.ts";
import { plural } from "../../../base/util/text.ts";

/** Maximum number of list items shown. The rest are only counted. */
const MAX_LISTED = 3;

/** Maximum number of route or filter chain lines per resource. */
const MAX_LINES = 20;

/** A short description of a resource. The strings are server-supplied and not escaped. */
export interface ResourceSummary {
  /** Shown next to the resource name. */
  readonly text: string;
  /** Shown below the resource name. */
  readonly lines: readonly string[];
}

/** Summarises a resource. An unknown type is reduced to its type URL and size. */
export function summarise(any: Any): ResourceSummary {
  const summariser = SUMMARISERS.get(any.typeUrl);
  if (summariser === undefined) return oneLine(unknown(any));
  try {
    return summariser(any.value);
  } catch (error) {
    const why = errorMessage(error);
    return oneLine(`${unknown(any)}: ${why}`);
  }
}

const SUMMARISERS: ReadonlyMap<string, (bytes: Uint8Array) => ResourceSummary> = new Map([
  [clusterCodec.typeUrl, (bytes: Uint8Array) => oneLine(clusterText(clusterCodec.decode(bytes)))],
  [
    clusterLoadAssignmentCodec.typeUrl,
    (bytes: Uint8Array) => oneLine(assignmentText(clusterLoadAssignmentCodec.decode(bytes))),
  ],
  [listenerCodec.typeUrl, (bytes: Uint8Array) => listenerSummary(listenerCodec.decode(bytes))],
  [
    routeConfigurationCodec.typeUrl,
    (bytes: Uint8Array) => routesSummary(routeConfigurationCodec.decode(bytes)),
  ],
]);

function oneLine(text: string): ResourceSummary {
  return { text, lines: [] };
}

function unknown({ typeUrl, value }: Any): string {
  return `${typeUrl === "" ? "no type" : typeUrl}, ${plural(value.length, "byte")}`;
}

function clusterText(cluster: Cluster): string {
  const { type, clusterType, edsClusterConfig, loadAssignment, transportSocket, lbPolicy } =
    cluster;
  const parts = [type === undefined ? clusterType?.name ?? "STATIC" : String(type)];
  const service = edsClusterConfig?.serviceName ?? "";
  if (service !== "" && service !== cluster.name) parts.push(`EDS service name ${service}`);
  const children = childrenOf(clusterType?.typedConfig);
  if (children !== undefined) parts.push(`aggregates ${children}`);
  if (loadAssignment !== undefined) parts.push(formatList(addressesOf(loadAssignment)));
  if (lbPolicy !== "ROUND_ROBIN") parts.push(String(lbPolicy));
  if (transportSocket !== undefined) parts.push("TLS");
  return parts.join(", ");
}

function childrenOf(config: Any | undefined): string | undefined {
  if (config?.typeUrl !== aggregateClusterCodec.typeUrl) return undefined;
  return formatList(aggregateClusterCodec.decode(config.value).clusters);
}

function assignmentText(assignment: ClusterLoadAssignment): string {
  const { endpoints: localities } = assignment;
  const all = localities.flatMap(({ lbEndpoints }) => lbEndpoints);
  if (all.length === 0) return "no endpoints";
  const parts = [`${plural(all.length, "endpoint")}: ${formatList(addressesOf(assignment))}`];
  if (localities.length > 1) parts.push(`${localities.length} localities`);
  const priorities = new Set(localities.map(({ priority }) => priority));
  if (priorities.size > 1) parts.push(`${priorities.size} priorities`);
  for (const status of new Set(all.map(({ healthStatus }) => healthStatus))) {
    if (status === "UNKNOWN" || status === "HEALTHY") continue;
    const of = all.filter(({ healthStatus }) => healthStatus === status).length;
    parts.push(`${of} ${String(status).toLowerCase()}`);
  }
  return parts.join(", ");
}

function addressesOf({ endpoints }: ClusterLoadAssignment): string[] {
  return endpoints.flatMap(({ lbEndpoints }) =>
    lbEndpoints.map(({ endpoint }) => addressText(endpoint?.address))
  );
}

function addressText(address: Address | undefined): string {
  const { socketAddress, pipe, envoyInternalAddress } = address ?? {};
  if (socketAddress !== undefined) {
    const { address: host, portValue, namedPort } = socketAddress;
    return namedPort === undefined ? formatHostPort(host, portValue ?? 0) : `${host}:${namedPort}`;
  }
  if (pipe !== undefined) return `unix://${pipe.path}`;
  if (envoyInternalAddress !== undefined) return "Envoy internal address";
  return "no address";
}

function routesSummary({ virtualHosts }: RouteConfiguration): ResourceSummary {
  const lines = virtualHosts.flatMap(linesOf);
  return { text: plural(virtualHosts.length, "virtual host"), lines: limitLines(lines) };
}

function linesOf({ domains, routes }: VirtualHost): string[] {
  const domainList = formatList(domains);
  if (routes.length === 0) return [`${domainList} → no routes`];
  return routes.map((route) => `${domainList}${matchText(route)} → ${targetText(route)}`);
}

function matchText({ match }: Route): string {
  if (match === undefined) return "";
  const { path, prefix, safeRegex, headers } = match;
  const texts = [
    ...(path === undefined ? [] : [path]),
    ...(prefix === undefined || prefix === "" || prefix === "/" ? [] : [`${prefix}*`]),
    ...(safeRegex === undefined ? [] : [`~${safeRegex.regex}`]),
    ...(headers.length === 0 ? [] : [`with ${formatList(headers.map(({ name }) => name))}`]),
  ];
  return texts.map((text) => ` ${text}`).join("");
}

function targetText({ route, nonForwardingAction }: Route): string {
  if (route === undefined) {
    return nonForwardingAction === undefined ? "no cluster" : "non-forwarding action";
  }
  const { cluster, weightedClusters } = route;
  if (weightedClusters !== undefined) {
    return weighted(
      weightedClusters.clusters.map(({ name, weight }) => [name, weight?.value ?? 0]),
    );
  }
  return cluster ?? "no cluster";
}

function weighted(clusters: readonly (readonly [name: string, weight: number])[]): string {
  return formatList(clusters.map(([name, weight]) => `${name} (${weight})`));
}

function listenerSummary(listener: Listener): ResourceSummary {
  const { address, apiListener, filterChains, defaultFilterChain } = listener;
  if (apiListener !== undefined) {
    return oneLine(`API listener, ${filterText(apiListener.apiListener)}`);
  }
  const chains = [
    ...filterChains,
    ...(defaultFilterChain === undefined ? [] : [defaultFilterChain]),
  ];
  const text = `${addressText(address)}, ${plural(chains.length, "filter chain")}`;
  return { text, lines: limitLines(chains.map(chainText)) };
}

function chainText({ filterChainMatch, filters }: FilterChain): string {
  const last = filters.at(-1);
  const action = last === undefined ? "no filters" : filterText(last.typedConfig, last);
  return `${connectionText(filterChainMatch)} → ${action}`;
}

function connectionText(match: FilterChainMatch | undefined): string {
  if (match === undefined) return "default";
  const { serverNames, prefixRanges, transportProtocol, applicationProtocols, destinationPort } =
    match;
  const ranges = prefixRanges.map(({ addressPrefix, prefixLen }) =>
    `${addressPrefix}/${prefixLen?.value ?? 0}`
  );
  const texts = [
    ...(serverNames.length === 0 ? [] : [`SNI ${formatList(serverNames)}`]),
    ...(ranges.length === 0 ? [] : [`to ${formatList(ranges)}`]),
    ...(destinationPort === undefined ? [] : [`to port ${destinationPort.value}`]),
    ...(transportProtocol === "" ? [] : [transportProtocol]),
    ...(applicationProtocols.length === 0 ? [] : [formatList(applicationProtocols)]),
  ];
  return texts.length === 0 ? "default" : texts.join(", ");
}

/** Describes how a network filter routes a connection. */
function filterText(config: Any | undefined, filter?: NamedExtension): string {
  if (config?.typeUrl === httpConnectionManagerCodec.typeUrl) {
    return managerText(httpConnectionManagerCodec.decode(config.value));
  }
  if (config?.typeUrl === tcpProxyCodec.typeUrl) {
    const { cluster, weightedClusters } = tcpProxyCodec.decode(config.value);
    if (weightedClusters === undefined) return cluster ?? "no cluster";
    return weighted(weightedClusters.clusters.map(({ name, weight }) => [name, weight]));
  }
  return filter?.name || (config === undefined ? "no filter" : unknown(config));
}

function managerText({ rds, routeConfig }: HttpConnectionManager): string {
  if (rds !== undefined) return `HTTP, routes ${rds.routeConfigName}`;
  if (routeConfig === undefined) return "HTTP, no routes";
  return `HTTP, inline routes with ${plural(routeConfig.virtualHosts.length, "virtual host")}`;
}

/** Joins the first few items and counts the rest. */
function formatList(texts: readonly string[]): string {
  const more = texts.length - MAX_LISTED;
  return [...texts.slice(0, MAX_LISTED), ...(more > 0 ? [`${more} more`] : [])].join(", ");
}

function limitLines(lines: readonly string[]): readonly string[] {
  const more = lines.length - MAX_LINES;
  return more <= 0 ? lines : [...lines.slice(0, MAX_LINES), `… ${more} more`];
}
