/** The interface to the results of an earlier run, and the keys that say when they still hold. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import type { Addresses } from "../../base/model/service.ts";
import type { ClientKind, Settings } from "../../base/model/settings.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot, SnapshotParts } from "../snapshot/snapshot.ts";
import { contentHash } from "../../base/wire/hash.ts";
import type { ClassesCache } from "./client_restrictions.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import type { XdsView } from "./view_builder.ts";

/** Client kinds that need a translated view. Istio clients get the snapshot unchanged. */
export type ViewKind = Exclude<ClientKind, "istio">;

/** All that a view is built from, except the addresses of DNS names. */
export interface ViewInputs {
  readonly kind: ViewKind;
  readonly endpointsOnly: boolean;
  /** As the builder gets it: that of a wave, with live endpoints, and filtered by a selection. */
  readonly snapshot: Snapshot;
  readonly scope: SidecarScope | undefined;
}

export interface CachedView {
  readonly xds: XdsView;
  /** The {@link addressesKey} of the addresses that it was built with. */
  readonly addresses: string;
}

export interface ViewCache extends ClassesCache {
  /** Starts to read a view, if there is one. The promise gives undefined if it is unusable. */
  findView(inputs: ViewInputs): Promise<CachedView | undefined> | undefined;
  /** Called when a view that was found is first served. */
  served(kind: ViewKind): void;
  /** Called when a view has changed. */
  changed(): void;
}

/** Returns a key that is equal only for inputs that give the same view. */
export function viewKey({ kind, endpointsOnly, snapshot, scope }: ViewInputs): string {
  // The type makes a new input an error until it is listed here.
  const parts: Record<keyof ViewInputs, unknown> = {
    kind,
    endpointsOnly,
    snapshot: snapshotKey(snapshot),
    scope: scope?.key,
  };
  return contentHash([JSON.stringify(parts)]);
}

/** A snapshot's ID would not do, because it omits live endpoints, origins and the port order. */
const snapshotKey = cachedByIdentity((snapshot: Snapshot): string => {
  const { collections, services, manifests, settings, origins, portOrder } = snapshot;
  const parts: Record<keyof SnapshotParts, unknown> = {
    collections: byName(collections, contentOf),
    services: services.version,
    manifests: manifests?.size ? manifests.version : undefined,
    settings: settingsKey(settings),
    origins: byName(origins ?? [], ({ version }) => version),
    portOrder: byName(Object.entries(portOrder ?? {}), ({ version }) => version),
  };
  return contentHash([canonicalJson(parts)]);
});

/** Omits empty collections, because a stored snapshot may lack them. */
function byName(
  collections: Iterable<readonly [string, Collection]>,
  keyOf: (collection: Collection, name: string) => string,
): Record<string, string> {
  const filled = [...collections].filter(([, { size }]) => size > 0);
  return Object.fromEntries(filled.map(([name, one]) => [name, keyOf(one, name)]));
}

/**
 * The version of a remote object may omit its creation time, which decides between rules. No view
 * reads that of an entry, and entries are too many to hash at a start.
 */
function contentOf(collection: Collection, kind: string): string {
  const isEntry = kind === "ServiceEntry" || kind === "WorkloadEntry";
  return isEntry ? collection.version : bytesKey(collection);
}

const bytesKey = cachedByIdentity((collection: Collection) =>
  contentHash(Array.from(collection, ({ bytes }) => bytes))
);

const settingsKey = cachedByIdentity((settings: Settings) =>
  contentHash([canonicalJson(settings)])
);

const lastKeys = new WeakMap<ReadonlySet<string>, { version: number | undefined; key: string }>();

/** Returns a hash of the present addresses of these names. */
export function addressesKey(names: ReadonlySet<string>, addresses: Addresses): string {
  const { version } = addresses;
  const last = lastKeys.get(names);
  if (version !== undefined && last?.version === version) return last.key;
  const resolved = [...names].sort().map((name) => [name, addresses.get(name)]);
  const key = contentHash([JSON.stringify(resolved)]);
  lastKeys.set(names, { version, key });
  return key;
}
