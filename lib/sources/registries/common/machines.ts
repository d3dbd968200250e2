/**
 * Builds the endpoints of a service that has several ports. A registry lists each port of a machine
 * as an instance, but Istio sends every port of a ServiceEntry to all its endpoints. The instances
 * on one address are therefore combined into one endpoint.
 */
import { compare, type Instance, placeOf, servingInstances } from "./instances.ts";

/** The instances of each port, the main port first. */
type ByPort = readonly (readonly Instance[])[];

/** Whether each machine has every port equally often and in the same versions, healthy or not. */
export function haveAllPorts(ports: ByPort): boolean {
  if (ports.length === 1) return true;
  const hasVersions = ports.flat().every((one) => versionOf(one) !== "");
  const outlines = ports.map((instances) =>
    distinct(instances).map((one) => `${one.address} ${hasVersions ? versionOf(one) : ""}`)
      .sort().join()
  );
  return outlines.every((outline) => outline === outlines[0]);
}

/** Whether a port has several instances on one address, healthy or not. */
export function shareAddress(ports: ByPort): boolean {
  return ports.some((instances) => {
    const machines = new Set(instances.map(({ address }) => address)).size;
    return machines < instances.length && machines < distinct(instances).length;
  });
}

/**
 * Returns one instance of each port per endpoint, for ports that pass {@link haveAllPorts}. A
 * machine is left out if any of its ports fails, unless that would leave none for a working port.
 */
export function servingRows(ports: ByPort): Instance[][] {
  const serving = ports.map(servingInstances);
  if (ports.length === 1) return serving[0]!.map((one) => [one]);
  if (serving.every(({ length }) => length === 0)) return [];
  let chosen = ports.map((instances) =>
    servingInstances(instances.map((one) => ({ ...one, healthy: true, weight: one.weight || 1 })))
  );
  for (const [at, instances] of serving.entries()) {
    const narrowed = chosen.with(at, instances);
    if (pair(narrowed).length > 0) chosen = narrowed;
  }
  return pair(chosen);
}

function pair(ports: ByPort): Instance[][] {
  const byMachine = ports.map((instances) =>
    Map.groupBy(instances.toSorted(byAddressAndVersion), ({ address }) => address)
  );
  return [...byMachine[0]!].flatMap(([address, own]) =>
    own.map((_, at) => byMachine.flatMap((machines) => machines.get(address)?.[at] ?? []))
  ).filter(({ length }) => length === ports.length);
}

function byAddressAndVersion(a: Instance, b: Instance): number {
  return compare(a.address, b.address) || compare(versionOf(a), versionOf(b));
}

function versionOf({ metadata }: Instance): string {
  return metadata.version ?? "";
}

function distinct(instances: readonly Instance[]): Instance[] {
  return [...new Map(instances.map((one) => [placeOf(one), one])).values()];
}
