/**
 * Chooses the port numbers of a ServiceEntry, because a registry has ports only for instances. A
 * port keeps its number as instances come and go.
 */
import { compare, type PortKeys } from "./instances.ts";
import type { PortOrigin } from "./origin.ts";
import type { ProtocolReading } from "./protocols.ts";
import { type InstanceRole, isNamedPort, isSidePort } from "./roles.ts";

export interface Port extends PortOrigin {
  readonly number: number;
  readonly protocol: string;
  /** Whether this is the service's first port, which the `port` key sets. */
  readonly isMain: boolean;
  /** Set if the number came from a `port` key that has since been removed. */
  readonly isUnset?: true;
}

/** The instances of one role that have one protocol. */
export interface InstanceGroup extends InstanceRole, ProtocolReading {}

export interface FilledPort extends Port {
  /** Includes unhealthy instances. */
  readonly groups: readonly InstanceGroup[];
}

type Draft = { -readonly [Key in keyof FilledPort]: FilledPort[Key] };

/**
 * Gives each group a port: the one that it had, or else the most common port of its instances.
 * A new protocol on the port number of another shares that port, and takes it over once the other
 * has no instances. That is the course of a rolling update that changes the declared protocol.
 * The main port comes first.
 */
export function assignPorts(
  previous: readonly Port[],
  groups: readonly InstanceGroup[],
  keys: PortKeys,
): FilledPort[] {
  const unplaced = new Set(groups.toSorted(byClaimToMain));
  const kept = withKeys(previous.filter(({ isUnset }) => !isUnset), keys);
  const ports = withoutStaleRoles(kept, [...unplaced], keys).map((port): Draft => {
    const own = [...unplaced].filter((group) => belongsTo(port, group));
    const group = own.find((one) => mostCommonPort(one) === port.number) ?? own[0];
    if (group === undefined) return { ...port, groups: [] };
    unplaced.delete(group);
    return { ...port, ...filledWith(group) };
  });
  for (const group of unplaced) place(group, ports, keys);
  for (const port of ports) {
    const hasTwin = ports.some((other) => other !== port && other.protocol === port.protocol);
    if (!hasTwin) port.role = undefined;
  }
  return ports.sort((a, b) => Number(b.isMain) - Number(a.isMain) || a.number - b.number);
}

function belongsTo({ protocol, role }: Port, group: InstanceGroup): boolean {
  return protocol === group.protocol && (role === undefined || group.names.includes(role));
}

function filledWith(group: InstanceGroup): Omit<FilledPort, "number" | "isMain"> {
  return { protocol: group.protocol, by: group.by, role: group.names[0], groups: [group] };
}

function place(group: InstanceGroup, ports: Draft[], keys: PortKeys): void {
  const common = mostCommonPort(group);
  const isMain = !ports.some((port) => port.isMain);
  const number = isMain ? keys.port ?? common : common;
  const shared = ports.find((port) => port.number === number) ??
    ports.find(({ groups: [first] }) => first && mostCommonPort(first) === common) ??
    ports.find((port) => port.groups.length === 0 && succeeds(group, port, keys));
  if (shared === undefined) {
    ports.push({ number, isMain, ...filledWith(group) });
  } else if (shared.groups.length === 0) {
    Object.assign(shared, filledWith(group));
  } else if (shared.groups.some((one) => mostCommonPort(one) === common) || !isSide(group)) {
    shared.groups = [...shared.groups, group];
  } else {
    ports.push({ number: freeNumber(ports, common), isMain, ...filledWith(group) });
  }
}

/** Whether a group may be the former instances of a port, with other tags or other clues. */
function succeeds(group: InstanceGroup, port: Port, keys: PortKeys): boolean {
  if (isNamedPort(group.names[0]!)) return false;
  if (port.role !== undefined && isSidePort(port.role) !== isSide(group)) return false;
  if (port.number === keys.port || port.protocol === group.protocol) return true;
  return port.by === undefined ? port.protocol === "HTTP" && !!group.by : group.protocol === "HTTP";
}

function freeNumber(ports: readonly Port[], from: number): number {
  let free = from;
  while (ports.some(({ number }) => number === free)) free = free % 65535 + 1;
  return free;
}

/**
 * Gives the main port to a group that may be the service itself, if a side port took `port`
 * by registering first, or if the tags that had the main port were those of a release that is gone.
 */
function withoutStaleRoles(
  ports: readonly Port[],
  groups: readonly InstanceGroup[],
  keys: PortKeys,
): readonly Port[] {
  const main = ports.find(({ isMain }) => isMain);
  if (main?.role === undefined) return ports;
  if (keys.pool) {
    const others = ports.filter(({ protocol, role = "" }) =>
      protocol !== main.protocol || isNamedPort(role)
    );
    return [{ ...main, role: undefined }, ...others.filter((one) => one !== main)];
  }
  const heirs = groups.filter((one) => one.protocol === main.protocol && !isSide(one));
  const heir = heirs[0];
  if (heir === undefined || heirs.some((one) => belongsTo(main, one))) return ports;
  if (isSidePort(main.role) && keys.port === undefined) return ports;
  const others = ports.filter((one) => one !== main && !belongsTo(one, heir));
  return [{ ...main, role: heir.names[0] }, ...others];
}

/** Applies the `port` and `protocol` keys to ports that may have been chosen without them. */
function withKeys(ports: readonly Port[], { port, protocol }: PortKeys): readonly Port[] {
  const main = ports.find(({ isMain }) => isMain) ?? ports[0];
  if (main === undefined || (port === undefined && protocol === undefined)) return ports;
  const others = ports.filter((one) => one !== main && one.number !== port)
    .filter((one) => protocol === undefined || (one.protocol === protocol && one.role));
  return [
    { ...main, number: port ?? main.number, protocol: protocol ?? main.protocol, isMain: true },
    ...others,
  ];
}

function isSide({ names }: InstanceGroup): boolean {
  return names.every(isSidePort);
}

function byClaimToMain(a: InstanceGroup, b: InstanceGroup): number {
  const rank = (one: InstanceGroup) => Number(isSide(one)) + Number(isNamedPort(one.names[0]!));
  return rank(a) - rank(b) || b.instances.length - a.instances.length ||
    compare(a.protocol, b.protocol) || mostCommonPort(a) - mostCommonPort(b);
}

/** Prefers the lowest of equally common ports. */
function mostCommonPort({ instances }: InstanceGroup): number {
  return [...Map.groupBy(instances, ({ port }) => port)]
    .reduce((a, b) => (b[1].length - a[1].length || a[0] - b[0]) > 0 ? b : a)[0];
}
