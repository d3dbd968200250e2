/** Finds the services and entries of the local files whose virtual IPs collide. */
import {
  type AddressUser,
  COLLISION_RULE,
  explainCollision,
  findRival,
  type Listener,
  listenerKey,
  listenersOf,
} from "../../base/model/address_collision.ts";
import { isPlainTcp } from "../../base/model/auto_address.ts";
import type { EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import type { ServiceOutline } from "../../base/model/service.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { toFinding } from "./rules/rule.ts";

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
