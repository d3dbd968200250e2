/** The third step of `ping`: the advice on the mesh's settings, for one service. */
import { listFirst } from "../../../base/util/text.ts";
import { getsAddressOverXds } from "../../../base/model/auto_address.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import {
  type CheckStep,
  failed,
  ok,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ApiClient } from "../../../kubernetes/api/client.ts";
import { type ApiObject, ApiResources } from "../../../kubernetes/api/resources.ts";
import { OWNER_KEY } from "../../../kubernetes/sink/live/objects.ts";
import { readMesh } from "../../../kubernetes/sink/mesh/advice.ts";
import { availabilitySteps } from "../../../kubernetes/sink/mesh/availability.ts";
import { findObstacles, type MeshObstacle } from "../../../kubernetes/sink/mesh/obstacles.ts";
import { withServiceWaypoint } from "../../../kubernetes/sink/mesh/service_waypoint.ts";
import { waypointSteps } from "../../../kubernetes/sink/mesh/waypoints.ts";
import { leaksWithoutCapture } from "./call.ts";
import type { Delivered } from "./destination.ts";
import { readKeys } from "./key_steps.ts";
import { EVERY_OBJECT, listNamed, NarrowLists, type Selection } from "./narrow_lists.ts";
import { type PingStep, predicting } from "./predictions.ts";
import { moveOf } from "./move.ts";
import { moveSteps, serviceClashSteps } from "./service_clash.ts";

/** `timeout` is in milliseconds. */
export async function meshSteps(
  client: ApiClient,
  delivered: Delivered,
  timeout: number,
): Promise<PingStep[]> {
  const { service, endpoints, hasRule = false, readers } = delivered;
  const { namespace, addresses, exportTo } = service;
  const hosts = service.hosts.map((host) => ({
    host,
    namespace,
    hasAddress: addresses.length > 0,
    decidesTls: hasRule ||
      endpoints.some(({ hasSidecar, tunnel }) => hasSidecar || tunnel?.isInMesh),
    leaksWithoutCapture: service.ports.some((port) => leaksWithoutCapture(host, port, delivered)),
    kindsWithoutExport: kindsWithoutExport(host, delivered),
  }));
  const use = {
    hosts,
    hasTunnels: endpoints.some(({ tunnel }) => tunnel !== undefined),
    isAlsoServed: readers?.hasIstiod ?? false,
  };
  const signal = AbortSignal.timeout(Math.ceil(timeout));
  const resources = new ApiResources(client);
  const entries = listNamed(resources, { kind: SERVICE_ENTRY, namespace }, service.name, signal);
  const nearby = delivered.nearby ??
    new NarrowLists(resources, namespace, (kind) => rulesAtSink(kind, entries, delivered), signal);
  const knownRules = (one: string) => one === namespace ? nearby.of(RULE) : undefined;
  const move = moveOf(service);
  const [{ mesh, unread }, keys, clashes] = await Promise.all([
    readMesh(client, use, signal, knownRules),
    readKeys(entries, nearby),
    move ? moveSteps(resources, move, signal) : serviceClashSteps(resources, service.hosts, signal),
  ]);
  const uses = await Promise.all(
    keys.entries.map((one) => withServiceWaypoint(resources, one, signal)),
  );
  const steps = [
    ...availabilitySteps(mesh),
    ...clashes,
    ...predicting("settings", [...keys.steps, ...waypointSteps(mesh, uses)]),
    ...findObstacles(mesh, use).map(stepOf),
    ...unread,
    ...predicting("settings", audienceSteps(exportTo, namespace)),
  ];
  return steps.length > 0 ? steps : [ok("mesh", "no obstacle was found in its settings")];
}

/** A sink has one owner label for all its services, and the instance knows which rules it sends. */
async function rulesAtSink(
  kind: string,
  entries: Promise<readonly ApiObject[]>,
  { service, rules, wildcardRules = [] }: Delivered,
): Promise<Selection> {
  // The failure is reported with the service's keys.
  const [entry] = await entries.catch(() => []);
  const owner = entry?.metadata.labels?.[OWNER_KEY];
  if (owner === undefined) return EVERY_OBJECT;
  const names = [...rules, ...wildcardRules]
    .filter((rule) => rule.kind === kind)
    .map(({ name }) => name)
    .filter((key) => namespaceOf(key) === service.namespace)
    .map((key) => key.slice(service.namespace.length + 1));
  return { selectors: [`${OWNER_KEY}!=${owner}`], names };
}

/** The steps of an instance that writes the service to no cluster. */
export function unreadMesh({ service, readers }: Delivered): PingStep[] {
  const { addresses, exportTo, namespace } = service;
  const hasAddress = addresses.length > 0 || getsAddressOverXds(service);
  const detail = "this instance has no credentials for a cluster, so it cannot read the settings";
  const remedy = "for a host that DNS lacks, sidecars need ISTIO_META_DNS_CAPTURE" +
    (hasAddress ? "" : ", and over xds:// the service needs `addresses`");
  const unread = readers?.hasIstiod ? [unverified("mesh", detail, remedy)] : [];
  return [
    // A proxy does not show that a service without an address gets none.
    ...hasAddress ? predicting("settings", unread) : unread,
    ...predicting("settings", audienceSteps(exportTo, namespace)),
  ];
}

function stepOf({ stopsAll, predicts, detail, remedy }: MeshObstacle): PingStep {
  const step = (stopsAll ? failed : warning)("mesh", detail, remedy);
  return predicts === undefined ? step : { ...step, predicts };
}

function kindsWithoutExport(host: string, { service, rules }: Delivered): string[] {
  const kinds = rules
    .filter(({ spec }) => spec.host === host || spec.hosts?.includes(host))
    .filter(({ spec }) => !(spec as { readonly exportTo?: readonly string[] }).exportTo?.length)
    .map(({ kind }) => kind);
  return service.exportTo.length === 0 ? [SERVICE_ENTRY, ...kinds] : kinds;
}

function audienceSteps(exportTo: readonly string[], namespace: string): CheckStep[] {
  if (exportTo.length === 0 || exportTo.includes("*")) return [];
  const remedy = "add the caller's namespace to `exportTo`";
  if (exportTo.includes("~")) return [failed("mesh", "it is exported to no namespace", remedy)];
  const audience = listFirst(exportTo.map((one) => one === "." ? namespace : one), 10);
  return [warning("mesh", `sidecars see it only in these namespaces: ${audience}`, remedy)];
}
