/** Parses VirtualServices and DestinationRules for clients with a given namespace and labels. */
import { completeShortHosts } from "../../convert/short_hosts.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import {
  type DestinationRule,
  destinationRuleCodec,
  mcpResourceCodec,
  type MessageCodec,
  type TrafficPolicy,
  type VirtualService,
  virtualServiceCodec,
} from "../../../base/wire/messages.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import { type ClientWorkload, hasLabels } from "../client_workload.ts";
import { expandDelegates } from "./delegates.ts";
import type { HostRule } from "./host_rule_index.ts";
import type { ViewContext } from "../served_service.ts";
import { routesOf, type VirtualRoutes } from "./virtual_routes.ts";
import type { FieldOmission } from "./omission.ts";

/** The content of a DestinationRule. */
export interface DestinationRuleContent {
  readonly subsets: DestinationRule["subsets"];
  readonly trafficPolicy?: TrafficPolicy;
  /** Whether the rule has a workload selector. */
  readonly selective: boolean;
  /** The parts that these clients do not get. */
  readonly unserved: readonly FieldOmission[];
}

/**
 * Parses a VirtualService. Returns undefined if it is invalid, applies only to gateways, or has no
 * host that the clients import. `find` looks up its delegates.
 */
export function parseVirtualService(
  { name, bytes }: Resource,
  context: ViewContext,
  client: ClientWorkload | undefined,
  find: (name: string) => Resource | undefined,
  imports: (namespace: string, host: string) => boolean,
): HostRule<VirtualRoutes> | undefined {
  const found = readVirtualService(bytes);
  if (found === undefined || !isForMesh(found.object)) return undefined;
  const { object, createTime } = found;
  const qualify = (host: string) => hostOf(host, name, context);
  const hosts = object.hosts.map(qualify);
  if (!hosts.some((host) => imports(namespaceOf(name), host))) return undefined;
  const http = expandDelegates(object.http, namespaceOf(name), (delegate) => {
    const resource = find(delegate);
    return resource && delegateOf(resource, context);
  });
  return {
    name,
    uses: http.uses,
    hosts,
    exportTo: object.exportTo,
    ...createTime,
    content: routesOf(object, qualify, client, http),
  };
}

/** Short hosts in a delegate belong to its own namespace, not to that of the route that uses it. */
function delegateOf(
  { name, bytes }: Resource,
  { domain }: ViewContext,
): VirtualService | undefined {
  const object = readVirtualService(bytes)?.object;
  return object &&
    completeShortHosts("VirtualService", object, { namespace: namespaceOf(name), domain });
}

/** Parses a DestinationRule. Returns undefined if it is invalid or only for other clients. */
export function parseDestinationRule(
  { name, bytes }: Resource,
  context: ViewContext,
  client: ClientWorkload | undefined,
): HostRule<DestinationRuleContent> | undefined {
  const found = readDestinationRule(bytes);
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
 * A rule with a workload selector applies to clients in its namespace that have the labels, and
 * gives undefined for others. If the client reports no namespace or labels, the rule has no effect
 * and is reported as unserved.
 */
function destinationOf(
  { subsets, trafficPolicy, workloadSelector }: DestinationRule,
  namespace: string,
  client: ClientWorkload | undefined,
): DestinationRuleContent | undefined {
  const labels = workloadSelector?.matchLabels ?? {};
  const selective = Object.keys(labels).length > 0;
  if (selective && client === undefined) {
    const text = "a rule restricted by workloadSelector";
    return { subsets: [], selective, unserved: [{ text, path: ["workloadSelector"] }] };
  }
  const selectsClient = client !== undefined && client.namespace === namespace &&
    hasLabels(client, labels);
  if (selective && !selectsClient) return undefined;
  return {
    subsets,
    selective,
    ...(trafficPolicy === undefined ? {} : { trafficPolicy }),
    unserved: [],
  };
}

/** Whether the VirtualService applies to the mesh rather than only to gateways. */
function isForMesh({ gateways }: VirtualService): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

/** Qualifies a host with the namespace of the object called `objectName` (`namespace/name`). */
function hostOf(host: string, objectName: string, { domain }: ViewContext): string {
  return fullHost(host, namespaceOf(objectName), domain);
}

interface Decoded<T> {
  readonly object: T;
  readonly createTime: Pick<HostRule<unknown>, "createTime">;
}

/** Returns a function that decodes each object once, for the catalogues of all scopes. */
function sharedReader<T>(codec: MessageCodec<T>): (bytes: Uint8Array) => Decoded<T> | undefined {
  const known = new WeakMap<Uint8Array, Decoded<T> | undefined>();
  return (bytes) => {
    if (!known.has(bytes)) known.set(bytes, read(codec, bytes));
    return known.get(bytes);
  };
}

const readVirtualService = sharedReader(virtualServiceCodec);
const readDestinationRule = sharedReader(destinationRuleCodec);

/** Returns undefined if the bytes cannot be decoded. */
function read<T>(codec: MessageCodec<T>, bytes: Uint8Array): Decoded<T> | undefined {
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
