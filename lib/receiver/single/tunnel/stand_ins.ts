/**
 * A single receiver keeps a tunnelled endpoint under a stand-in address, which identifies its site
 * and host. Sets and snapshots then have neither private addresses nor tunnel ports, so holds,
 * merges and pins need not know of tunnels, and an old snapshot cannot name a reused port.
 */
import { formatHostPort } from "../../../base/host_port.ts";
import { runToCompletion } from "../../../base/run_to_completion.ts";
import type { Resource } from "../../../model/resource.ts";
import { RESOLVED_AT_SITE_ANNOTATION } from "../../../model/tunnel.ts";
import type { Collection } from "../../../snapshot/collection.ts";
import { decodeObject } from "../../../snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { contentHash } from "../../../wire/hash.ts";
import type { ServiceEntry, WorkloadEntry } from "../../../wire/messages.ts";
import { hasStandIn, isStandIn, STAND_IN_PREFIX, TUNNEL_KINDS } from "../../../tunnel/marks.ts";
import type { PortLease } from "../../../tunnel/port_table.ts";
import { atAddress, isResolvedAtSite, withEndpoints } from "../../../tunnel/rewrite.ts";
import { type Use, usesOf } from "../../../tunnel/roles.ts";
import { type Endpoints, splitTarget, targetsByPort } from "../../../tunnel/targets.ts";

export type Backend = Pick<PortLease, "site" | "target">;

/** A backend's stand-in address and its real port. */
export type BackendId = string;

/** An object with at least one stand-in. */
export interface TunnelledObject extends Endpoints {
  readonly kind: string;
  readonly resource: Resource;
  /** The backends of each endpoint that is a stand-in. */
  readonly backends: readonly (readonly BackendId[])[];
  /** Their targets are the IDs of the backends. */
  readonly uses: readonly Use[];
}

export function idOf({ site, target }: Backend): BackendId {
  const { host, port } = splitTarget(target);
  return formatHostPort(standInFor(site, host), port);
}

export function withStandIns(
  kind: string,
  resource: Resource,
  { endpoints }: Endpoints,
  site: string,
): Resource {
  const moved = endpoints.map((one) => atAddress(one, standInFor(site, one.address)));
  const marks = isResolvedAtSite(kind, resource) ? { [RESOLVED_AT_SITE_ANNOTATION]: "true" } : {};
  // The name of a refused object may not survive encoding.
  return { ...withEndpoints(kind, resource, moved, marks)!, name: resource.name };
}

export function standInFor(site: string, host: string): string {
  return STAND_IN_PREFIX + contentHash([site, host.toLowerCase()]).match(/.{4}/g)!.join(":");
}

type ObjectsByName = ReadonlyMap<string, TunnelledObject>;

/** Shared by all indexes, because a snapshot has the same resources as the sets of its sources. */
const objectsByResource = new WeakMap<Resource, TunnelledObject>();

/** Finds the tunnelled objects in similar sets. It reads only what differs from the previous one. */
export class StandInIndex {
  readonly #known = new WeakMap<Collection, ObjectsByName>();
  readonly #last = new Map<string, Collection>();

  /** An object that has not changed keeps its identity. */
  objectsIn(collections: ReadonlyMap<string, Collection>): TunnelledObject[] {
    return runToCompletion(this.read(collections));
  }

  /** Does the same as {@link objectsIn}, in steps. */
  *read(collections: ReadonlyMap<string, Collection>): Generator<void, TunnelledObject[]> {
    const found: ObjectsByName[] = [];
    for (const kind of TUNNEL_KINDS) {
      const collection = collections.get(kind);
      if (collection === undefined) continue;
      found.push(this.#known.get(collection) ?? (yield* this.#index(kind, collection)));
    }
    return found.flatMap((objects) => [...objects.values()]);
  }

  *#index(kind: string, collection: Collection): Generator<void, ObjectsByName> {
    const last = this.#last.get(kind);
    const objects = new Map(last && this.#known.get(last));
    const { changed, removed } = last
      ? collection.diff(last)
      : { changed: collection, removed: [] };
    for (const name of removed) objects.delete(name);
    for (const resource of changed) {
      const object = objectsByResource.get(resource) ?? read(kind, resource);
      if (object === undefined) objects.delete(resource.name);
      else {
        objectsByResource.set(resource, object);
        objects.set(resource.name, object);
      }
      yield;
    }
    this.#last.set(kind, collection);
    this.#known.set(collection, objects);
    return objects;
  }
}

function read(kind: string, resource: Resource): TunnelledObject | undefined {
  if (!hasStandIn(kind, resource)) return undefined;
  const decoded = decodeObject(kind, resource);
  const { spec } = decoded;
  const { endpoints, ports }: Endpoints = kind === SERVICE_ENTRY
    ? spec as ServiceEntry
    : { endpoints: [spec as WorkloadEntry], ports: undefined };
  const standIns = endpoints.filter(({ address }) => isStandIn(address));
  const backends = standIns.map((one) => [...targetsByPort(one, ports).values()]);
  const uses = usesOf(resource.name, decoded, { endpoints: standIns, ports });
  return { kind, resource, endpoints, ports, backends, uses };
}
