/** Finds the service that a command-line argument refers to. */
import { nearest } from "../../base/util/nearest.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Service, ServiceRecord } from "../../base/model/service.ts";
import { readOrigin } from "../../sources/registries/common/origin.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { serviceOfEntry } from "../../core/view/service_of_entry.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";

type Names = Pick<
  Service,
  "name" | "namespace" | "hosts" | "aliases" | "addresses" | "annotations"
>;

export interface NamedService {
  /** `namespace/name`. */
  readonly key: string;
  readonly service: Names;
}

export interface KnownService extends NamedService {
  readonly service: Service;
}

const decoder = new TextDecoder();

/** Maximum number of candidates listed for an ambiguous name. */
const MAX_LISTED = 10;

/**
 * Returns every service in a snapshot, sorted by key. Services with a record are returned as
 * written, and the others are derived from their ServiceEntry.
 */
export function knownServices(snapshot: Snapshot): readonly KnownService[] {
  return Array.from(snapshot.collections.get("ServiceEntry")!)
    .flatMap((entry) => knownService(entry, snapshot) ?? []);
}

export function knownService(entry: Resource, { services }: Snapshot): KnownService | undefined {
  const record = services.get(entry.name);
  if (record !== undefined) {
    // The loader has already validated the record.
    const { service } = JSON.parse(decoder.decode(record.bytes)) as ServiceRecord;
    return { key: entry.name, service };
  }
  const decoded = decodeEntry(entry);
  const service = decoded && serviceOfEntry(entry.name, decoded);
  return service && { key: entry.name, service };
}

/** Returns the only one of {@link matchingServices}, or an error message. */
export function findService(
  query: string,
  services: readonly KnownService[],
): KnownService | string {
  const found = matchingServices(query, services);
  if (found.length === 0) return notFoundMessage(query, services);
  return found.length === 1 ? found[0]! : ambiguousMessage(query, found);
}

/**
 * Finds services by `namespace/name`, by name, by host, alias or address, or by their name or ID in
 * a registry. Falls back to the longest matching wildcard host.
 */
export function matchingServices<T extends NamedService>(
  query: string,
  services: readonly T[],
): T[] {
  // A fully qualified name may end with a dot.
  const lowerCased = query.toLowerCase().replace(/\.$/, "");
  const matchers: ((one: T) => boolean)[] = [
    ({ key }) => key === query,
    ({ service }) => service.name === query,
    ({ service }) => namesOf(service).some((name) => name.toLowerCase() === lowerCased),
    ({ service }) => registryNamesOf(service).includes(query),
  ];
  for (const matcher of matchers) {
    const found = services.filter(matcher);
    if (found.length > 0) return found;
  }
  const wildcard = wildcardFor(lowerCased, services);
  return wildcard === undefined ? [] : [wildcard];
}

function namesOf({ name, namespace, hosts, aliases, addresses }: Names): string[] {
  return [...hosts, ...aliases, ...addresses, `${name}.${namespace}`, `${name}.${namespace}.svc`];
}

/** The entries of a service's further ports are not named after the host, and have none. */
function registryNamesOf({ name, hosts, annotations }: Names): string[] {
  const origin = name === hosts[0] ? readOrigin(annotations) : undefined;
  return origin === undefined || origin.of !== undefined
    ? []
    : [origin.id, origin.names.service ?? origin.id];
}

function wildcardFor<T extends NamedService>(host: string, services: readonly T[]): T | undefined {
  let best: T | undefined;
  let longest = 0;
  for (const one of services) {
    for (const wildcard of one.service.hosts) {
      if (!wildcard.startsWith("*.") || wildcard.length <= longest) continue;
      if (!host.endsWith(wildcard.slice(1).toLowerCase())) continue;
      best = one;
      longest = wildcard.length;
    }
  }
  return best;
}

function ambiguousMessage(query: string, found: readonly NamedService[]): string {
  const keys = found.slice(0, MAX_LISTED).map(({ key }) => key).join(", ");
  const more = found.length - MAX_LISTED;
  return `${query} is ambiguous; specify ${keys}${more > 0 ? ` or ${more} more` : ""}`;
}

function notFoundMessage(query: string, services: readonly NamedService[]): string {
  return `service ${query} not found; ${suggestService(query, services)}`;
}

/** Returns the hint for a query that matches no service. */
export function suggestService(query: string, services: readonly NamedService[]): string {
  const names = services.flatMap(({ key, service }) => [key, service.name, ...service.hosts]);
  const near = nearest(query, names);
  return near === undefined ? "use namespace/name, a name or a host" : `did you mean ${near}?`;
}
