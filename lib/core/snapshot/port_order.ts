/**
 * The order of services that share a TCP port. TCP carries no host name, so a proxy gives the port
 * to the first of them.
 *
 * A service's place is a time in milliseconds since the epoch, because istiod orders services by
 * their creation times. It is computed from the places of the others, never from a clock. Equal
 * places are ordered by name for Envoy, and by host for istiod, so each has its own list.
 */
import type { Resource } from "../../base/model/resource.ts";
import { CREATE_TIME } from "../../base/wire/encode_resource.ts";
import { Collection } from "./collection.ts";

export const ORDERED_CLIENTS = ["envoy", "istiod"] as const;

export type OrderedClient = typeof ORDERED_CLIENTS[number];

/** The places that differ from the default, named like their ServiceEntries. */
export type PortOrder = Readonly<Record<OrderedClient, Collection>>;

export const DEFAULT_PLACE: number = Number(CREATE_TIME.seconds) * 1000;

const NO_PLACES = Collection.empty("pinnace/Place");
const NO_BYTES = new Uint8Array(0);

export const NO_PORT_ORDER: PortOrder = { envoy: NO_PLACES, istiod: NO_PLACES };

/** Returns the place of a ServiceEntry, or undefined if it has the default. */
export function placeOf(places: Collection | undefined, name: string): number | undefined {
  const record = places?.get(name);
  return record && Number(record.version);
}

export function placeRecord(name: string, place: number): Resource {
  return { name, version: String(place), bytes: NO_BYTES };
}

/** Builds an order from the places of each kind of client. Returns undefined if there are none. */
export function makePortOrder(
  placesOf: (client: OrderedClient) => Collection,
): PortOrder | undefined {
  const envoy = placesOf("envoy");
  const istiod = placesOf("istiod");
  return envoy.size + istiod.size === 0 ? undefined : { envoy, istiod };
}
