/**
 * When the edit of a ServiceEntry is blocked, its previous version stays served (the "kept entry")
 * and still gets new endpoints. This computes those endpoints for an entry with generated
 * WorkloadEntries, which must be planned before `resolve` decides what waits. `resolve` later
 * retains any WorkloadEntry that a route needs. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { Dependences } from "../../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  keepEntry,
  type KeptEntry,
  type NewestVersion,
} from "../../../core/safety/resolve/kept_entry.ts";
import { type ClusterChange, withReferences } from "../live/cluster_change.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import { ownedObjects } from "../plan/plan.ts";
import type { ShapeInput } from "./changes.ts";

/** `served` has the existing WorkloadEntries as its endpoints. */
export function keptEntry(
  served: Resource,
  versions: readonly NewestVersion[],
  { limitsOf }: ShapeInput,
): KeptEntry | undefined {
  return keepEntry(served, versions, { limitsOf: (newest) => limitsOf?.(served, newest) });
}

/** `own` is the entry that has been sent under the name of `live`. It may be for another service. */
export function newestVersionsOf(
  live: LiveObject,
  own: Resource | undefined,
  input: ShapeInput,
): NewestVersion[] {
  const change = changeOf(live.name, live, own, input);
  if (own && summarizeDesired(own).hosts.some((host) => live.hosts.includes(host))) return [change];
  if (own && hasPassedHost(live, input)) return [];
  return dependencesOf(input).newestOf(withReferences(change));
}

/** Whether a rename's new entry has been written, and so is no longer among the changes. */
function hasPassedHost(live: LiveObject, { objects, owner, desired }: ShapeInput): boolean {
  return live.hosts.some((host) =>
    objects.find(host).values().some((other) => {
      const wanted = desired.get(SERVICE_ENTRY)!.get(other.name);
      return other.owner === ownerLabel(owner) && wanted !== undefined &&
        summarizeDesired(wanted).hosts.includes(host);
    })
  );
}

/** Covers the changes of entries that give up or take over a name or host. */
const dependencesOf = cachedByIdentity((input: ShapeInput) => {
  const refused = [...input.refused?.values() ?? []].filter(({ kind }) => kind === SERVICE_ENTRY);
  const all = [...input.desired.get(SERVICE_ENTRY)!, ...refused.map(({ resource }) => resource)];
  const sent = new Map(all.map((one) => [one.name, one]));
  const entries = ownedObjects(input).filter((one) => one.kind === SERVICE_ENTRY && !isGone(one));
  const served = new Map(entries.map((one) => [one.name, one]));
  const changes = [...new Set([...sent.keys(), ...served.keys()])]
    .map((name) => changeOf(name, served.get(name), sent.get(name), input))
    .filter(({ live, resource }) =>
      !live || !resource || `${live.hosts}` !== `${summarizeDesired(resource).hosts}`
    );
  return new Dependences(changes.map(withReferences));
});

function changeOf(
  name: string,
  live: LiveObject | undefined,
  resource: Resource | undefined,
  { refused }: ShapeInput,
): ClusterChange {
  const object = { kind: SERVICE_ENTRY, name };
  const hasRefusedEndpoints = refused?.get(keyOf(object))?.hasRefusedEndpoints === true;
  return { ...object, live, resource, hasRefusedEndpoints };
}
