/** The names of the Istio objects generated from a service, for code that must find them. */
import type { Service } from "./service.ts";

/** The kinds that are generated from services. */
export const GENERATED_KINDS = ["ServiceEntry", "VirtualService", "DestinationRule"] as const;

export type GeneratedKind = (typeof GENERATED_KINDS)[number];

/** The fields of a service that determine the names of its objects. */
export type NamingInput = Pick<Service, "name" | "hosts" | "subsets" | "split" | "failover">;

/** Prefix of the labels that order endpoints by `failover`. */
export const FAILOVER_LABEL = "pinnace-failover-";

/** Maximum length of a Kubernetes object name. */
const MAX_NAME_LENGTH = 253;

/** Returns the unqualified names of the objects that a service may generate for each kind. */
export function generatedNames(
  service: NamingInput,
): Readonly<Record<GeneratedKind, readonly string[]>> {
  const { name, hosts, subsets, split, failover } = service;
  return {
    ServiceEntry: [name],
    VirtualService: split === undefined ? [] : [name],
    DestinationRule: subsets === undefined && failover === undefined
      ? []
      : hosts.map((_host, index) => destinationRuleName(name, index)),
  };
}

/** Returns the names of the services that could have generated an object. */
export function generatorsOf(kind: string, name: string): string[] {
  if (kind === "DestinationRule") return [name, name.replace(/-host-\d+$/, "")];
  return GENERATED_KINDS.some((one) => one === kind) ? [name] : [];
}

/**
 * Each host needs its own DestinationRule. The first takes the service's name, and the others add a
 * numbered suffix.
 */
function destinationRuleName(name: string, index: number): string {
  if (index === 0) return name;
  const suffix = `-host-${index + 1}`;
  return name.slice(0, MAX_NAME_LENGTH - suffix.length).replace(/[-.]+$/, "") + suffix;
}
