/**
 * Divides a service into groups of hosts that clients can treat as one. In Istio every host is a
 * service of its own. Hosts with the same rules and ports share clusters and routes here, which are
 * named after the first of them.
 */
import { isDeepStrictEqual } from "node:util";
import type { Service, ServicePort } from "../model/service.ts";
import type { HostOwners } from "./host_owners.ts";
import { PLAIN_TRAFFIC, type TrafficRules } from "./rules/traffic_rules.ts";
import type { HostGroup } from "./served_service.ts";

/** What hosts must have in common to be in one group. */
interface HostTraits {
  readonly ports: readonly ServicePort[];
  readonly allPorts: readonly ServicePort[] | undefined;
  readonly rules: unknown;
}

/** Returns the groups in the order of their first hosts. Omits hosts that it does not serve. */
export function hostGroups(
  key: string,
  service: Service,
  owners: HostOwners,
  rules: TrafficRules,
): HostGroup[] {
  const traffic = rules.of(service);
  const mayDiffer = service.hosts.length > 1 && traffic !== PLAIN_TRAFFIC;
  const groups: { readonly traits: HostTraits; readonly hosts: string[] }[] = [];
  for (const host of service.hosts) {
    const all = owners.of(host);
    const ports = all.find((owner) => owner.key === key)?.ports;
    if (ports === undefined) continue;
    const traits = {
      ports,
      allPorts: all.length === 1 ? undefined : all.flatMap((owner) => owner.ports),
      rules: mayDiffer ? rules.effectOn(host, service) : undefined,
    };
    const group = groups.find((one) => haveSameTraits(one.traits, traits));
    if (group === undefined) groups.push({ traits, hosts: [host] });
    else group.hosts.push(host);
  }
  return groups.map(({ traits: { ports, allPorts }, hosts }, index) => {
    const shared = allPorts && { allPorts };
    if (hosts.length === service.hosts.length && ports === service.ports) {
      return { service, traffic, ...shared };
    }
    const own = { ...service, hosts, ports, aliases: aliasesOf(service, hosts, index === 0) };
    return { service: own, traffic: rules.of(own), ...shared };
  });
}

/** Compares the rules first, because they are what usually differs. */
function haveSameTraits(a: HostTraits, b: HostTraits): boolean {
  return isDeepStrictEqual(a.rules, b.rules) && isDeepStrictEqual(a.ports, b.ports) &&
    isDeepStrictEqual(a.allPorts, b.allPorts);
}

/** Aliases belong to the first group, except those that are another spelling of a host. */
function aliasesOf(service: Service, hosts: readonly string[], isFirst: boolean): string[] {
  return service.aliases.filter((alias) => {
    const host = alias.toLowerCase();
    return service.hosts.includes(host) ? hosts.includes(host) : isFirst;
  });
}
