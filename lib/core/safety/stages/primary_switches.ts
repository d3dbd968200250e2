/**
 * A service's primary may change while an edit of its route is in stages. A stage would then keep
 * the old endpoint, or the route's old weight. This file applies the switch to the served objects
 * before the stages are decided, so that every stage has it.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { withInstancesOf } from "../../snapshot/endpoints.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { hasStaleEndpoints } from "../resolve/listed_endpoints.ts";
import { isPrimaryEntry, switchWeightsOf, withSwitchWeights } from "../switch_weights.ts";
import { type RelatedObjects, ROUTE, type StagedObject } from "./objects.ts";

export function withSwitchesServed(group: RelatedObjects): RelatedObjects {
  const primaries = resourcesOf(SERVICE_ENTRY, group.wanted).filter(isPrimaryEntry);
  if (primaries.length === 0) return group;
  const weights = switchWeightsOf(resourcesOf(ROUTE, group.wanted));
  const served = group.served.map((object): StagedObject => {
    const { kind, resource } = object;
    if (kind === ROUTE) return { kind, resource: withSwitchWeights(resource, weights) };
    if (kind === SERVICE_ENTRY) return { kind, resource: withPrimary(resource, primaries) };
    return object;
  });
  return { ...group, served };
}

/** Another entry may have the same host on other ports. */
function withPrimary(served: Resource, primaries: readonly Resource[]): Resource {
  const hosts = new Set(hostsOfEntry(served));
  const ports = new Set(portsOf(served));
  const wanted = primaries
    .filter((one) => hostsOfEntry(one).some((host) => hosts.has(host)))
    .find((one) => one.name === served.name || portsOf(one).some((port) => ports.has(port)));
  if (wanted === undefined || !hasStaleEndpoints(served, wanted)) return served;
  return withInstancesOf(wanted, served);
}

function portsOf(entry: Resource): number[] {
  return decodeEntry(entry)?.entry.ports.map(({ number }) => number) ?? [];
}

function resourcesOf(kind: string, objects: readonly StagedObject[]): Resource[] {
  return objects.filter((one) => one.kind === kind).map(({ resource }) => resource);
}
