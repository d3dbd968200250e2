/** Reads the service behind a ServiceEntry, from the local service record or a remote entry. */
import type { Resource } from "../../base/model/resource.ts";
import type { Service, ServiceRecord } from "../../base/model/service.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { readEndpointAddresses } from "../../base/wire/entry_head.ts";
import { withoutZeroWeighted } from "./zero_weighted.ts";
import { onAllPorts, serviceOfEntry, toEndpoint } from "./service_of_entry.ts";
import { honoursDrain } from "../../base/model/in_service.ts";

const decoder = new TextDecoder();

/**
 * Returns the service, or undefined if the entry is not a supported ServiceEntry. `record` is the
 * local service record, and is undefined for a remote service. `manifest` is the entry as the user
 * wrote it, which keeps details that the encoded entry loses.
 */
export function readService(
  entry: Resource,
  record: Resource | undefined,
  manifest: Resource | undefined,
): Service | undefined {
  if (record === undefined) {
    const decoded = decodeEntry(entry);
    const service = decoded && serviceOfEntry(entry.name, decoded);
    return service && withoutZeroWeighted(inLowerCase(service), manifest);
  }
  // Records come from the store or the loader, which have already validated them.
  const service = inLowerCase(
    (JSON.parse(decoder.decode(record.bytes)) as ServiceRecord).service,
  );
  const own = new Set<string>();
  for (const { address } of service.endpoints) own.add(address);
  // Few entries have merged endpoints, so avoid decoding the rest.
  if (readEndpointAddresses(entry.bytes)?.every((address) => own.has(address))) return service;
  const decoded = decodeEntry(entry);
  if (decoded === undefined) return undefined;
  const merged = decoded.entry.endpoints.filter(({ address }) => !own.has(address))
    .map((one) => onAllPorts(toEndpoint(one), service.ports));
  if (merged.length === 0) return service;
  const inEntry = decoded.entry.endpoints.filter(({ address }) => own.has(address));
  return { ...service, endpoints: [...withWeightsOf(inEntry, service.endpoints), ...merged] };
}

/** Merging may scale the weights in an entry. Those of its record must keep their proportion. */
function withWeightsOf(
  inEntry: readonly { readonly address: string; readonly weight: number }[],
  endpoints: Service["endpoints"],
): Service["endpoints"] {
  const byAddress = Map.groupBy(inEntry, ({ address }) => address);
  const isDraining = honoursDrain({ endpoints });
  return endpoints.map((one) => {
    const weight = isDraining && one.drain ? 0 : byAddress.get(one.address)?.shift()?.weight;
    return weight ? { ...one, weight } : one;
  });
}

/**
 * Lowercases the hosts, because rules match on lowercase hosts. The original spelling becomes an
 * alias, because gRPC clients request exactly the name they dial. If each host is resolved
 * separately, only the first host gets an alias, since aliases route to the first host.
 */
function inLowerCase(service: Service): Service {
  const { hosts, aliases, endpoints, workloadSelector } = service;
  const lowered = hosts.map((host) => host.toLowerCase());
  if (lowered.every((host, i) => host === hosts[i])) return service;
  const sharesEndpoints = endpoints.length > 0 || workloadSelector !== undefined;
  const manifest = hosts.filter((host, i) => host !== lowered[i] && (i === 0 || sharesEndpoints));
  return {
    ...service,
    hosts: [...new Set(lowered)],
    aliases: [...new Set([...aliases, ...manifest])],
  };
}
