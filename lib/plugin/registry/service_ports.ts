/** Sorts the instances of a service onto its ports. */
import { matchesPattern } from "../../base/pattern.ts";
import type { SourceDefaults } from "../source.ts";
import type { RegistryService } from "./feed.ts";
import { checkInstances, type Instance, type PortKeys } from "./instances.ts";
import { assignPorts, type Group, type Port } from "./ports.ts";
import { type ProtocolContext, type Reading, readProtocols } from "./protocols.ts";
import { isNamedPort, type Role, rolesOf } from "./roles.ts";

export interface ServedPort extends Port {
  /** Includes unhealthy instances. */
  readonly instances: readonly Instance[];
}

export interface ServicePorts {
  readonly ports: readonly ServedPort[];
  /** Describes each instance that is left out, or served with another protocol than its own. */
  readonly problems: readonly string[];
  /** The ports of instances that seem to speak opaque TCP, but are served as HTTP. */
  readonly withheld: ReadonlySet<number>;
}

export function portsOfService(
  service: RegistryService,
  host: string,
  previous: readonly Port[],
  keys: PortKeys,
  { addresses, tlsTargets = [] }: SourceDefaults,
): ServicePorts {
  const { valid, invalid: problems } = checkInstances(service.instances, keys);
  const withheld = new Set<number>();
  const rules = tlsTargets.filter((rule) => matchesPattern(rule.host, host));
  const mainNumber = keys.port ?? previous.find(({ isMain }) => isMain)?.number;
  const groups = rolesOf(valid.filter(({ servedOn }) => servedOn === undefined)).flatMap((role) =>
    groupsOf(role, {
      configured: keys.protocol,
      hasAddress: addresses !== undefined,
      originatesTls: (own) => rules.some(({ port = own }) => port === own || port === mainNumber),
      remembered: rememberedFor(role, previous),
      onWithheld: (port) => withheld.add(port),
    })
  );
  const ports = assignPorts(previous, groups, keys).map(({ groups, ...port }) => {
    for (const { protocol, instances } of groups.filter((one) => one.protocol !== port.protocol)) {
      const conflict = `declares ${protocol}, but port ${port.number} is ${port.protocol}`;
      for (const { address } of instances) problems.push(`${address} ${conflict}`);
    }
    return { ...port, instances: groups.flatMap(({ instances }) => instances) };
  });
  for (const kept of valid.filter(({ servedOn }) => servedOn !== undefined)) {
    const port = ports.find(({ number }) => number === kept.servedOn) ??
      ports.find(({ protocol }) => protocol === (keys.protocol ?? kept.protocol));
    port?.instances.push(kept);
  }
  return { ports, problems, withheld };
}

function groupsOf({ names, instances }: Role, context: ProtocolContext): Group[] {
  const readings = readProtocols(instances, context);
  const byProtocol = Map.groupBy(instances.keys(), (at) => readings[at]!.protocol);
  return Array.from(byProtocol, ([protocol, indexes]) => ({
    names,
    protocol,
    by: indexes.map((at) => readings[at]!.by).sort()[0],
    instances: indexes.map((at) => instances[at]!),
  }));
}

function rememberedFor({ names, instances }: Role, previous: readonly Port[]): Reading | undefined {
  if (isNamedPort(names[0]!) || !previous.some(({ by }) => by === "check")) return undefined;
  const port = previous.find(({ number }) => instances.every((one) => one.port === number)) ??
    (previous.length === 1 ? previous[0] : undefined);
  return port?.by === "check" ? port : undefined;
}
