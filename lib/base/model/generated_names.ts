/** The names of the Istio objects generated from a service, for code that must find them. */
import { machinesName, movedServiceOf } from "./cluster_move.ts";
import type { NamingInput } from "./service.ts";
import { generates } from "./traffic_keys.ts";

/** The kinds that are generated from services. */
export const GENERATED_KINDS = ["ServiceEntry", "VirtualService", "DestinationRule"] as const;

export type GeneratedKind = (typeof GENERATED_KINDS)[number];

/** A generated VirtualService. */
export interface RoutedHosts {
  readonly name: string;
  readonly hosts: readonly string[];
  /** The host that its routes lead to. */
  readonly destination: string;
}

/** Prefix of the labels that order endpoints by `failover`. */
export const FAILOVER_LABEL = "pinnace-failover-";

/** Maximum length of a Kubernetes object name. */
const MAX_NAME_LENGTH = 253;

/** Returns the unqualified names of the objects that a service may generate for each kind. */
export function generatedNames(
  service: NamingInput,
): Readonly<Record<GeneratedKind, readonly string[]>> {
  const { name, hosts, toCluster } = service;
  const derived = toCluster === undefined ? [] : [machinesName(name)];
  // The application that moves into the cluster may bring a DestinationRule with its own name.
  const first = toCluster === undefined ? name : numberedName(name, 0);
  // Above 0, the service's own host leads to pods, to which its policy does not apply.
  const rules = toCluster
    ? []
    : hosts.map((_host, index) => index === 0 ? first : numberedName(name, index));
  return {
    ServiceEntry: [name, ...derived],
    VirtualService: routedHosts(service).map((one) => one.name),
    DestinationRule: generates(service, "DestinationRule") ? [...rules, ...derived] : [],
  };
}

/**
 * Returns the VirtualServices of a service. With `split`, all hosts have the same endpoints and share
 * one, unless `tls` gives each its own name to verify.
 */
export function routedHosts(service: NamingInput): readonly RoutedHosts[] {
  if (!generates(service, "VirtualService")) return [];
  const { name, hosts, split, tls, toCluster, coveredHosts = [] } = service;
  // The application that moves into the cluster may bring a VirtualService with its own name.
  if (toCluster !== undefined) return [{ name: machinesName(name), hosts, destination: hosts[0]! }];
  // The user's own VirtualService may have the service's name.
  const nameAt = (index: number): string =>
    index === 0 && coveredHosts.length === 0 ? name : numberedName(name, index);
  const each = hosts.map((host, index) => ({
    name: nameAt(index),
    hosts: [host],
    destination: host,
  }))
    .filter(({ destination }) => !coveredHosts.includes(destination));
  if (split === undefined || tls !== undefined || each.length === 0) return each;
  return [{ name: each[0]!.name, hosts: each.flatMap((one) => one.hosts), destination: hosts[0]! }];
}

/** Returns the names of the services that could have generated an object. */
export function generatorsOf(kind: string, name: string): string[] {
  if (!GENERATED_KINDS.some((one) => one === kind)) return [];
  const moved = movedServiceOf(name);
  if (moved !== undefined) return [name, moved];
  return kind === "ServiceEntry" ? [name] : [name, name.replace(/-host-\d+$/, "")];
}

/** Names the rule for the host at `index`. The first host's usually has the service's name instead. */
export function numberedName(name: string, index: number): string {
  const suffix = `-host-${index + 1}`;
  return name.slice(0, MAX_NAME_LENGTH - suffix.length).replace(/[-.]+$/, "") + suffix;
}
