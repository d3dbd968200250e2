/**
 * VirtualServices and DestinationRules, read for clients at one place.
 *
 * @module
 */
import { fullHost } from "../../model/full_host.ts";
import type { Resource } from "../../model/resource.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  mcpResourceCodec,
  type MessageCodec,
  type TrafficPolicy,
  type VirtualService,
  virtualServiceCodec,
} from "../../wire/messages.ts";
import { WireError } from "../../wire/wire_error.ts";
import { type ClientPlace, hasLabels } from "../client_place.ts";
import { namespaceOf, type Ruling } from "./host_rule_index.ts";
import type { ViewContext } from "../served_service.ts";
import { routesOf, type VirtualRoutes } from "./virtual_routes.ts";

/** What a DestinationRule says. */
export interface Destination {
  readonly subsets: DestinationRule["subsets"];
  readonly trafficPolicy?: TrafficPolicy;
  /** Whether it is for some workloads alone. */
  readonly selective: boolean;
  /** What these clients do not get of it. */
  readonly unserved: readonly string[];
}

/** The VirtualService in a resource; undefined: it is none, or for gateways alone. */
export function routesRuling(
  { name, bytes }: Resource,
  context: ViewContext,
  client: ClientPlace | undefined,
): Ruling<VirtualRoutes> | undefined {
  const found = read(virtualServiceCodec, bytes);
  if (found === undefined || !isForMesh(found.object)) return undefined;
  const { object, createTime } = found;
  const whole = (host: string) => hostOf(host, name, context);
  return {
    name,
    hosts: object.hosts.map(whole),
    exportTo: object.exportTo,
    ...createTime,
    content: routesOf(object, whole, client),
  };
}

/** The DestinationRule in a resource; undefined: it is none, or for other clients alone. */
export function destinationRuling(
  { name, bytes }: Resource,
  context: ViewContext,
  client: ClientPlace | undefined,
): Ruling<Destination> | undefined {
  const found = read(destinationRuleCodec, bytes);
  if (found === undefined) return undefined;
  const { object, createTime } = found;
  const content = destinationOf(object, namespaceOf(name), client);
  return content && {
    name,
    hosts: [hostOf(object.host, name, context)],
    exportTo: content.selective && client !== undefined ? ["."] : object.exportTo,
    ...createTime,
    content,
  };
}

/**
 * One for some workloads alone is for clients of its namespace that have their labels; undefined: others.
 * To who says nothing of where it is it says nothing, which is told.
 */
function destinationOf(
  { subsets, trafficPolicy, workloadSelector }: DestinationRule,
  namespace: string,
  client: ClientPlace | undefined,
): Destination | undefined {
  const labels = workloadSelector?.matchLabels ?? {};
  const selective = Object.keys(labels).length > 0;
  if (selective && client === undefined) {
    const what = "what is for workloads with the labels of workloadSelector";
    return { subsets: [], selective, unserved: [what] };
  }
  const isFor = client !== undefined && client.namespace === namespace && hasLabels(client, labels);
  if (selective && !isFor) return undefined;
  return {
    subsets,
    selective,
    ...(trafficPolicy === undefined ? {} : { trafficPolicy }),
    unserved: [],
  };
}

/** A VirtualService that names only gateways is for those. */
function isForMesh({ gateways }: VirtualService): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

/** The host of an object of this name (`namespace/name`), whole. */
function hostOf(host: string, objectName: string, { domain }: ViewContext): string {
  return fullHost(host, namespaceOf(objectName), domain);
}

/** Undefined where the bytes are no such object. */
function read<T>(codec: MessageCodec<T>, bytes: Uint8Array) {
  try {
    const { metadata, body } = mcpResourceCodec.decode(bytes);
    if (body === undefined) return undefined;
    const createTime = metadata?.createTime;
    return {
      object: codec.decode(body.value),
      createTime: createTime === undefined ? {} : { createTime },
    };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return undefined;
  }
}
