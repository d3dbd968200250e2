/** The messages about services with `toCluster`. A fleet shows 400 characters of each text. */
import type { BlockCause, ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { type MoveAdvice, READ_PODS_REMEDY } from "../../../base/model/service_clash.ts";
import { type ObjectProblem, problem, RULES } from "../findings.ts";
import { USE_WAYPOINT } from "../live/waypoint_binding.ts";
import { waypointRemedy } from "../mesh/waypoints.ts";

const ADOPT_ROUTE = "move that VirtualService into the service's file, where it follows the share";

export function moveWarning(
  entry: ObjectName,
  { reason, remedy, ...fields }: MoveAdvice,
): ObjectProblem {
  return { ...problem(RULES.serviceHost, entry, reason, remedy), ...fields };
}

/** `share` is the one that stays in force. */
export function waitingAt(share: number, { reason, remedy }: MoveAdvice): BlockCause {
  return { code: "deferred", reason: `\`toCluster\` waits at ${share}, because ${reason}`, remedy };
}

/** Istio applies no route to the destination of another: https://github.com/istio/istio/issues/45401 */
export function routeMissesShare(route: string, host: string): MoveAdvice {
  return {
    reason: `the VirtualService ${route} leads to ${host}, and above 0 all ` +
      "of its traffic goes to the pods",
    remedy: `${ADOPT_ROUTE}; or set \`toCluster\` to 0 or 100`,
  };
}

export function routeMissesMachines(route: string, service: string): MoveAdvice {
  return {
    reason: `the VirtualService ${route} reaches only the pods, because ` +
      `Istio cannot add the machines to the Kubernetes Service ${service}`,
    remedy: "give each port of that Service a name, and list the machines by IP address; or " +
      ADOPT_ROUTE,
  };
}

export function subsetMissesMachines(route: string, subset: string): MoveAdvice {
  return {
    reason: `the VirtualService ${route} reaches only the pods, because its subset ${subset} ` +
      "selects no machine",
    remedy: "remove the subset from that route until the move is complete",
  };
}

export function policyMissesMachines(route: string, rule: string, field: string): MoveAdvice {
  const effect = field === "tls" ? "fails at the machines" : "can reach the pods";
  return {
    reason: `the VirtualService ${route} ${effect}, because the DestinationRule ${rule} has ` +
      `\`${field}\``,
    remedy: `${ADOPT_ROUTE}; or remove that setting until the move is complete`,
  };
}

export function lacksWaypoint(
  service: string,
  labels: Readonly<Record<string, string>>,
  isRefused: boolean,
): BlockCause {
  return {
    code: "deferred",
    reason: `it has no waypoint, so callers in ambient mode ignore \`toCluster\`, and use only ` +
      `the pods as soon as the Kubernetes Service ${service} exists`,
    remedy: `if only sidecars call it, give it the label \`${USE_WAYPOINT}: none\`; otherwise ` +
      waypointRemedy(namespaceOf(service), labels, isRefused),
  };
}

export function unreadPods(service: string, cause: string): MoveAdvice {
  return {
    reason: `while the Kubernetes Service ${service} has no ready pod, its traffic fails instead ` +
      `of going to the machines, because its pods cannot be watched: ${cause}`,
    remedy: READ_PODS_REMEDY,
  };
}
