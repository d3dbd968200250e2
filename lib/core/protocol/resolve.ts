/**
 * Maps type URLs and MCP collection names to served types. A state machine calls its resolver once
 * per subscription to learn where the resources are in a snapshot and which protocol rules apply.
 */
import {
  isIstioTypeUrl,
  type Kind,
  kindByCollection,
  kindByTypeUrl,
  KINDS,
  MCP_RESOURCE_TYPE_URL,
  MESH_CONFIG_TYPE_URL,
} from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { UnknownCollection } from "../../base/model/settings.ts";
import type { XdsTypeName } from "../../base/model/xds_type.ts";
import { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { quote } from "./quote.ts";

/** A type that peers can subscribe to, with its protocol rules. */
export interface ServedType {
  /**
   * Returns all resources of this type in a snapshot. Must return the same object for the same
   * snapshot, so that streams share it. Returns undefined if the snapshot has no data for the type:
   * the subscription then keeps its previous content, or sends nothing if it has none.
   */
  collection(snapshot: Snapshot): Collection | undefined;
  /** The empty collection of this type. All streams use one object to share cached diffs. */
  readonly empty: Collection;
  /** Whether wildcard subscriptions (`*` or no names) are allowed. False for EDS and RDS. */
  readonly wildcard: boolean;
  /**
   * Whether omitting a resource from a state-of-the-world response means that it does not exist
   * (LDS, CDS and Istio kinds). If so, a newly subscribed name gets a response even if it does not
   * exist.
   */
  readonly complete: boolean;
  /**
   * Whether the client keeps resources that a state-of-the-world response omits, so that sending
   * only the changes is enough.
   */
  readonly sparse?: boolean;
  /** Whether the resources that a client has from an earlier stream are another server's, and stay. */
  readonly isForeign?: boolean;
  /** Send order among queued subscriptions: lowest first, then the longest waiting. */
  readonly priority: number;
  /**
   * The type URL whose resources are resent when resources of the same name change in this type.
   * EDS must follow CDS, or a changed cluster stays warming.
   */
  readonly renews?: string;
  /** The xDS type, if this is one. Other types take no part in transitions. */
  readonly xds?: XdsTypeName;
  /** Whether the stream serves only this type and therefore has no transitions. Default: false. */
  readonly alone?: boolean;
  /**
   * Returns a substitute for a subscribed name that does not exist. Must be deterministic. If
   * absent, such names are omitted.
   */
  fallback?(name: string): Resource;
  /**
   * Returns the empty resource that ends a state-of-the-world client's wait for a name that does
   * not exist. Unlike a fallback it is sent once, and never in place of a deleted resource.
   */
  standIn?(name: string): Resource;
  /**
   * For a client that subscribes again: returns an equivalent resource whose bytes differ from those
   * for the previous `subscriptionNumber`. If absent, the resource is sent unchanged.
   */
  makeDistinct?(resource: Resource, subscriptionNumber: number): Resource;
  /** The subscriptions that the client is assumed to have made on earlier streams. Default: 0. */
  readonly earlierSubscriptions?: number;
}

/** The result of resolving a type URL or collection. */
export type Resolution =
  | { readonly kind: "served"; readonly type: ServedType }
  /** The stream must end, with this message for the peer's operator. */
  | { readonly kind: "unsupported"; readonly message: string };

/** Looks up the served type for a type URL or collection. */
export interface Resolver {
  resolve(type: string): Resolution;
}

/**
 * Returns a resolver for MCP over xDS. It serves every supported version of the Istio kinds. Other
 * Istio types and MeshConfig resolve to an empty set, because istiod waits for a response to each.
 * All remaining types are unsupported, because an empty response would make Envoy drop its
 * resources.
 */
export function typeUrlResolver(): Resolver {
  const served = servedKinds();
  const empty = emptyType();
  return {
    resolve(typeUrl) {
      const kind = kindByTypeUrl(typeUrl);
      if (kind !== undefined) return { kind: "served", type: served.get(kind)! };
      if (isIstioTypeUrl(typeUrl)) return { kind: "served", type: empty };
      return { kind: "unsupported", message: unsupportedTypeUrl(typeUrl) };
    },
  };
}

export interface CollectionResolverOptions {
  /** How to respond to a request for a collection that is not served. */
  readonly unknownCollection: UnknownCollection;
}

/** Returns a resolver for MCP collection names. */
export function collectionResolver({ unknownCollection }: CollectionResolverOptions): Resolver {
  const served = servedKinds();
  const empty = emptyType();
  return {
    resolve(collection) {
      const kind = kindByCollection(collection);
      if (kind !== undefined) return { kind: "served", type: served.get(kind)! };
      if (unknownCollection === "empty" && collection !== "") {
        return { kind: "served", type: empty };
      }
      return { kind: "unsupported", message: unsupportedCollection(collection) };
    },
  };
}

function servedKinds(): ReadonlyMap<Kind, ServedType> {
  return new Map(KINDS.map((kind): [Kind, ServedType] => {
    const empty = Collection.empty(MCP_RESOURCE_TYPE_URL);
    return [kind, {
      collection: (snapshot) => snapshot.collections.get(kind.kind) ?? empty,
      empty,
      wildcard: true,
      complete: true,
      // A route that is still queued must not overtake the entries and subsets of a newer snapshot.
      priority: kind.kind === "VirtualService" ? 1 : 0,
    }];
  }));
}

function emptyType(): ServedType {
  const empty = Collection.empty(MCP_RESOURCE_TYPE_URL);
  return { collection: () => empty, empty, wildcard: true, complete: true, priority: 0 };
}

function unsupportedTypeUrl(typeUrl: string): string {
  if (typeUrl === "") return `type_url is required; ${servedTypeUrls()}`;
  return `type URL ${quote(typeUrl)} is not served here; ${servedTypeUrls()}`;
}

function servedTypeUrls(): string {
  const urls = KINDS.flatMap((k) => k.versions.map((v) => `${k.group}/${v}/${k.kind}`));
  return `supported types: ${urls.join(", ")}; ` +
    `other *.istio.io types and ${MESH_CONFIG_TYPE_URL} return an empty set`;
}

function unsupportedCollection(collection: string): string {
  const served = `supported collections: ${KINDS.map((k) => k.collection).join(", ")}`;
  if (collection === "") return `collection is required; ${served}`;
  return `collection ${quote(collection)} is not served here; ${served}`;
}
