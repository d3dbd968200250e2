/**
 * Implements `drain` for Istio, which has no such field. Draining endpoints are omitted from the
 * ServiceEntry, so they get no new traffic while existing connections continue.
 */
import type { Finding } from "../../base/model/finding.ts";
import { hasLabels, honoursDrain } from "../../base/model/in_service.ts";
import { DRAIN_IGNORED } from "../../base/model/ineffective_edit.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import { formatNames } from "./rules/names.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";

/** Draining endpoints stay in service because too few others would remain. */
export const DRAIN_RULE: RuleInfo = { id: DRAIN_IGNORED, severity: "warning" };

/**
 * Returns the endpoints to serve to the mesh, and a warning if `drain` had to be ignored. Returns
 * the service's own array if no endpoint is draining.
 */
export function endpointsInService(
  service: Service,
): { readonly endpoints: readonly Endpoint[]; readonly findings: readonly Finding[] } {
  const { endpoints } = service;
  const draining = endpoints.filter(({ drain }) => drain === true);
  if (draining.length === 0) return { endpoints, findings: [] };
  if (!honoursDrain(service)) return { endpoints, findings: [ignoredFinding(service, draining)] };
  const drained = drainedSubsets(service);
  const isKept = (endpoint: Endpoint) =>
    endpoint.drain !== true || drained.some(([, labels]) => hasLabels(endpoint, labels));
  return {
    endpoints: endpoints.filter(isKept),
    findings: drained.length === 0 ? [] : [subsetFinding(service, drained.map(([name]) => name))],
  };
}

/** Returns the endpoints that get no traffic because of `drain`. An ignored `drain` does not count. */
export function drainedEndpoints(service: Service): ReadonlySet<Endpoint> {
  return new Set(service.endpoints).difference(new Set(endpointsInService(service).endpoints));
}

type Subset = readonly [name: string, labels: Readonly<Record<string, string>>];

/** Returns the subsets that receive traffic from `split` and have only draining endpoints. */
function drainedSubsets({ subsets = {}, split = {}, endpoints }: Service): readonly Subset[] {
  return Object.entries(subsets).filter(([name, labels]) => {
    if ((split[name] ?? 0) === 0) return false;
    const members = endpoints.filter((endpoint) => hasLabels(endpoint, labels));
    return members.length > 0 && members.every(({ drain }) => drain === true);
  });
}

function ignoredFinding(service: Service, draining: readonly Endpoint[]): Finding {
  const { endpoints, minHealthy = 0 } = service;
  const remaining = endpoints.length - draining.length;
  const index = endpoints.indexOf(draining[0]!);
  const allDraining = remaining === 0;
  return toFinding(DRAIN_RULE, nameOf(service), [], {
    path: ["endpoints", index, "drain"],
    message: allDraining
      ? "all endpoints are draining, so they all stay in service"
      : `draining would leave ${remaining} of ${endpoints.length} endpoints, which is below ` +
        `\`minHealthy\` (${percent(minHealthy)}), so all endpoints stay in service`,
    hint: allDraining
      ? "add an endpoint that is not draining, or remove the service"
      : "add endpoints, or drain fewer at a time",
  });
}

function subsetFinding(service: Service, names: readonly string[]): Finding {
  const plural = names.length === 1 ? "subset" : "subsets";
  return toFinding(DRAIN_RULE, nameOf(service), [], {
    path: ["split", names[0]!],
    message: `all endpoints of ${plural} ${formatNames(names)} are draining, but \`split\` sends ` +
      "traffic there, so these endpoints stay in service",
    hint: "set the weight of each draining subset to 0 in `split`",
  });
}

function nameOf({ namespace, name }: Service): string {
  return `${namespace}/${name}`;
}

function percent(share: number): string {
  return `${Number((share * 100).toFixed(2))}%`;
}
