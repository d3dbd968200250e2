/** Builds the objects that an edge sends to be tunnelled. */
import type { Resource } from "../../../lib/base/model/resource.ts";
import { TUNNEL_ANNOTATION } from "../../../lib/base/model/tunnel.ts";
import { encodeResource, type Metadata } from "../../../lib/base/wire/encode_resource.ts";
import {
  type Partially,
  type ServiceEntry,
  serviceEntryCodec,
  type WorkloadEntry,
  workloadEntryCodec,
} from "../../../lib/base/wire/messages.ts";

export const MARK = { [TUNNEL_ANNOTATION]: "true" };
const METADATA: Metadata = { namespace: "shop", name: "web", labels: {}, annotations: MARK };

export function entry(
  spec: Partially<ServiceEntry> = {},
  metadata: Partial<Metadata> = {},
): Resource {
  return encodeResource(
    { ...METADATA, ...metadata },
    serviceEntryCodec.pack({
      hosts: ["web.example.org"],
      ports: [{ name: "http", number: 80, protocol: "HTTP" }],
      resolution: "STATIC",
      endpoints: [{ address: "192.168.1.10" }],
      ...spec,
    }),
  );
}

export function workload(
  spec: Partially<WorkloadEntry> = {},
  metadata: Partial<Metadata> = {},
): Resource {
  const body = workloadEntryCodec.pack({ address: "192.168.1.10", ...spec });
  return encodeResource({ ...METADATA, ...metadata }, body);
}
