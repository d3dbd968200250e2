/** Converts one service of a registry to ServiceEntries. */
import { matchesAny } from "../../base/pattern.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../model/registry_annotation.ts";
import type { SourceSettings } from "../../model/settings.ts";
import type { SourceDefaults } from "../source.ts";
import type { SourceService } from "../source_service.ts";
import type { RegistryService } from "./feed.ts";
import {
  checkInstances,
  isHostName,
  type PortKeys,
  servingInstances,
  toEndpoints,
} from "./instances.ts";
import type { RegistryKeys } from "./keys.ts";
import { writeOrigin } from "./origin.ts";
import { assignPorts, type Port } from "./ports.ts";

/** The settings that shape the entries of a source, with defaults applied. */
export interface EntryOptions
  extends SourceDefaults, PortKeys, Pick<RegistryKeys, "host" | "location"> {
  /** See `RegistrySelection.filter`. */
  readonly filter: string | undefined;
}

export function entryOptions(
  keys: RegistryKeys,
  defaults: SourceDefaults,
  filter?: string,
): EntryOptions {
  const { host, location, port, protocol, namespace = defaults.namespace } = keys;
  return { host, location, port, protocol, namespace, exportTo: defaults.exportTo, filter };
}

/** Returns the reason that a source may not write to its own target namespace, if there is one. */
export function namespaceProblem(
  { namespaces }: Pick<SourceSettings, "namespaces">,
  { namespace }: Pick<EntryOptions, "namespace">,
): { readonly message: string; readonly hint: string } | undefined {
  if (namespaces.length === 0 || matchesAny(namespaces, namespace)) return undefined;
  return {
    message: `\`namespaces\` does not allow the target namespace ${namespace}`,
    hint: "set `namespace` to one that it allows, or remove `namespaces`",
  };
}

export interface Conversion {
  /** Empty if the service has never had a usable instance, so that its port is unknown. */
  readonly entries: readonly SourceService[];
  /** Describes each instance that is left out, or served with another protocol than its own. */
  readonly problems: readonly string[];
  /** The number of instances above `maxEndpoints`. */
  readonly excess: number;
}

/**
 * Returns one entry per port, because Istio sends the traffic of every port of a ServiceEntry to
 * all its endpoints, including those that do not list that port.
 */
export function toEntries(
  service: RegistryService,
  host: string,
  previous: readonly Port[],
  options: EntryOptions,
  maxEndpoints: number,
): Conversion {
  const { namespace, location, exportTo, filter, port } = options;
  const { valid, invalid: problems } = checkInstances(service.instances, options);
  let [room, excess] = [maxEndpoints, 0];
  const ports = assignPorts(previous, valid, options).map((one) => {
    for (const { address, protocol } of one.instances) {
      if (protocol === one.protocol) continue;
      problems.push(`${address} declares ${protocol}, but port ${one.number} is ${one.protocol}`);
    }
    const all = servingInstances(one.instances);
    const instances = all.slice(0, room);
    room -= instances.length;
    excess += all.length - instances.length;
    return { ...one, instances };
  });
  // Istio combines the entries of a host only if they have the same resolution.
  const usesDns = ports.some(({ instances }) => instances.some((one) => isHostName(one.address)));
  const annotations = writeOrigin({ ...service, filter, port });
  const entries = ports
    // With resolution DNS, an entry without endpoints would resolve its own host.
    .filter(({ instances }) => !usesDns || instances.length > 0)
    .map((one): SourceService => {
      const { number, protocol } = one;
      const name = protocol.toLowerCase();
      return {
        name: entryName(host, one),
        namespace,
        hosts: [host],
        ports: [{ name, number, protocol }],
        resolution: usesDns ? "DNS" : "STATIC",
        location,
        exportTo,
        annotations: one.instances.length === 0 && valid.length > 0
          ? { ...annotations, [OUT_OF_SERVICE_ANNOTATION]: "true" }
          : annotations,
        endpoints: toEndpoints(one.instances, name),
      };
    });
  return { entries, problems, excess };
}

/** No host ends in a number, so the names of different services differ. */
export function entryName(host: string, { isMain, number }: Port): string {
  return isMain ? host : `${host}.${number}`;
}

/** Returns the port of an entry from {@link toEntries}. */
export function portOf(
  { name, hosts, ports }: Pick<SourceService, "name" | "hosts" | "ports">,
): Port {
  const { number, protocol } = ports[0]!;
  return { number, protocol, isMain: name === hosts[0] };
}
