/**
 * Finds the services and entries of the local files whose virtual IPs collide, and marks the services
 * whose listed addresses a receiver must compare.
 */
import {
  type AddressUser,
  COLLISION_RULE,
  explainCollision,
  findRival,
  isAllocatedTo,
  LISTED_ADDRESSES_ANNOTATION,
  type Listener,
  listenerKey,
  listenersOf,
} from "../../base/model/address_collision.ts";
import { allocatedAddressesOf, isPlainTcp } from "../../base/model/auto_address.ts";
import type { EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import { REGISTRY_ANNOTATION } from "../../base/model/registry_annotation.ts";
import type { Service, ServiceOutline } from "../../base/model/service.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { toFinding } from "./rules/rule.ts";
import { declaredPorts } from "./service_entry.ts";

/** See {@link LISTED_ADDRESSES_ANNOTATION}. With resolution NONE, an overlap does no harm. */
export function withListedAddressesMark(service: Service): Service {
  const { addresses, annotations, resolution } = service;
  if (addresses.length === 0 || resolution === "NONE") return service;
  if (REGISTRY_ANNOTATION in annotations || !declaredPorts(service).some(isPlainTcp)) {
    return service;
  }
  // The first test finds the usual virtual IP with a single hash.
  const hasVirtualIp = allocatedAddressesOf(service).length > 0 ||
    addresses.some((one) => isAllocatedTo(one, service));
  if (hasVirtualIp) return service;
  return { ...service, annotations: { ...annotations, [LISTED_ADDRESSES_ANNOTATION]: "true" } };
}

/** Returns an error for each entry that has the virtual IP of an earlier one. */
export function checkCollisions(entries: readonly EntryOutline[]): ServiceFinding[] {
  const byListener = new Multimap<EntryOutline>();
  const findings = new Map<number, ServiceFinding>();
  for (const [service, entry] of entries.entries()) {
    if (entry.addresses.length === 0) continue;
    const tcpPorts = entry.ports.filter(isPlainTcp).map(({ number }) => number);
    const singles = entry.addresses.filter((address) => !address.includes("/"));
    for (const listener of listenersOf(singles, tcpPorts)) {
      const key = listenerKey(listener);
      const other = findRival(listener, withoutListed(entry), byListener.get(key), withoutListed);
      byListener.add(key, entry);
      if (other !== undefined) findings.set(service, collision(service, entry, listener, other));
    }
  }
  return [...findings.values()];
}

/** `cross_service.ts` compares the listed addresses, in less than quadratic time. */
function withoutListed(entry: EntryOutline): AddressUser {
  return { ...entry, isService: false };
}

/** `service` is the index of `entry`. */
export function collision(
  service: number,
  entry: ServiceOutline,
  listener: Listener,
  other: ServiceOutline,
): ServiceFinding {
  const { reason, remedy } = explainCollision(listener, entry, `${other.namespace}/${other.name}`);
  const finding = toFinding(COLLISION_RULE, `${entry.namespace}/${entry.name}`, [], {
    path: ["ports", entry.ports.findIndex(({ number }) => number === listener.port)],
    message: reason,
    hint: remedy,
  });
  return { service, finding };
}
