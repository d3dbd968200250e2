/**
 * Builds view inputs from services in config syntax, for the golden cases of every kind of client.
 */
import { load } from "js-yaml";
import { check } from "../../../lib/core/config/check.ts";
import { normaliseService } from "../../../lib/core/config/services/normalise.ts";
import { serviceSchema } from "../../../lib/core/config/services/schema.ts";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { Addresses, Service } from "../../../lib/base/model/service.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import {
  emptySnapshot,
  makeSnapshot,
  SERVICES_ANY_TYPE,
  type Snapshot,
} from "../../../lib/core/snapshot/snapshot.ts";
import { nameOfLookUp } from "../../../lib/core/view/shared/resolve_endpoints.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import type { Catalogue } from "../../../lib/core/view/served_service.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  type MessageCodec,
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** The input of a golden case. */
export interface World {
  /** Services in config file syntax. */
  readonly services: readonly unknown[];
  /** Objects from other sources, by `namespace/name`. */
  readonly virtualServices?: Readonly<Record<string, Partially<VirtualService>>>;
  readonly destinationRules?: Readonly<Record<string, Partially<DestinationRule>>>;
  /** Resolved addresses by DNS name. */
  readonly addresses?: Readonly<Record<string, readonly string[]>>;
}

/** Parses a world from YAML. */
export function readWorld(text: string): World {
  return load(text) as World;
}

export function catalogueOf(world: World): Catalogue {
  return new CatalogueBuilder().build(snapshotOf(world));
}

export function addressesOf({ addresses = {} }: World): Addresses {
  const byName = new Map(Object.entries(addresses));
  return { get: (lookUp) => byName.get(nameOfLookUp(lookUp)) };
}

/** Converts a world to a snapshot. Throws if a service is invalid. */
export function snapshotOf(world: World): Snapshot {
  const { services, virtualServices = {}, destinationRules = {} } = world;
  const own = services.map(readService);
  const found = own.flatMap((service) => {
    const { resources, findings } = convertService(service);
    const errors = findings.filter(({ severity }) => severity === "error");
    if (errors.length > 0) throw new Error(`${service.name}: ${JSON.stringify(errors)}`);
    return resources;
  });
  found.push(...objectsOf("VirtualService", virtualServices, virtualServiceCodec));
  found.push(...objectsOf("DestinationRule", destinationRules, destinationRuleCodec));
  const collections = new Map(emptySnapshot(SETTINGS).collections);
  for (const [kind, of] of Map.groupBy(found, ({ kind }) => kind)) {
    collections.set(kind, Collection.of(MCP_RESOURCE_TYPE_URL, of.map(({ resource }) => resource)));
  }
  const records = Collection.of(SERVICES_ANY_TYPE, own.map(recordOf));
  return makeSnapshot({ collections, services: records, settings: SETTINGS });
}

function objectsOf<T>(
  kind: "VirtualService" | "DestinationRule",
  objects: Readonly<Record<string, Partially<T>>>,
  codec: MessageCodec<T>,
) {
  return Object.entries(objects).map(([key, body]) => {
    const [namespace, name] = key.split("/") as [string, string];
    const metadata = { namespace, name, labels: {}, annotations: {} };
    return { kind, resource: encodeResource(metadata, codec.pack(body)) };
  });
}

function readService(raw: unknown): Service {
  const checked = check(serviceSchema, raw);
  if (!checked.ok) throw new Error(`invalid service: ${JSON.stringify(checked)}`);
  // The cases say which services have addresses, so none gets a virtual IP by default.
  return normaliseService({ addresses: [], ...checked.value }, SETTINGS.defaults).service;
}

function recordOf(service: Service): Resource {
  const bytes = new TextEncoder().encode(JSON.stringify({ file: "pinnace.yaml", service }));
  return { name: `${service.namespace}/${service.name}`, version: contentHash([bytes]), bytes };
}
