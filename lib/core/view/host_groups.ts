/**
 * Divides a service into groups of hosts that clients can treat as one. In Istio every host is a
 * service of its own. Hosts with the same rules and ports share clusters and routes here, which are
 * named after the first of them.
 */
import type { Service, ServicePort } from "../../base/model/service.ts";
import type { HostOwners } from "./host_owners.ts";
import { PLAIN_TRAFFIC, type TrafficRules } from "./rules/traffic_rules.ts";
import type { HostGroup } from "./served_service.ts";

/** A group while its hosts are being collected. */
interface Members {
  readonly hosts: string[];
  readonly ports: readonly ServicePort[];
  readonly allPorts: readonly ServicePort[] | undefined;
  readonly callable: boolean;
}

/**
 * Returns the groups in the order of their first hosts, with those that clients cannot call last.
 * Omits the hosts that the service does not serve.
 */
export function hostGroups(
  key: string,
  service: Service,
  owners: HostOwners,
  rules: TrafficRules,
): HostGroup[] {
  const traffic = rules.of(service);
  if (service.hosts.length === 1 && isSoleOwner(key, service.hosts[0]!, owners)) {
    return [{ service, traffic }];
  }
  const mayDiffer = service.hosts.length > 1 && traffic !== PLAIN_TRAFFIC;
  const groups = new Map<string, Members>();
  for (const host of service.hosts) {
    const all = owners.of(host);
    const ports = all.find((owner) => owner.key === key)?.ports;
    if (ports === undefined) continue;
    const allPorts = all.length === 1 ? undefined : all.flatMap((owner) => owner.ports);
    const callable = owners.isCallable(host);
    const traits = (callable ? "" : "-") +
      (allPorts === undefined ? "" : JSON.stringify([ports, allPorts])) +
      (mayDiffer ? rules.effectOn(host, service) : "");
    const group = groups.get(traits);
    if (group === undefined) groups.set(traits, { hosts: [host], ports, allPorts, callable });
    else group.hosts.push(host);
  }
  const sorted = [...groups.values()].sort((a, b) => Number(b.callable) - Number(a.callable));
  return sorted.map(({ hosts, ports, allPorts, callable }, index): HostGroup => {
    const own = hosts.length === service.hosts.length && ports === service.ports
      ? service
      : { ...service, hosts, ports, aliases: aliasesOf(service, hosts, index === 0) };
    const group = {
      service: own,
      traffic: own === service ? traffic : rules.of(own),
      ...(allPorts && { allPorts }),
    };
    return callable
      ? group
      : { ...group, traffic: { ...group.traffic, http: [], streams: [] }, clustersOnly: true };
  });
}

/** Whether clients can call the host, and only this service declares it. */
function isSoleOwner(key: string, host: string, owners: HostOwners): boolean {
  const all = owners.declaring(host);
  return all.length === 1 && all[0]!.key === key && owners.isCallable(host);
}

/** Aliases belong to the first group, except those that are another spelling of a host. */
function aliasesOf(service: Service, hosts: readonly string[], isFirst: boolean): string[] {
  return service.aliases.filter((alias) => {
    const host = alias.toLowerCase();
    return service.hosts.includes(host) ? hosts.includes(host) : isFirst;
  });
}
