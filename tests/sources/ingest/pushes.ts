/** Pushes as other sources encode them, for validation tests. */
import { convertService } from "../../../lib/core/convert/convert.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { ReceivedResource } from "../../../lib/sources/ingest/received.ts";
import {
  deltaDiscoveryResponseCodec,
  discoveryResponseCodec,
  type McpResource,
  mcpResourceCodec,
  type Partially,
  type Resources,
  resourcesCodec,
  type ServiceEntry,
  serviceEntryCodec,
} from "../../../lib/base/wire/messages.ts";
import { service } from "../../core/convert/service.ts";

/** The MCP collection name of ServiceEntries. */
export const COLLECTION = "istio/networking/v1alpha3/serviceentries";

/** The xDS type URL of ServiceEntries. */
export const TYPE_URL = "networking.istio.io/v1/ServiceEntry";

/** A valid ServiceEntry that causes no findings. */
export const ENTRY: Partially<ServiceEntry> = {
  hosts: ["orders.example.com"],
  addresses: ["240.0.0.1"],
  ports: [{ number: 443, name: "tls", protocol: "TLS" }],
  resolution: "STATIC",
  endpoints: [{ address: "10.0.0.1" }],
};

/** Creates an MCP resource as a source would send it. */
export function mcpResource(
  name: string,
  entry: Partially<ServiceEntry> = ENTRY,
  metadata: Partially<McpResource["metadata"]> = {},
): Partially<McpResource> {
  return {
    metadata: { name, version: `v-${name}`, ...metadata },
    body: serviceEntryCodec.pack(entry),
  };
}

/** Encodes an MCP push. */
export function mcpPush(
  resources: readonly Partially<McpResource>[],
  rest: Partially<Resources> = {},
): Uint8Array {
  return resourcesCodec.encode({
    systemVersionInfo: "7",
    collection: COLLECTION,
    nonce: "n1",
    resources,
    ...rest,
  });
}

/** Encodes a state-of-the-world MCP-over-xDS push. */
export function sotwPush(
  resources: readonly Partially<McpResource>[],
  typeUrl: string = TYPE_URL,
): Uint8Array {
  return discoveryResponseCodec.encode({
    versionInfo: "7",
    typeUrl,
    nonce: "n1",
    resources: resources.map((r) => ({
      typeUrl: MCP_RESOURCE_TYPE_URL,
      value: mcpResourceCodec.encode(r),
    })),
  });
}

/** Encodes a delta MCP-over-xDS push. */
export function deltaPush(
  resources: readonly Partially<McpResource>[],
  removedResources: readonly string[] = [],
): Uint8Array {
  return deltaDiscoveryResponseCodec.encode({
    systemVersionInfo: "7",
    typeUrl: TYPE_URL,
    nonce: "n1",
    removedResources,
    resources: resources.map((r) => ({
      name: r.metadata?.name ?? "",
      version: `d-${r.metadata?.name}`,
      resource: { typeUrl: MCP_RESOURCE_TYPE_URL, value: mcpResourceCodec.encode(r) },
    })),
  });
}

/** Converts `count` services, `shop/svc-0`…. A different `mark` gives different content. */
export function converted(count: number, mark = "a"): Resource[] {
  return Array.from({ length: count }, (_, i) => {
    const { resource } = convertService(service({
      namespace: "shop",
      name: `svc-${i}`,
      hosts: [`svc-${i}.shop.example.com`],
      labels: { mark },
    }));
    return resource!;
  });
}

/** Returns validated resources whose upstream versions equal their local versions. */
export function received(count: number, mark = "a"): ReceivedResource[] {
  return converted(count, mark).map((resource) => ({
    resource,
    upstreamVersion: resource.version,
  }));
}
