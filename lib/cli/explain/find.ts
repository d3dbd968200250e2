/** Finds the service that a command-line argument refers to. */
import { nearest } from "../../base/nearest.ts";
import type { Service, ServiceRecord } from "../../model/service.ts";
import { readOrigin } from "../../plugin/registry/origin.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { serviceOfEntry } from "../../view/service_of_entry.ts";
import { decodeEntry } from "../../wire/decode_entry.ts";

export interface KnownService {
  /** `namespace/name`. */
  readonly key: string;
  readonly service: Service;
}

/** Maximum number of candidates listed for an ambiguous name. */
const MAX_LISTED = 10;

/**
 * Returns every service in a snapshot, sorted by key. Services with a record are returned as
 * written, and the others are derived from their ServiceEntry.
 */
export function knownServices({ collections, services }: Snapshot): readonly KnownService[] {
  const decoder = new TextDecoder();
  return Array.from(collections.get("ServiceEntry")!).flatMap((entry): KnownService[] => {
    const record = services.get(entry.name);
    if (record !== undefined) {
      // The loader has already validated the record.
      const { service } = JSON.parse(decoder.decode(record.bytes)) as ServiceRecord;
      return [{ key: entry.name, service }];
    }
    const decoded = decodeEntry(entry);
    const service = decoded && serviceOfEntry(entry.name, decoded);
    return service === undefined ? [] : [{ key: entry.name, service }];
  });
}

/**
 * Finds a service by `namespace/name`, by unique name, by host, alias or address, or by its name or
 * ID in a registry. Falls back to the longest matching wildcard host. Returns an error message if
 * there is no single match.
 */
export function findService(
  query: string,
  services: readonly KnownService[],
): KnownService | string {
  const lowerCased = query.toLowerCase();
  const matchers: ((one: KnownService) => boolean)[] = [
    ({ key }) => key === query,
    ({ service }) => service.name === query,
    ({ service }) => namesOf(service).some((name) => name.toLowerCase() === lowerCased),
    ({ service }) => registryNamesOf(service).includes(query),
  ];
  for (const matcher of matchers) {
    const found = services.filter(matcher);
    if (found.length === 1) return found[0]!;
    if (found.length > 1) return ambiguousMessage(query, found);
  }
  return wildcardFor(lowerCased, services) ?? notFoundMessage(query, services);
}

function namesOf({ name, namespace, hosts, aliases, addresses }: Service): string[] {
  return [...hosts, ...aliases, ...addresses, `${name}.${namespace}`, `${name}.${namespace}.svc`];
}

/** The entries of a service's further ports are not named after the host, and have none. */
function registryNamesOf({ name, hosts, annotations }: Service): string[] {
  const origin = name === hosts[0] ? readOrigin(annotations) : undefined;
  return origin === undefined || origin.of !== undefined
    ? []
    : [origin.id, origin.names.service ?? origin.id];
}

function wildcardFor(host: string, services: readonly KnownService[]): KnownService | undefined {
  let [best, longest] = [undefined as KnownService | undefined, 0];
  for (const one of services) {
    for (const wildcard of one.service.hosts) {
      if (!wildcard.startsWith("*.") || wildcard.length <= longest) continue;
      if (host.endsWith(wildcard.slice(1).toLowerCase())) [best, longest] = [one, wildcard.length];
    }
  }
  return best;
}

function ambiguousMessage(query: string, found: readonly KnownService[]): string {
  const keys = found.slice(0, MAX_LISTED).map(({ key }) => key).join(", ");
  const more = found.length - MAX_LISTED;
  return `${query} is ambiguous; specify ${keys}${more > 0 ? ` or ${more} more` : ""}`;
}

function notFoundMessage(query: string, services: readonly KnownService[]): string {
  const names = services.flatMap(({ key, service }) => [key, service.name, ...service.hosts]);
  const near = nearest(query, names);
  const hint = near === undefined
    ? "use namespace/name, a name or a host"
    : `did you mean ${near}?`;
  return `service ${query} not found; ${hint}`;
}
