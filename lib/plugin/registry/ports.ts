/** Chooses the ports of a service. A port keeps its number as instances come and go. */
import { compare, type Instance, type PortKeys } from "./instances.ts";

export interface Port {
  readonly number: number;
  readonly protocol: string;
  /** Whether this is the service's first port, which the `port` key sets. */
  readonly isMain: boolean;
  /** Set if the number came from a `port` key that has since been removed. */
  readonly isUnset?: true;
}

export interface FilledPort extends Port {
  /** Includes unhealthy instances. */
  readonly instances: readonly Instance[];
}

type Draft = { -readonly [Key in keyof FilledPort]: FilledPort[Key] };

/**
 * Gives each protocol a port: the one that it had, or else the most common port of its instances.
 * A new protocol on the port number of another shares that port, and takes it over once the other
 * has no instances. That is the course of a rolling update that changes the declared protocol.
 */
export function assignPorts(
  previous: readonly Port[],
  instances: readonly Instance[],
  keys: PortKeys,
): FilledPort[] {
  const groups = Map.groupBy(instances, ({ protocol }) => protocol);
  const ports = withKeys(previous.filter(({ isUnset }) => !isUnset), keys).map((port): Draft => {
    const own = groups.get(port.protocol) ?? [];
    groups.delete(port.protocol);
    return { ...port, instances: own };
  });
  const byUse = [...groups].sort(([a, as], [b, bs]) => bs.length - as.length || compare(a, b));
  for (const [protocol, own] of byUse) {
    const common = mostCommonPort(own);
    const isMain = !ports.some((port) => port.isMain);
    const number = isMain ? keys.port ?? common : common;
    const shared = ports.find((port) => port.number === number) ??
      ports.find(({ instances, number }) =>
        instances.length === 0 ? number === keys.port : mostCommonPort(instances) === common
      );
    if (shared === undefined) {
      ports.push({ number, protocol, isMain, instances: own });
      continue;
    }
    if (shared.instances.length === 0) shared.protocol = protocol;
    shared.instances = [...shared.instances, ...own];
  }
  return ports;
}

/** Applies the `port` and `protocol` keys to ports that may have been chosen without them. */
function withKeys(ports: readonly Port[], { port, protocol }: PortKeys): readonly Port[] {
  const main = ports.find(({ isMain }) => isMain) ?? ports[0];
  if (main === undefined || (port === undefined && protocol === undefined)) return ports;
  const others = ports.filter((one) => one !== main && one.number !== port);
  return [
    { number: port ?? main.number, protocol: protocol ?? main.protocol, isMain: true },
    ...(protocol === undefined ? others : []),
  ];
}

/** Prefers the lowest of equally common ports. */
function mostCommonPort(instances: readonly Instance[]): number {
  return [...Map.groupBy(instances, ({ port }) => port)]
    .reduce((a, b) => (b[1].length - a[1].length || a[0] - b[0]) > 0 ? b : a)[0];
}
