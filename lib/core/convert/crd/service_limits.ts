/** Checks the objects generated from a service against the CRD limits. */
import type { GeneratedResource } from "../../../base/model/conversion.ts";
import type { Endpoint, Service } from "../../../base/model/service.ts";
import type { RuleViolation } from "../rules/rule.ts";
import { checkAnnotationSize, checkObjectSize, checkSpecLimits } from "./limits.ts";

/** The objects generated from a service. */
export interface Generated {
  /** The spec of the ServiceEntry. */
  readonly entry: object;
  /** The service's endpoints that are in `entry`, in order. */
  readonly endpoints: readonly Endpoint[];
  readonly resources: readonly GeneratedResource[];
}

/** Returns the problems, each once and with a path that is relative to the service. */
export function checkServiceLimits(
  service: Service,
  { entry, endpoints, resources }: Generated,
): RuleViolation[] {
  const problems = [
    ...checkSpecLimits("ServiceEntry", entry).map((one) => traceBack(one, service, endpoints)),
    ...checkAnnotationSize(service.annotations),
    ...resources.flatMap(({ kind, resource }) => checkObjectSize(kind, resource)),
  ];
  if (problems.length < 2) return problems;
  return [...new Map(problems.map((one) => [`${one.path} ${one.message}`, one])).values()];
}

/** Moves a problem with a generated endpoint to the setting that causes it. */
function traceBack(
  problem: RuleViolation,
  service: Service,
  served: readonly Endpoint[],
): RuleViolation {
  const [list, index, field, key] = problem.path;
  if (list !== "endpoints" || typeof index !== "number") return problem;
  const endpoint = served[index]!;
  const hasTargets = service.ports.some(({ targetPort }) => targetPort !== undefined);
  const isOwn = key === undefined
    ? Object.keys(endpoint.ports).length > 0
    : Object.hasOwn(endpoint.ports, key);
  const implied = "with a `targetPort`, the service's ports are also set on each endpoint";
  if (field === "ports" && hasTargets && !isOwn) {
    const port = service.ports.findIndex(({ name }) => name === key);
    return key === undefined
      ? { ...problem, path: ["ports"], hint: `${implied}, so split the service` }
      : { ...problem, path: ["ports", port, "name"], hint: `${implied}, so shorten the name` };
  }
  const path = [list, service.endpoints.indexOf(endpoint), ...problem.path.slice(2)];
  if (field === "ports" && hasTargets && key === undefined) {
    return { ...problem, path, hint: `${problem.hint}; ${implied}` };
  }
  if (field === "labels" && service.failover !== undefined) {
    return { ...problem, path, hint: `${problem.hint}; \`failover\` adds labels of its own` };
  }
  return { ...problem, path };
}
