/**
 * A blocked ServiceEntry stays served in an old version, whose ports may differ from the newest.
 * This file compares the endpoints of both versions, to tell which served endpoints the source
 * still lists.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { ServiceEntry, WorkloadEntry as Endpoint } from "../../../base/wire/messages.ts";
import { editEntry, onPorts, targetOf } from "../../snapshot/endpoints.ts";
import { isOfRegistry } from "../../snapshot/instances.ts";

export class ListedEndpoints {
  /** The newest endpoints, on the served ports. */
  readonly endpoints: readonly Endpoint[];
  readonly #ports: ServiceEntry["ports"];
  readonly #places: ReadonlySet<string>;

  constructor(served: ServiceEntry, newest: ServiceEntry, isInstance: boolean) {
    this.#ports = served.ports;
    this.endpoints = newest.endpoints
      .flatMap((one) => onPorts(one, newest.ports, served.ports, isInstance) ?? []);
    this.#places = new Set(this.endpoints.map(this.placeOf));
  }

  has(endpoint: Endpoint): boolean {
    return this.#places.has(this.placeOf(endpoint));
  }

  readonly placeOf = ({ address, ports }: Endpoint): string => {
    const targets = this.#ports.map((port) => ports[port.name] ?? targetOf(port));
    return `${address} ${targets}`;
  };
}

/**
 * Combines the entries that replace a served entry into one newest version. If there are several,
 * the result lists all their endpoints with resolution NONE. The served entry then keeps those of
 * its endpoints that are listed, and gains none.
 */
export function joinSuccessors(successors: readonly Resource[]): Resource | undefined {
  const [first] = successors;
  if (successors.length < 2) return first;
  const decoded = decodeEntry(first!);
  if (decoded === undefined) return undefined;
  const endpoints = successors.flatMap((one) => {
    const entry = decodeEntry(one)?.entry;
    return entry ? new ListedEndpoints(decoded.entry, entry, isOfRegistry(one)).endpoints : [];
  });
  return editEntry(first!, decoded, { resolution: "NONE", endpoints });
}

/** The last result for each newest version. Every later report of its source asks for it again. */
const known = new WeakMap<Resource, { readonly version: string; readonly isStale: boolean }>();

/** Whether `served` has endpoints that `newest` lacks. It may have some if either is unreadable. */
export function hasStaleEndpoints(served: Resource, newest: Resource): boolean {
  const last = known.get(newest);
  if (last?.version === served.version) return last.isStale;
  const to = decodeEntry(served)?.entry;
  const from = decodeEntry(newest)?.entry;
  if (to === undefined || from === undefined) return true;
  const listed = new ListedEndpoints(to, from, isOfRegistry(newest));
  const isStale = !to.endpoints.every((one) => listed.has(one));
  known.set(newest, { version: served.version, isStale });
  return isStale;
}
