/** Compares a proxy's endpoints with those that Pinnace serves. Does no I/O. */
import ipaddr from "ipaddr.js";
import { formatHostPort } from "../../../../base/util/host_port.ts";
import { listFirst } from "../../../../base/util/text.ts";
import type { ServedBackend, ServedSubset } from "../../../daemon/ping/served_schema.ts";
import {
  type Comparison,
  differs,
  NOT_UPDATED,
  type Observation,
  overriddenPolicy,
} from "./comparison.ts";
import type { ProxyCluster, ProxyEndpoint } from "./proxy_view.ts";

type Place = Pick<ProxyEndpoint, "address" | "port">;

/** An endpoint as Pinnace serves it, and as the proxy has it. */
type Pair = readonly [served: ServedBackend, found: ProxyEndpoint];

const MAX_LISTED = 5;

const WAYPOINT_DNS = "a waypoint cannot split or fail over between DNS names: list IP addresses, " +
  "or use the tunnel";

export function compareEndpoints(
  subset: ServedSubset,
  cluster: ProxyCluster,
  comparison: Comparison,
): Observation[] {
  const wanted = new Set(subset.endpoints.map(placeOf));
  const present = new Set(cluster.endpoints.map(placeOf));
  const isOthers = othersEndpoints(comparison);
  const lacking = subset.endpoints.filter((one) => !present.has(placeOf(one)));
  const extra = cluster.endpoints.filter((one) => !wanted.has(placeOf(one)) && !isOthers(one));
  if (lacking.length + extra.length === 0) return compareBalance(subset, cluster, comparison);

  const where = subset.name === "" ? "" : ` in the subset ${subset.name}`;
  const faults = [
    ...lacking.length > 0 ? [`lacks the endpoint ${listPlaces(lacking)}`] : [],
    ...extra.length > 0 ? [`still has the endpoint ${listPlaces(extra)}`] : [],
  ];
  const text = `${faults.join(" and ")}${where}: it has ${listPlaces(cluster.endpoints)}, but ` +
    `Pinnace serves ${listPlaces(subset.endpoints)}`;
  // A network's gateway takes the place of its endpoints, so other addresses prove nothing then.
  if (lacking.length > 0 && lacking.every(({ mayBeAbsent }) => mayBeAbsent)) {
    const remedy = "their `network`, or `distribute`, keeps them from some callers; run ping " +
      "with --from a pod in their network and locality";
    return [{ status: "unverified", text, remedy }];
  }
  return [explain(text, subset, cluster, comparison)];
}

function explain(
  text: string,
  subset: ServedSubset,
  { namespace, rule, resolvesNames }: ProxyCluster,
  comparison: Comparison,
): Observation {
  const { service, served, proxy, surroundings: { unread } } = comparison;
  if (namespace !== undefined && namespace !== service.namespace) {
    const remedy = `remove the ServiceEntry or Service for ${served.host} in the namespace ` +
      `${namespace}, or hide it from the caller with its \`exportTo\``;
    return differs(`${text}; it has the host from the namespace ${namespace}`, remedy);
  }
  if (subset.name !== "" && rule !== undefined && !served.rules.includes(rule.name)) {
    return overriddenPolicy(text, rule, comparison);
  }
  if (subset.name !== "" && resolvesNames && proxy.isWaypoint) return differs(text, WAYPOINT_DNS);
  const doubt = unread.length === 0
    ? ""
    : `; to recognize endpoints that others add to the host, you need list on ${
      unread.join(" and ")
    } in the namespace ${service.namespace}`;
  return differs(text, `keep the old endpoints running; ${NOT_UPDATED}${doubt}`);
}

/** An endpoint of the service itself is never another's, so it counts in a subset that lacks it. */
function othersEndpoints({ served, surroundings }: Comparison): (endpoint: Place) => boolean {
  const shared = surroundings.sharers
    .filter(({ hosts, ports }) => hosts.includes(served.host) && ports.includes(served.port))
    .flatMap(({ addresses }) => addresses);
  const addresses = new Set([...served.sharedWith, ...shared].map(canonical));
  const own = new Set(served.subsets[0]!.endpoints.map(placeOf));
  return (endpoint) => addresses.has(canonical(endpoint.address)) && !own.has(placeOf(endpoint));
}

/** Compares the endpoints' own weights, and the order of `failover`. */
function compareBalance(
  { endpoints }: ServedSubset,
  cluster: ProxyCluster,
  comparison: Comparison,
): Observation[] {
  const pairs = pairsOf(endpoints, cluster.endpoints);
  if (pairs.length < 2) return [];
  if (!keepsOrder(pairs)) {
    const text = `uses ${describeOrder(pairs, ([, { priority }]) => priority)}, but ` +
      `\`failover\` says ${describeOrder(pairs, ([{ rank }]) => rank)}`;
    if (cluster.resolvesNames && comparison.proxy.isWaypoint) return [differs(text, WAYPOINT_DNS)];
    return [overriddenPolicy(text, cluster.rule, comparison)];
  }
  // istiod may scale all weights by one factor.
  const [served, found] = pairs[0]!;
  const other = pairs.find(([one, its]) =>
    one.weight * found.weight !== its.weight * served.weight
  );
  if (other === undefined) return [];
  const text = `weights ${placeOf(served)} and ${placeOf(other[0])} as ` +
    `${found.weight} to ${other[1].weight}, but the file says ${served.weight} to ${
      other[0].weight
    }`;
  return [differs(text, NOT_UPDATED)];
}

/** Leaves out an address that is listed twice, because a proxy keeps only one of them. */
function pairsOf(served: readonly ServedBackend[], found: readonly ProxyEndpoint[]): Pair[] {
  const byPlace = Map.groupBy(found, placeOf);
  return [...Map.groupBy(served, placeOf)].flatMap(([place, own]): Pair[] => {
    const its = byPlace.get(place) ?? [];
    return own.length === 1 && its.length === 1 ? [[own[0]!, its[0]!]] : [];
  });
}

function keepsOrder(pairs: readonly Pair[]): boolean {
  const sorted = pairs.toSorted(([a, its], [b, others]) =>
    a.rank - b.rank || its.priority - others.priority
  );
  return sorted.every(([{ rank }, { priority }], at) => {
    const next = sorted[at + 1];
    return next === undefined || next[0].rank === rank || next[1].priority > priority;
  });
}

function describeOrder(pairs: readonly Pair[], levelOf: (pair: Pair) => number): string {
  const levels = [...Map.groupBy(pairs, levelOf)].sort(([a], [b]) => a - b);
  const groups = levels.map(([, members]) => listPlaces(members.map(([served]) => served)));
  return groups.length === 1 ? `${groups[0]} alike` : groups.join(", then ");
}

export function listPlaces(places: readonly Place[]): string {
  return listFirst([...new Set(places.map(placeOf))], MAX_LISTED) || "none";
}

export function placeOf({ address, port }: Place): string {
  return address.startsWith("unix:") ? address : formatHostPort(canonical(address), port);
}

/** Envoy prints an IPv6 address in its shortest form, whichever form it got. */
export function canonical(address: string): string {
  if (ipaddr.IPv6.isValid(address)) return ipaddr.IPv6.parse(address).toRFC5952String();
  return address.startsWith("unix:") ? address : address.toLowerCase().replace(/\.$/, "");
}
