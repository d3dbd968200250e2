/** Finds for `ping` the routes of a service that lead to no endpoint. */
import type { Service } from "../../../base/model/service.ts";
import {
  type CheckStep,
  failed,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  type Labelled,
  type Need,
  type TrafficObject,
  unmetNeeds,
} from "../../../core/safety/resolve/needs.ts";

const MAX_STEPS = 5;

/** `rules` are VirtualServices and DestinationRules. Those for other hosts are ignored. */
export function routeSteps(
  service: Service,
  endpoints: readonly Labelled[],
  rules: readonly TrafficObject[],
): CheckStep[] {
  const { namespace, name, hosts } = service;
  const entry = { kind: SERVICE_ENTRY, name: `${namespace}/${name}`, spec: { hosts, endpoints } };
  const steps = unmetNeeds([entry, ...rules]).map((need) => stepFor(need, service));
  const distinct = new Map(steps.map((step) => [step.detail, step]));
  return [...distinct.values()].slice(0, MAX_STEPS);
}

function stepFor({ route, subset, lacks, labels }: Need, { workloadSelector }: Service): CheckStep {
  const routed = `the VirtualService ${route.name} sends traffic to the subset ${subset}`;
  if (lacks === "definition") {
    // A rule with a wildcard, or from another source of the mesh, may define it.
    const detail = `${routed}, which no DestinationRule beside it defines`;
    return warning("endpoint", detail, "define the subset, or correct the route");
  }
  const wanted = Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(", ");
  const remedy = `add an endpoint with the labels ${wanted}, or set the subset's weight to 0`;
  return workloadSelector === undefined
    ? failed("endpoint", `${routed}, which has no endpoint`, remedy)
    : unverified("endpoint", `${routed}, which has no endpoint unless a pod matches`, remedy);
}
