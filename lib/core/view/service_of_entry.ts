/** Converts a ServiceEntry, such as one from a remote source, to a service. */
import {
  type Endpoint,
  type Location,
  type Resolution,
  RESOLUTIONS,
  type Service,
  type ServicePort,
} from "../../base/model/service.ts";
import type { DecodedEntry } from "../../base/wire/decode_entry.ts";
import type { ServiceEntryPort, WorkloadEntry } from "../../base/wire/messages.ts";

/**
 * Converts the ServiceEntry called `name` (`namespace/name`). Returns undefined if its resolution
 * is unknown.
 */
export function serviceOfEntry(
  name: string,
  { labels, annotations, entry }: DecodedEntry,
): Service | undefined {
  if (!RESOLUTIONS.some((known) => known === entry.resolution)) return undefined;
  const slash = name.indexOf("/");
  const { hosts, addresses, location, exportTo, subjectAltNames, workloadSelector } = entry;
  const ports = entry.ports.map(toPort);
  return {
    name: name.slice(slash + 1),
    namespace: name.slice(0, slash),
    hosts,
    addresses,
    ports,
    location: location as Location,
    resolution: entry.resolution as Resolution,
    endpoints: entry.endpoints.map((one) => onAllPorts(toEndpoint(one), ports)),
    ...(workloadSelector === undefined ? {} : { workloadSelector: workloadSelector.labels }),
    exportTo,
    subjectAltNames,
    labels,
    annotations,
    aliases: [],
  };
}

/** Converts a ServiceEntry endpoint or a WorkloadEntry. */
export function toEndpoint(entry: WorkloadEntry): Endpoint {
  const { address, ports, labels, network, locality, weight, serviceAccount } = entry;
  return {
    address,
    ports,
    labels,
    network,
    locality,
    ...(weight === 0 ? {} : { weight }), // Istio treats 0 as unset
    serviceAccount,
  };
}

/**
 * Adds the ports that an endpoint's `ports` leaves out. In Istio's objects the map only overrides
 * port numbers, whereas under `services` it also lists the ports that the endpoint serves.
 */
export function onAllPorts(endpoint: Endpoint, ports: readonly ServicePort[]): Endpoint {
  const own = endpoint.ports;
  if (Object.keys(own).length === 0) return endpoint;
  const omitted = ports.filter(({ name }) => !Object.hasOwn(own, name));
  const added = omitted.map(({ name, number, targetPort = number }) => [name, targetPort]);
  return added.length === 0
    ? endpoint
    : { ...endpoint, ports: { ...own, ...Object.fromEntries(added) } };
}

function toPort({ name, number, protocol, targetPort }: ServiceEntryPort): ServicePort {
  return {
    name,
    number,
    protocol: protocol.toUpperCase(),
    ...(targetPort === 0 || targetPort === number ? {} : { targetPort }),
  };
}
