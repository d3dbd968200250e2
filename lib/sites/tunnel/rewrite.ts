/** Replaces the endpoints of tunnelled objects. Weights, labels and localities stay as they are. */
import {
  OUT_OF_SERVICE_ANNOTATION,
  SHARED_ADDRESS_ANNOTATION,
} from "../../base/model/registry_annotation.ts";
import type { Resource } from "../../base/model/resource.ts";
import {
  RESOLVED_AT_SITE_ANNOTATION,
  TUNNEL_ANNOTATION,
  type TunnelTarget,
} from "../../base/model/tunnel.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { encodeResource, type Metadata } from "../../base/wire/encode_resource.ts";
import {
  type Any,
  mcpResourceCodec,
  serviceEntryCodec,
  type WorkloadEntry,
  workloadEntryCodec,
} from "../../base/wire/messages.ts";
import {
  type DeclaredEndpoints,
  endpointsOf,
  targetsByPort,
  type Unsupported,
  unsupported,
} from "./targets.ts";

/** The receiver's end of the targets of one site. */
export interface Entrance {
  readonly address: string;
  readonly portOf: (target: TunnelTarget) => number | undefined;
}

/** Istio would send the traffic for another network to that network's gateway. */
const NETWORK_LABEL = "topology.istio.io/network";

/**
 * Returns a marked object as the mesh gets it, without the mark. An endpoint that lacks a port is
 * left out. Returns undefined for such a WorkloadEntry, and for an unsupported object.
 */
export function rewrite(
  kind: string,
  resource: Resource,
  entrance: Entrance,
): Resource | undefined {
  const found = endpointsOf(kind, resource);
  if ("unsupported" in found) return undefined;
  const endpoints = found.endpoints.flatMap((one) => atEntrance(one, found.ports, entrance) ?? []);
  return withEndpoints(kind, resource, endpoints, servedMarks(found.endpoints, endpoints));
}

/** Whether a marked entry lists endpoints by name, so that a site without a tunnel has it as DNS. */
export function isResolvedAtSite(kind: string, resource: Resource): boolean {
  const entry = kind === SERVICE_ENTRY ? decodeEntry(resource)?.entry : undefined;
  return entry?.resolution === "DNS" && entry.endpoints.length > 0;
}

/**
 * Returns the endpoint with the tunnel's address and ports. Returns undefined if a port is not
 * mapped, because it would lead to a port of the receiver itself.
 */
export function atEntrance(
  endpoint: WorkloadEntry,
  ports: DeclaredEndpoints["ports"],
  { address, portOf }: Entrance,
): WorkloadEntry | undefined {
  const mapped: [string, number][] = [];
  for (const [name, target] of targetsByPort(endpoint, ports)) {
    const port = portOf(target);
    if (port === undefined) return undefined;
    mapped.push([name, port]);
  }
  return { ...atAddress(endpoint, address), ports: Object.fromEntries(mapped) };
}

/** Moves an endpoint to an address in the receiver's network. */
export function atAddress(endpoint: WorkloadEntry, address: string): WorkloadEntry {
  return { ...endpoint, address, network: "", labels: without(endpoint.labels, NETWORK_LABEL) };
}

/**
 * Returns the annotations of an entry whose endpoints have been mapped. A single endpoint counts as
 * sharing its address, so that health checks do not change the entry's form in a cluster.
 */
export function servedMarks(
  before: readonly WorkloadEntry[],
  after: readonly WorkloadEntry[],
): Metadata["annotations"] {
  if (before.length === 0) return {};
  return {
    [SHARED_ADDRESS_ANNOTATION]: "true",
    ...(after.length === 0 && { [OUT_OF_SERVICE_ANNOTATION]: "true" }),
  };
}

/**
 * Gives an object endpoints with IP addresses, and removes its mark. Only a ServiceEntry gets
 * `marks`. Returns undefined for a WorkloadEntry without an endpoint. `keepsResolution` is set for an
 * entry that may have the host names of other sites.
 */
export function withEndpoints(
  kind: string,
  resource: Resource,
  endpoints: readonly WorkloadEntry[],
  marks: Metadata["annotations"] = {},
  keepsResolution = false,
): Resource | undefined {
  if (kind !== SERVICE_ENTRY) {
    const { labels, annotations } = decodeObject(kind, resource);
    return endpoints[0] && edited(resource, workloadEntryCodec.pack(endpoints[0]), {
      labels: without(labels, NETWORK_LABEL),
      annotations: without(annotations, TUNNEL_ANNOTATION),
    });
  }
  const { entry, annotations } = decodeEntry(resource)!;
  // A selector may also match WorkloadEntries with host names that are not tunnelled.
  const resolution = entry.workloadSelector || keepsResolution ? entry.resolution : "STATIC";
  const kept = without(without(annotations, TUNNEL_ANNOTATION), RESOLVED_AT_SITE_ANNOTATION);
  return edited(resource, serviceEntryCodec.pack({ ...entry, resolution, endpoints }), {
    annotations: { ...kept, ...marks },
  });
}

/**
 * Lists in a WorkloadEntry the ports of the ServiceEntries that select it. An edge does so before
 * it sends one, because a receiver maps each object on its own.
 */
export function withSelectedPorts(
  workload: Resource,
  selecting: readonly Resource[],
): Resource | Unsupported {
  const spec = decodeObject("WorkloadEntry", workload).spec as WorkloadEntry;
  const added = new Map<string, number>();
  for (const port of selecting.flatMap((one) => decodeEntry(one)?.entry.ports ?? [])) {
    if (Object.hasOwn(spec.ports, port.name)) continue;
    const number = port.targetPort || port.number;
    if ((added.get(port.name) ?? number) !== number) {
      const subject = `a WorkloadEntry whose services have different ports named ${port.name}`;
      return unsupported(subject, "rename one of the ports");
    }
    added.set(port.name, number);
  }
  if (added.size === 0) return workload;
  const ports = { ...spec.ports, ...Object.fromEntries(added) };
  return edited(workload, workloadEntryCodec.pack({ ...spec, ports }), {});
}

function edited(resource: Resource, body: Any, changes: Partial<Metadata>): Resource {
  const { labels, annotations, createTime } = mcpResourceCodec.decode(resource.bytes).metadata!;
  const [namespace, name] = resource.name.split("/") as [string, string];
  return encodeResource({ namespace, name, labels, annotations, ...changes }, body, createTime);
}

function without(map: Metadata["labels"], key: string): Metadata["labels"] {
  const { [key]: _, ...rest } = map;
  return rest;
}
