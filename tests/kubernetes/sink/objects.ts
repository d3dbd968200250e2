/** Builds desired resources and live objects for the tests of the Kubernetes sink. */
import { convertManifest } from "../../../lib/core/convert/manifest/manifest.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { ObjectIndex } from "../../../lib/kubernetes/sink/live/object_index.ts";
import {
  type LiveObject,
  manifestOf,
  summarizeLive,
} from "../../../lib/kubernetes/sink/live/objects.ts";
import { plan, type PlanInput } from "../../../lib/kubernetes/sink/plan/plan.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { mcpResourceCodec } from "../../../lib/base/wire/messages.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** A ServiceEntry named `namespace/name`. Its default host is `name.example.org`. */
export function entry(fullName: string, spec: object = {}, labels: object = {}): Resource {
  const [namespace, name] = fullName.split("/");
  return convertManifest(
    {
      apiVersion: "networking.istio.io/v1",
      kind: "ServiceEntry",
      metadata: { name, namespace, labels },
      spec: {
        hosts: [`${name}.example.org`],
        ports: [{ name: "http", number: 80, protocol: "HTTP" }],
        resolution: "STATIC",
        endpoints: [{ address: "192.0.2.1" }],
        ...spec,
      },
    },
    { namespace: "default", domain: "svc.cluster.local" },
  ).resource!;
}

/** The resource with metadata that only a remote source can send. */
export function remote(resource: Resource, fullName: string, more: object = {}): Resource {
  const [namespace, name] = fullName.split("/") as [string, string];
  const metadata = { namespace, name, labels: {}, annotations: {}, ...more };
  return encodeResource(metadata, mcpResourceCodec.decode(resource.bytes).body!);
}

export function entries(count: number): Resource[] {
  return Array.from({ length: count }, (_, at) => entry(`shop/s${at}`));
}

export function desiredOf(resources: readonly Resource[]) {
  return new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources)]]);
}

/** The resource as the cluster has it after `owner` applied it. `metadata` overrides fields. */
export function stored(
  resource: Resource,
  owner = "edge",
  metadata: object = {},
  status?: object,
): LiveObject {
  const manifest = manifestOf(resource, owner);
  return summarizeLive("ServiceEntry", {
    ...manifest,
    status,
    metadata: {
      ...manifest.metadata,
      namespace: manifest.metadata.namespace!,
      uid: `uid-${resource.name}`,
      resourceVersion: "10",
      generation: 1,
      creationTimestamp: "2026-01-01T00:00:00Z",
      managedFields: [{ manager: "pinnace", operation: "Apply", fieldsV1: { "f:spec": {} } }],
      ...metadata,
    },
  });
}

/** The resource as someone applied it with kubectl. */
export function handMade(resource: Resource): LiveObject {
  return stored(resource, "", {
    labels: {},
    annotations: {},
    managedFields: [{ manager: "kubectl" }],
  });
}

export function indexOf(live: readonly LiveObject[]): ObjectIndex {
  const index = new ObjectIndex();
  for (const object of live) index.written(object);
  return index;
}

/** The plan of the owner `edge`. */
export function planOf(
  resources: readonly Resource[],
  live: readonly LiveObject[],
  options: Partial<PlanInput> = {},
) {
  return plan({
    owner: "edge",
    desired: desiredOf(resources),
    objects: indexOf(live),
    isWatched: () => true,
    storedAs: new WeakMap(),
    clusterDomain: "svc.cluster.local",
    ...options,
  });
}

export function names(items: readonly { readonly name: string }[]): string[] {
  return items.map(({ name }) => name);
}
