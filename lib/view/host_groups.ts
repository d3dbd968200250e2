/**
 * Divides a service into groups of hosts that clients can treat as one. In Istio every host is a
 * service of its own. Hosts with the same rules and ports share clusters and routes here, which are
 * named after the first of them.
 */
import type { Service, ServicePort } from "../model/service.ts";
import type { HostOwners } from "./host_owners.ts";
import { PLAIN_TRAFFIC, type TrafficRules } from "./rules/traffic_rules.ts";
import type { HostGroup } from "./served_service.ts";

/** A group while its hosts are being collected. */
interface Members {
  readonly hosts: string[];
  readonly ports: readonly ServicePort[];
  readonly allPorts: readonly ServicePort[] | undefined;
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
  const groups = new Map<string, Members>();
  for (const host of service.hosts) {
    const all = owners.of(host);
    const ports = all.find((owner) => owner.key === key)?.ports;
    if (ports === undefined) continue;
    const allPorts = all.length === 1 ? undefined : all.flatMap((owner) => owner.ports);
    const traits = (allPorts === undefined ? "" : JSON.stringify([ports, allPorts])) +
      (mayDiffer ? rules.effectOn(host, service) : "");
    const group = groups.get(traits);
    if (group === undefined) groups.set(traits, { hosts: [host], ports, allPorts });
    else group.hosts.push(host);
  }
  return Array.from(groups.values(), ({ hosts, ports, allPorts }, index) => {
    const shared = allPorts && { allPorts };
    if (hosts.length === service.hosts.length && ports === service.ports) {
      return { service, traffic, ...shared };
    }
    const own = { ...service, hosts, ports, aliases: aliasesOf(service, hosts, index === 0) };
    return { service: own, traffic: rules.of(own), ...shared };
  });
}

/** Aliases belong to the first group, except those that are another spelling of a host. */
function aliasesOf(service: Service, hosts: readonly string[], isFirst: boolean): string[] {
  return service.aliases.filter((alias) => {
    const host = alias.toLowerCase();
    return service.hosts.includes(host) ? hosts.includes(host) : isFirst;
  });
}
