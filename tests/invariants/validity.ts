/**
 * Decides from the sites' files alone what is allowed, and what conflicts.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { IstioObject } from "../comparison/streams.ts";
import type { Grants, Policy, Service, Setup, SiteName, State } from "./events.ts";
import { entryOf, rulesOf, weightsOf } from "./objects.ts";

/** Objects of this name are in the cluster before an edge starts, and are not its own. */
export const TAKEN_NAME = "taken";

export interface Problem {
  readonly site: SiteName;
  /** The number of the service. Absent for policies. */
  readonly service?: number;
  readonly cause: "name" | "hosts" | "endpoints" | "quota" | "split" | "conflict" | "policies";
}

export function isGrantedHost({ isConfined }: Setup, grants: Grants, host: string): boolean {
  return !isConfined || grants.hosts.includes(host);
}

export function isGrantedEndpoint({ route }: Setup, grants: Grants, id: string): boolean {
  return route === "edge" || grants.hasWideRange || !id.startsWith("x");
}

/** Whether both the grants and the cluster's admission policy let an endpoint in. */
export function isAllowedEndpoint(setup: Setup, grants: Grants, id: string): boolean {
  return isGrantedEndpoint(setup, grants, id) && (setup.route === "single" || !id.startsWith("z"));
}

export function exceedsQuota({ quota }: Grants, services: readonly Service[]): boolean {
  return quota > 0 && services.flatMap(({ endpoints }) => Object.keys(endpoints)).length > quota;
}

/** Whether a service has no endpoints, or routes to a version that it lacks. */
export function isBroken(service: Service): boolean {
  const versions = Object.values(service.endpoints);
  const weights = service.isRouted ? Object.entries(weightsOf(service)) : [];
  const routed = weights.filter(([, weight]) => weight > 0 || weights.length === 1);
  return versions.length === 0 || routed.some(([version]) => !versions.includes(version));
}

/** Lists what keeps the files from being valid and free of conflicts. */
export function* problemsOf(setup: Setup, { sites, grants }: State): Generator<Problem, void> {
  const earlier: Service[] = [];
  const earlierPolicies: Policy[] = [];
  for (const [site, { file }] of sites) {
    const services = Object.values(file.services);
    for (const [number, service] of Object.entries(file.services)) {
      const isContested = earlier.some((other) => conflicts(setup, service, other));
      const cause = faultOf(setup, grants, service) ?? (isContested ? "conflict" : undefined);
      if (cause !== undefined) yield { site, service: Number(number), cause };
    }
    if (exceedsQuota(grants, services)) yield { site, cause: "quota" };
    const isRefused = (policy: Policy) =>
      policy.name.includes("/") ||
      earlierPolicies.some((one) => one.name === policy.name && !isDeepStrictEqual(one, policy));
    if (file.policies.some(isRefused)) yield { site, cause: "policies" };
    earlier.push(...services);
    earlierPolicies.push(...file.policies);
  }
}

function faultOf(setup: Setup, grants: Grants, service: Service): Problem["cause"] | undefined {
  const { name, hosts, endpoints, resolution } = service;
  const ids = Object.keys(endpoints);
  if (name.includes("/") || name === TAKEN_NAME) return "name";
  if (!hosts.every((host) => isGrantedHost(setup, grants, host))) return "hosts";
  if (!ids.every((id) => isAllowedEndpoint(setup, grants, id))) return "endpoints";
  if (resolution === "DNS_ROUND_ROBIN" && ids.length !== 1) return "endpoints";
  if (ids.length === 0) return "endpoints";
  return isBroken(service) ? "split" : undefined;
}

function conflicts({ merges }: Setup, one: Service, other: Service): boolean {
  const sharesHost = one.hosts.some((host) => other.hosts.includes(host));
  const sharesName = one.name === other.name ||
    (one.rulesName || one.name) === (other.rulesName || other.name);
  if (!sharesHost && !sharesName) return false;
  const objectsOf = (service: Service) => [entryOf(service), ...rulesOf(service)];
  if (!merges) return !isDeepStrictEqual(objectsOf(one), objectsOf(other));
  const termsOf = (service: Service) => {
    const rules = rulesOf(service).map(({ spec }: IstioObject) => spec);
    return [service.hosts, service.port, service.resolution, rules];
  };
  // A round-robin host can have only one endpoint.
  return one.resolution === "DNS_ROUND_ROBIN" || !isDeepStrictEqual(termsOf(one), termsOf(other));
}
