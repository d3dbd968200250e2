/** Reads from a ServiceEntry what decides whether its addresses collide with another's. */
import {
  type AddressUser,
  type Listener,
  listenersOf,
  SERVICE_MARKS,
} from "../../base/model/address_collision.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { hasAnnotation } from "../../base/wire/entry_head.ts";
import { readExportTo, readTcpEntry } from "../../base/wire/tcp_entry.ts";

export function listenersOfEntry({ bytes }: Resource): Listener[] {
  const { addresses = [], ports = [] } = readTcpEntry(bytes) ?? {};
  return listenersOf(addresses, ports);
}

/** The entry must have a listener. */
export function addressUserOf(entry: Resource): AddressUser {
  const { hosts, addresses } = readTcpEntry(entry.bytes)!;
  return {
    namespace: namespaceOf(entry.name),
    hosts,
    addresses,
    exportTo: readExportTo(entry.bytes),
    isService: SERVICE_MARKS.some((key) => hasAnnotation(entry.bytes, key)) || undefined,
  };
}
