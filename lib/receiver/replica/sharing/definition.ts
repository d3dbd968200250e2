/** The part of a ServiceEntry on which the sites that serve it must agree. */
import { isGone, type LiveObject, summarizeDesired } from "../../../sinks/kubernetes/objects.ts";
import type { Resource } from "../../../model/resource.ts";
import { decodeEntry } from "../../../wire/decode_entry.ts";
import { contentHash } from "../../../wire/hash.ts";
import { SELECTOR_KEY } from "../../../sinks/kubernetes/spec_summary.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";

export interface Definition {
  /**
   * The value of the entry's selector. It is a hash of the hosts, ports, resolution and location, so
   * an endpoint gets only the traffic that its own site has asked for.
   */
  readonly id: string;
  readonly hosts: readonly string[];
}

const PREFIX = "shared-";

const definitions = new WeakMap<Resource, Definition | undefined>();

/** Returns undefined if the entry's endpoints cannot be WorkloadEntries beside those of others. */
export function definitionOf(resource: Resource): Definition | undefined {
  if (!definitions.has(resource)) definitions.set(resource, readDefinition(resource));
  return definitions.get(resource);
}

function readDefinition(resource: Resource): Definition | undefined {
  const { hosts, invalid, problem, hasSelector } = summarizeDesired(resource);
  const entry = decodeEntry(resource)?.entry;
  if (entry === undefined || invalid || problem || hasSelector) return undefined;
  const { resolution, location, endpoints } = entry;
  const usesEndpoints = resolution === "STATIC" || (resolution === "DNS" && endpoints.length > 0);
  const hasSocket = endpoints.some(({ address }) => address.startsWith("unix://"));
  if (!usesEndpoints || hasSocket) return undefined;
  const ports = entry.ports.map((one) => `${one.number}/${one.protocol.toUpperCase()} ${one.name}`);
  const text = JSON.stringify([hosts.toSorted(), ports.sort(), resolution, location]);
  return { id: PREFIX + contentHash([text]), hosts };
}

/** Returns the {@link Definition.id} of an entry in the cluster that other sites can join. */
export function sharedIdOf(live: LiveObject): string | undefined {
  const id = live.selector?.[SELECTOR_KEY];
  const isUsable = live.kind === SERVICE_ENTRY && live.owner !== undefined && !isGone(live);
  return isUsable && id?.startsWith(PREFIX) ? id : undefined;
}
