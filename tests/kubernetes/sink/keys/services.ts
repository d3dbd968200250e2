/** Builds a service's objects from its keys, and the rules that other people have in the cluster. */
import { assert } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import { Collection, type Collections } from "../../../../lib/core/snapshot/collection.ts";
import {
  type LiveObject,
  OWNER_KEY,
  summarizeLive,
} from "../../../../lib/kubernetes/sink/live/objects.ts";
import { loadKeys } from "../../../core/config/services/load_service.ts";

export const HOST = "api.pay.test";

export const VERSIONS = [
  { address: "192.0.2.1", labels: { version: "blue" }, locality: "eu" },
  { address: "192.0.2.2", labels: { version: "green" }, locality: "us" },
];

/** Returns the objects of the service `shop/pay`, with these keys changed. */
export function objectsOf(keys: object): Resource[] {
  const all = {
    name: "pay",
    namespace: "shop",
    hosts: [HOST],
    ports: ["80:8080/HTTP"],
    endpoints: VERSIONS,
    ...keys,
  };
  const lines = Object.entries(all).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
  const { loaded, text } = loadKeys(lines.join("\n"));
  assert(loaded !== undefined, text);
  return loaded.resources.map(({ resource }) => resource);
}

export function collectionsOf(resources: readonly Resource[]): Collections {
  const byKind = Map.groupBy(resources, (resource) => renderResource(resource).kind);
  return new Map(
    Array.from(byKind, ([kind, all]) => [kind, Collection.of(MCP_RESOURCE_TYPE_URL, all)]),
  );
}

/** A DestinationRule if the spec has `host`, and otherwise a VirtualService. */
export function liveRule(spec: object, fullName = "shop/git", owner?: string): LiveObject {
  const [namespace, name] = fullName.split("/") as [string, string];
  const labels = owner === undefined ? {} : { [OWNER_KEY]: owner };
  const metadata = { namespace, name, labels, uid: fullName, resourceVersion: "1" };
  const kind = "host" in spec ? "DestinationRule" : "VirtualService";
  return summarizeLive(kind, { metadata, spec: { ...spec } });
}
