/** Views of gRPC clients for tests: from services as people write them to decoded messages. */
import type { Collection } from "../../../lib/snapshot/collection.ts";
import { grpcTranslator } from "../../../lib/view/grpc/translator.ts";
import type { ViewFinding } from "../../../lib/view/translator.ts";
import type { Catalogue, ServedService } from "../../../lib/view/served_service.ts";
import { createViewBuilder, type XdsView } from "../../../lib/view/view_builder.ts";
import {
  type Cluster,
  clusterCodec,
  type ClusterLoadAssignment,
  clusterLoadAssignmentCodec,
  type HttpConnectionManager,
  httpConnectionManagerCodec,
  listenerCodec,
  type MessageCodec,
  type RouteConfiguration,
  routeConfigurationCodec,
} from "../../../lib/wire/messages.ts";
import { CONTEXT } from "../services.ts";
import { addressesOf, catalogueOf, type World } from "../world.ts";

/** What a golden case is made of. */
export type GrpcWorld = World;

/** A view, decoded. */
export interface GrpcView {
  /** By name; the HttpConnectionManager of each. */
  readonly listeners: Readonly<Record<string, HttpConnectionManager>>;
  readonly routes: Readonly<Record<string, RouteConfiguration>>;
  readonly clusters: Readonly<Record<string, Cluster>>;
  readonly endpoints: Readonly<Record<string, ClusterLoadAssignment>>;
  readonly lookUps: readonly string[];
  readonly findings: readonly ViewFinding[];
}

export { readWorld } from "../world.ts";

/** The view of a world that gRPC clients get. */
export function viewOfWorld(world: GrpcWorld): GrpcView {
  return decodeView(xdsViewOfWorld(world));
}

/** The same as it is served. */
export function xdsViewOfWorld(world: GrpcWorld): XdsView {
  return createViewBuilder(grpcTranslator).build(catalogueOf(world), addressesOf(world));
}

/** The view of these services. */
export function viewOfServices(
  services: readonly ServedService[],
  addresses: Readonly<Record<string, readonly string[]>> = {},
): GrpcView {
  const sorted = services.map((served) => [served.key, served] as const).toSorted(byKey);
  const catalogue: Catalogue = { services: new Map(sorted), context: CONTEXT };
  return decodeView(
    createViewBuilder(grpcTranslator).build(catalogue, addressesOf({ services: [], addresses })),
  );
}

/** Decodes every resource of a view; each must have the name under which it is served. */
export function decodeView({ collections, lookUps, findings }: XdsView): GrpcView {
  const listeners = decodeAll(collections.get("Listener")!, listenerCodec, ({ name }) => name);
  return {
    listeners: Object.fromEntries(
      Object.entries(listeners).map(([name, { apiListener }]) => [
        name,
        httpConnectionManagerCodec.decode(apiListener!.apiListener!.value),
      ]),
    ),
    routes: decodeAll(
      collections.get("RouteConfiguration")!,
      routeConfigurationCodec,
      ({ name }) => name,
    ),
    clusters: decodeAll(collections.get("Cluster")!, clusterCodec, ({ name }) => name),
    endpoints: decodeAll(
      collections.get("ClusterLoadAssignment")!,
      clusterLoadAssignmentCodec,
      ({ clusterName }) => clusterName,
    ),
    lookUps: [...lookUps].sort(),
    findings,
  };
}

function decodeAll<T>(
  collection: Collection,
  codec: MessageCodec<T>,
  nameOf: (message: T) => string,
): Record<string, T> {
  return Object.fromEntries(Array.from(collection, ({ name, bytes }) => {
    const message = codec.decode(bytes);
    if (nameOf(message) !== name) throw new Error(`${name} holds ${nameOf(message)}`);
    return [name, message];
  }));
}

function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
