/** ServiceEntry fixtures for merge tests. */
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import {
  mcpResourceCodec,
  type Partially,
  type ServiceEntry,
  serviceEntryCodec,
} from "../../../lib/base/wire/messages.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** Creates the ServiceEntry `namespace/name`, by default with one host and one port. */
export function entry(
  name: string,
  spec: Partially<ServiceEntry> = {},
  labels: Readonly<Record<string, string>> = {},
): Resource {
  const [namespace, bare] = name.split("/") as [string, string];
  const body = serviceEntryCodec.pack({
    hosts: [`${bare}.example.com`],
    ports: [{ number: 80, protocol: "HTTP", name: "http" }],
    resolution: "STATIC",
    ...spec,
  });
  return encodeResource({ namespace, name: bare, labels, annotations: {} }, body);
}

/** Wraps ServiceEntries as a source's collections. */
export function entries(...resources: readonly Resource[]): Map<string, Collection> {
  return new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, resources)]]);
}

/** Decodes the ServiceEntry in a resource. */
export function decoded(resource: Resource | undefined): ServiceEntry {
  return serviceEntryCodec.decode(mcpResourceCodec.decode(resource!.bytes).body!.value);
}
