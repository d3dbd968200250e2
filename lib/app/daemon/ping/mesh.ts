/** The third step of `ping`: the advice on the mesh's settings, for one service. */
import { monotonicClock } from "../../../base/util/clock.ts";
import { listFirst } from "../../../base/util/text.ts";
import { systemLookups } from "../../../core/net/dns/shared_lookups.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import { failed, ok, type Step, unverified, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { ApiClient } from "../../../kubernetes/api/client.ts";
import { meshAdvice } from "../../../kubernetes/sink/mesh/advice.ts";
import type { Obstacle } from "../../../kubernetes/sink/mesh/obstacles.ts";
import type { Delivered } from "./destination.ts";

/** A cluster's DNS has such a name only for a Kubernetes Service, which would override the entry. */
const CLUSTER_HOST = /\.svc\.cluster\.local$/;

/** `timeout` is in milliseconds. */
export async function meshSteps(
  client: Pick<ApiClient, "call">,
  { service, endpoints, hasRule = false }: Delivered,
  timeout: number,
): Promise<Step[]> {
  const { namespace, addresses, exportTo } = service;
  const hosts = service.hosts.map((host) => ({
    host,
    namespace,
    hasAddress: addresses.length > 0,
    decidesTls: hasRule ||
      endpoints.some(({ hasSidecar, tunnel }) => hasSidecar || tunnel?.isInMesh),
    isExportedToAll: false,
  }));
  const use = { hosts, hasTunnels: endpoints.some(({ tunnel }) => tunnel !== undefined) };
  const found = new Map<Step, Obstacle>();
  const steps = await meshAdvice(client, use, timeout, (obstacle) => {
    const step = warning("mesh", obstacle.detail, obstacle.remedy);
    found.set(step, obstacle);
    return step;
  });
  const needsDns = found.values().some(({ stops }) => stops === "unresolved");
  const isInDns = needsDns && await anyResolves(service.hosts, timeout);
  const judged = steps.map((step) => {
    const { stops, detail, remedy } = found.get(step) ?? {};
    const isFatal = stops === "all" || (stops === "unresolved" && !isInDns);
    return isFatal ? failed("mesh", detail!, remedy!) : step;
  });
  const clean = ok("mesh", "its settings let a pod resolve and reach the service");
  return [...judged.length > 0 ? judged : [clean], ...audienceSteps(exportTo, namespace)];
}

/** The step of an instance that has no Kubernetes sink. */
export function unreadMesh({ service: { addresses, exportTo, namespace } }: Delivered): Step[] {
  const detail = "this instance has no credentials for a cluster, so it cannot read the settings";
  const remedy = "for a host that DNS lacks, sidecars need ISTIO_META_DNS_CAPTURE" +
    (addresses.length > 0 ? "" : ", and over xds:// `defaults: { addresses: auto }`");
  return [unverified("mesh", detail, remedy), ...audienceSteps(exportTo, namespace)];
}

function audienceSteps(exportTo: readonly string[], namespace: string): Step[] {
  if (exportTo.length === 0 || exportTo.includes("*")) return [];
  const remedy = "add the caller's namespace to `exportTo`";
  if (exportTo.includes("~")) return [failed("mesh", "it is exported to no namespace", remedy)];
  const audience = listFirst(exportTo.map((one) => one === "." ? namespace : one), 10);
  return [warning("mesh", `sidecars see it only in these namespaces: ${audience}`, remedy)];
}

/** This machine's resolver stands in for the cluster's. A wildcard cannot be tried, and passes. */
async function anyResolves(hosts: readonly string[], timeout: number): Promise<boolean> {
  const resolves = async (host: string): Promise<boolean> => {
    if (CLUSTER_HOST.test(host)) return false;
    if (host.startsWith("*")) return true;
    const lookup = within(timeout, monotonicClock, () => systemLookups.find(host));
    return (await lookup.catch(() => [])).length > 0;
  };
  return (await Promise.all(hosts.map(resolves))).includes(true);
}
