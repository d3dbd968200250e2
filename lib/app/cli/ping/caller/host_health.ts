/** Reports what a proxy has experienced with a service's endpoints. Does no I/O. */
import { listFirst, plural } from "../../../../base/util/text.ts";
import { canonical, listPlaces, placeOf } from "./compare_endpoints.ts";
import { type Comparison, differs, type Observation, remark } from "./comparison.ts";
import { describeRule, type ProxyCluster, totalsOf } from "./proxy_view.ts";

const MAX_LISTED = 5;

const EJECTED = "the proxy tries an ejected endpoint again by itself; check the backend, and " +
  "the way to it from the pod";

/** Returns a failure for each subset that gets traffic from the default route, but has no backend. */
export function deadEnds({ service, served, found }: Comparison): Observation[] {
  const route = found.routes?.find(({ isDefault }) => isDefault);
  const shares = route?.shares
    .filter(({ host, port }) => host === served.host.toLowerCase() && port === served.port);
  return (shares ?? []).flatMap(({ subset }) => {
    const cluster = found.clusters.find((one) => one.subset === subset);
    const rule = route?.rule === undefined ? "its route" : describeRule(route.rule);
    const routed = `sends traffic to the subset ${subset}, as ${rule} says`;
    if (cluster === undefined) {
      const remedy = "define the subset in the DestinationRule that applies, or correct the route";
      return [differs(`${routed}, but has no such subset`, remedy)];
    }
    if (!service.hasEndpoints) return [];
    if (cluster.endpoints.length > 0) return unusable(cluster);
    const remedy = "add an endpoint, or correct the route";
    return [
      differs(subset === "" ? "has no endpoint" : `${routed}, but that has no endpoint`, remedy),
    ];
  });
}

function unusable({ subset, endpoints, hosts, mayPanic }: ProxyCluster): Observation[] {
  if (hosts.length === 0) {
    const remedy = "the name must resolve in the pod: correct it, add it to DNS, or use the tunnel";
    return [differs(`cannot resolve ${listPlaces(endpoints)}`, remedy)];
  }
  if (mayPanic || hosts.some(({ isEjected }) => !isEjected)) return [];
  const where = subset === "" ? "" : ` of the subset ${subset}`;
  return [differs(`has ejected every endpoint${where}: ${listPlaces(hosts)}`, EJECTED)];
}

/** The counts are from the past, so they fail nothing. */
export function hostRemarks({ found: { clusters } }: Comparison): Observation[] {
  const hosts = clusters.flatMap((cluster) => cluster.hosts);
  const ejected = hosts.filter(({ isEjected }) => isEjected);
  const unresolved = clusters.filter(({ resolvesNames, hosts }) =>
    resolvesNames && hosts.length > 0
  )
    .flatMap(unresolvedNames);
  const failing = [...Map.groupBy(hosts, placeOf)].flatMap(([place, all]) => {
    const { requests, failedRequests, failedConnections } = totalsOf(all);
    const counts = [
      ...failedRequests > 0 ? [`${failedRequests} of ${plural(requests, "request")}`] : [],
      ...failedConnections > 0 ? [plural(failedConnections, "connection")] : [],
    ];
    return counts.length === 0 ? [] : [`${counts.join(" and ")} to ${place}`];
  });
  const remarks: Observation[] = [];
  if (ejected.length > 0) remarks.push(remark(`has ejected ${listPlaces(ejected)}`, EJECTED));
  if (unresolved.length > 0) {
    const remedy = "check that the name resolves in the pod";
    remarks.push(remark(`has no address for ${listPlaces(unresolved)}`, remedy));
  }
  if (failing.length > 0) {
    const remedy = "the counts are since the proxy got each endpoint, so run ping again to see " +
      "whether they grow";
    remarks.push(remark(`counts these as failed: ${listFirst(failing, MAX_LISTED)}`, remedy));
  }
  return remarks;
}

function unresolvedNames({ endpoints, hosts }: ProxyCluster): ProxyCluster["endpoints"] {
  const resolved = new Set(
    hosts.flatMap(({ hostname, address }) => [hostname, address]).map(canonical),
  );
  return endpoints.filter(({ address }) => !resolved.has(canonical(address)));
}
