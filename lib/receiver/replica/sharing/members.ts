/** Reads from a cluster's objects which sites serve a shared entry. Does no I/O. */
import {
  isGone,
  type LiveObject,
  ownerNameOf,
  parentOf,
} from "../../../sinks/kubernetes/objects.ts";
import {
  isWithdrawn,
  selectorKey,
  WITHDRAWN,
  workloadsKey,
} from "../../../sinks/kubernetes/index_keys.ts";
import { ObjectIndex } from "../../../sinks/kubernetes/object_index.ts";
import { sharedIdOf } from "./definition.ts";
import { namespaceOf } from "../../../model/resource.ts";
import { SELECTOR_KEY } from "../../../sinks/kubernetes/spec_summary.ts";
import { liveClaims } from "../../../sinks/kubernetes/confinement.ts";
import { RULE_KINDS } from "../../../model/shared_hosts.ts";
import type { Departure } from "../../../sinks/kubernetes/departure.ts";

/** Returns the generated WorkloadEntries of all sites for a definition, withdrawn ones included. */
export function workloadsFor(objects: ObjectIndex, namespace: string, id: string): LiveObject[] {
  return [...objects.find(workloadsKey(namespace, id))]
    .filter((one) => one.owner !== undefined && parentOf(one) !== undefined && !isGone(one));
}

/** Like {@link workloadsFor}. An entry that is not shared has none. */
export function workloadsOf(objects: ObjectIndex, entry: LiveObject): LiveObject[] {
  const id = sharedIdOf(entry);
  return id === undefined ? [] : workloadsFor(objects, namespaceOf(entry.name), id);
}

/** Whether a WorkloadEntry was generated for the selector of this entry. */
export function belongsTo(workload: LiveObject, entry: LiveObject): boolean {
  const id = entry.selector?.[SELECTOR_KEY];
  return id !== undefined && workload.selectedAs?.replace(WITHDRAWN, "") === id &&
    namespaceOf(workload.name) === namespaceOf(entry.name);
}

/** Returns the shared entries that a WorkloadEntry serves. There are two during a rename. */
export function entriesOf(
  objects: ObjectIndex,
  { name, selectedAs = "" }: LiveObject,
): LiveObject[] {
  const key = selectorKey(namespaceOf(name), [SELECTOR_KEY, selectedAs.replace(WITHDRAWN, "")]);
  return [...objects.find(key)].filter(sharedIdOf);
}

export function compareAge(a: LiveObject, b: LiveObject): number {
  return a.createdAt + a.uid < b.createdAt + b.uid ? -1 : 1;
}

/** Returns the rules that the owner of an entry has for its hosts. */
export function rulesOf(objects: ObjectIndex, entry: LiveObject, domain: string): LiveObject[] {
  const { hosts } = liveClaims(entry, domain);
  return [...objects.ownedBy(entry.owner!)].filter((one) =>
    RULE_KINDS.includes(one.kind) && !isGone(one) &&
    liveClaims(one, domain).hosts.some((host) => hosts.includes(host))
  );
}

/** Returns how the owner of an entry leaves it, or undefined if no other site serves it. */
export function departureFrom(
  objects: ObjectIndex,
  entry: LiveObject,
  domain: string,
): Departure | undefined {
  const all = workloadsOf(objects, entry);
  const others = all.filter(({ owner }) => owner !== entry.owner).sort(compareAge);
  const oldest = others.find((one) => !isWithdrawn(one)) ?? others[0];
  if (oldest === undefined) return undefined;
  const { hosts } = liveClaims(entry, domain);
  const rules = rulesOf(objects, entry, domain)
    .filter((rule) => liveClaims(rule, domain).hosts.every((host) => hosts.includes(host)));
  return {
    successor: ownerNameOf(oldest)!,
    // The entry goes first, because a site deletes its rules for another's entry.
    handedOver: [entry, ...rules],
    workloads: all.filter(({ owner }) => owner === entry.owner),
  };
}
