/**
 * While an edit waits for its TLS rule, its entries and routes stay as they are served. Backends
 * still fail meanwhile, so this file gives the served objects their newest endpoints and primaries.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { keepEntry } from "../resolve/kept_entry.ts";
import { dialsNewPort } from "../tls/backends.ts";
import { decodeAll } from "./edit.ts";
import {
  keyOfObject,
  type RelatedObjects,
  ROUTE,
  type StagedObject,
  versionOf,
} from "./objects.ts";
import { withSwitchesServed } from "./primary_switches.ts";
import type { StageOptions } from "./running_stage.ts";
import { callsBeyond, callsOf, type Encrypted } from "./tls_calls.ts";

/**
 * Returns the served objects. A port whose calls must `wait` gets new endpoints only from the same
 * owner, and on the backend ports that it dials already. Without `wait`, that holds for every port.
 */
export function heldObjects(
  group: RelatedObjects,
  wait: Encrypted | undefined,
  { changesOwner = false, filters = [] }: Pick<StageOptions, "changesOwner" | "filters">,
): StagedObject[] {
  const { wanted } = group;
  const switched = withSwitchesServed(group).served;
  // A new primary takes no more plaintext than the old one, unless it is on another port.
  const switchedCalls = callsOf(switched, filters, wait);
  const maySwitch = callsBeyond(switchedCalls, group.served, "dialled", filters).length === 0;
  const served = maySwitch ? switched : group.served;
  const byKey = new Map(wanted.map((one) => [keyOfObject(one), one]));
  const byHost = new Multimap<Resource>();
  for (const { resource } of wanted.filter(({ kind }) => kind === SERVICE_ENTRY)) {
    for (const host of hostsOfEntry(resource)) byHost.add(host, resource);
  }
  // The routes of an edit decide how much traffic its new endpoints get.
  const keepsRoutes = routesOf(served) === routesOf(wanted);
  const needed = decodeAll(served)?.rules.flatMap(({ spec }) => spec.subsets)
    .map(({ labels }) => labels) ?? [];
  return served.map((object) => {
    const { kind, resource } = object;
    const namesake = byKey.get(keyOfObject(object));
    if (kind === WORKLOAD_ENTRY) {
      return namesake && isSameWorkload(object, namesake) ? namesake : object;
    }
    if (kind !== SERVICE_ENTRY) return object;
    const all = [...new Set(hostsOfEntry(resource).flatMap((host) => [...byHost.get(host)]))];
    const own = all.filter(({ name }) => name === resource.name);
    const successors = own.length > 0 ? own : all;
    const plainPorts = callsOf([object], filters, wait).map(({ number }) => number);
    const mayGain = keepsRoutes && successors.length > 0 && !changesOwner;
    const { spec } = decodeObject(kind, resource);
    const versions = successors.length > 0 ? successors : [namesake?.resource];
    const kept = keepEntry(resource, versions.map((resource) => ({ resource })), {
      limitsOf: () => undefined,
      isEarly: (one) => !mayGain || dialsNewPort(spec, one, [...new Set(plainPorts)]),
      needed,
      mayEmpty: true,
    });
    return { kind, resource: kept?.entry ?? resource };
  });
}

function routesOf(objects: readonly StagedObject[]): string {
  return objects.filter(({ kind }) => kind === ROUTE).map(versionOf).sort().join();
}

/** Health is in the annotations, which do not count. */
function isSameWorkload(one: StagedObject, other: StagedObject): boolean {
  const [first, second] = [one, other].map(({ kind, resource }) => {
    const { spec, labels } = decodeObject(kind, resource);
    return canonicalJson([spec, labels]);
  });
  return first === second;
}
