/** Converts a ServiceEntry, such as one from a remote source, to a service. */
import {
  type Endpoint,
  type Location,
  type Resolution,
  RESOLUTIONS,
  type Service,
  type ServicePort,
} from "../model/service.ts";
import type { DecodedEntry } from "../wire/decode_entry.ts";
import type { ServiceEntryPort, WorkloadEntry } from "../wire/messages.ts";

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
  return {
    name: name.slice(slash + 1),
    namespace: name.slice(0, slash),
    hosts,
    addresses,
    ports: entry.ports.map(toPort),
    location: location as Location,
    resolution: entry.resolution as Resolution,
    endpoints: entry.endpoints.map(toEndpoint),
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

function toPort({ name, number, protocol, targetPort }: ServiceEntryPort): ServicePort {
  return {
    name,
    number,
    protocol: protocol.toUpperCase(),
    ...(targetPort === 0 || targetPort === number ? {} : { targetPort }),
  };
}
