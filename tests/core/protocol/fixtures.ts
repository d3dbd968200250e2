/** Snapshots and resolvers for state machine tests. */
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { ClientKind, Settings } from "../../../lib/base/model/settings.ts";
import { XDS_TYPES } from "../../../lib/base/model/xds_type.ts";
import type { Resolver } from "../../../lib/core/protocol/resolve.ts";
import { type DubboWorkarounds, xdsResolvers } from "../../../lib/core/protocol/xds/resolver.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { emptySnapshot, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";

/** Resource versions by name. */
export type Contents = Readonly<Record<string, string>>;

const SETTINGS: Settings = {
  defaults: { namespace: "default", domain: "svc.cluster.local", exportTo: ["*"] },
  include: [],
  instance: "test",
  listen: [],
  peers: [],
  sinks: [],
  pull: [],
  push: { quiet: 100, max: 1000, guard: 0.5 },
  envoy: {
    bind: "127.0.0.1",
    portOffset: 0,
    trustedCa: "/etc/ssl/certs/ca-certificates.crt",
  },
  watch: { poll: 5000 },
  limits: { file: 1, message: 1 },
  log: { level: "info", format: "text" },
  unknownCollection: "empty",
};

const encoder = new TextEncoder();

/** Returns a resource whose content is `name@version`. */
export function resourceOf(name: string, version: string): Resource {
  return { name, version, bytes: encoder.encode(`${name}@${version}`) };
}

export function collectionOf(contents: Contents): Collection {
  return Collection.of(
    MCP_RESOURCE_TYPE_URL,
    Object.entries(contents).map(([name, version]) => resourceOf(name, version)),
  );
}

/**
 * Returns a snapshot with the given contents by kind, sharing unchanged data with `before`. If an
 * xDS type such as `CDS` is named, the result is a client view and has all xDS types.
 */
export function snapshotOf(
  contents: Readonly<Record<string, Contents>>,
  before: Snapshot = emptySnapshot(SETTINGS),
): Snapshot {
  const collections = new Map(before.collections);
  const isView = XDS_TYPES.some(({ shortName }) => Object.hasOwn(contents, shortName));
  for (const { name, typeUrl } of isView ? XDS_TYPES : []) {
    if (!collections.has(name)) collections.set(name, Collection.empty(typeUrl));
  }
  for (const [kind, wanted] of Object.entries(contents)) {
    const key = XDS_TYPES.find(({ shortName }) => shortName === kind)?.name ?? kind;
    const old = collections.get(key) ?? Collection.empty(MCP_RESOURCE_TYPE_URL);
    const gone = [...old].map((r) => r.name).filter((name) => !Object.hasOwn(wanted, name));
    collections.set(key, old.patch(collectionOf(wanted), gone));
  }
  return { ...before, collections };
}

/** xDS type URLs by short name: `CDS`, `EDS`, `LDS`, `RDS`. */
export const ENVOY_TYPES: ReadonlyMap<string, string> = new Map(
  XDS_TYPES.map(({ shortName, typeUrl }) => [shortName, typeUrl]),
);

/**
 * Dubbo workarounds whose results are recognizable by version: `empty`, or `1#2` for the second
 * variant of version 1.
 */
export const DUBBO_ANSWERS: DubboWorkarounds = {
  empty: (_type, name) => resourceOf(name, "empty"),
  makeDistinct: ({ name, version }, opening) => resourceOf(name, `${version}#${opening}`),
};

/** Returns the type URL resolver for a kind of client. */
export function xdsResolverOf(kind: ClientKind): Resolver {
  return xdsResolvers(DUBBO_ANSWERS)(() => kind);
}

/** Kind names in the order of `KINDS`. */
export const KIND_NAMES: readonly string[] = KINDS.map(({ kind }) => kind);
