/** Snapshot fixtures. */
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { Settings } from "../../../lib/base/model/settings.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import {
  emptySnapshot,
  makeSnapshot,
  SERVICES_ANY_TYPE,
  type Snapshot,
} from "../../../lib/core/snapshot/snapshot.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";

/** Settings with every required key. */
export const SETTINGS: Settings = {
  defaults: { namespace: "default", domain: "svc.cluster.local", exportTo: ["*"] },
  include: ["services/"],
  instance: "edge-1",
  listen: [{ address: "127.0.0.1:15010", allow: [], insecure: false }],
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
  limits: { file: 32 << 20, message: 16 << 20 },
  admin: "127.0.0.1:15014",
  log: { level: "info", format: "text" },
  unknownCollection: "empty",
};

/** Creates a resource that contains `text` and is versioned by its content hash. */
export function resource(name: string, text: string): Resource {
  const bytes = new TextEncoder().encode(text);
  return { name, version: contentHash([bytes]), bytes };
}

/** Creates a snapshot with a ServiceEntry and a matching service for each name and content. */
export function snapshotOf(
  entries: Readonly<Record<string, string>>,
  settings: Settings = SETTINGS,
): Snapshot {
  const resources = Object.entries(entries).map(([name, text]) => resource(name, text));
  const empty = emptySnapshot(settings);
  const collections = new Map(empty.collections);
  collections.set("ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources));
  const services = Collection.of(SERVICES_ANY_TYPE, resources);
  return makeSnapshot({ collections, services, settings });
}

/** Creates a snapshot of `count` ServiceEntries `default/svc-0`…, of about `bytes` bytes each. */
export function largeSnapshot(count: number, bytes = 300): Snapshot {
  return snapshotOf(
    Object.fromEntries(
      Array.from({ length: count }, (_, i) => [`default/svc-${i}`, `${i}:`.padEnd(bytes, "x")]),
    ),
  );
}

/** Lists every resource of a snapshot as `kind name version text`, for comparisons. */
export function contentOf(snapshot: Snapshot): string[] {
  const text = new TextDecoder();
  return [...snapshot.collections, ["Service", snapshot.services] as const].flatMap((
    [kind, collection],
  ) => Array.from(collection, (r) => `${kind} ${r.name} ${r.version} ${text.decode(r.bytes)}`));
}

/**
 * Creates a snapshot of these entries, plus one that makes it large enough to be saved as patches.
 */
export function patchable(entries: Record<string, string>): Snapshot {
  return snapshotOf({ "z/z": "x".repeat(135_000), ...entries });
}
