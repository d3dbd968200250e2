/**
 * When a site (the "heir") takes over a shared host, it inherits the previous owner's ServiceEntry
 * and rules under their old names. The inherited objects serve until the heir has written its own.
 * These functions match the inherited objects to the heir's own, and tell which inherited rules
 * stay meanwhile.
 */
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { liveClaims } from "../../sink/judge/confinement.ts";
import { rulesInHandover } from "../../sink/plan/departure.ts";
import { type LiveObject, parentOf, summarizeDesired } from "../../sink/live/objects.ts";
import { existingWorkloads } from "../../sink/workloads/changes.ts";
import { newestVersionsOf } from "../../sink/workloads/kept_entries.ts";
import { claimsOfResource } from "../../../sources/grants/claims.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { adoptedMark } from "../lease_offers.ts";
import { isFailingSplit } from "./failing_split.ts";
import { ownRulesFor } from "./handover.ts";
import { entriesOf, workloadsOf } from "./members.ts";
import type { DecidedEntry, SiteInput } from "./site_verdict.ts";
import type { ServedEntryState } from "./site_workloads.ts";

/** Returns the site's entry that selects these WorkloadEntries, if the site may still have it. */
export function ownEntryOf(
  workloads: readonly LiveObject[],
  { objects, owner: site, mayWrite = () => true }: SiteInput,
): LiveObject | undefined {
  return workloads.values()
    .flatMap((one) => entriesOf(objects, one).filter(({ owner }) => owner === one.owner))
    .find(({ name }) => mayWrite(site, namespaceOf(name)));
}

/** Returns the inherited entry if it is not in the namespace of the site's own. */
export function foreignEntryOf({ name, inherited }: ServedEntryState): LiveObject | undefined {
  return inherited && namespaceOf(inherited.name) !== namespaceOf(name) ? inherited : undefined;
}

/** Whether the heir has had to yield one of the entry's hosts to another site's entry. */
export function isDisplaced(inherited: LiveObject, { verdict }: DecidedEntry): boolean {
  if (verdict.is !== "blocked" || verdict.cause.is !== "conflict") return false;
  const rival = verdict.cause.rival.live;
  if (rival === undefined || rival.owner === inherited.owner) return false;
  return rival.hosts.some((host) => inherited.hosts.includes(host));
}

/** Groups a site's WorkloadEntries by its name for their entry, following an heir's rename. */
export function workloadsByEntry(input: SiteInput): Map<string, readonly LiveObject[]> {
  const byName = existingWorkloads(input);
  for (const [name, workloads] of [...byName]) {
    const newName = newNameOf(name, workloads, input);
    if (newName === undefined) continue;
    byName.delete(name);
    byName.set(newName, [...byName.get(newName) ?? [], ...workloads]);
  }
  return byName;
}

function newNameOf(
  name: string,
  workloads: readonly LiveObject[],
  input: SiteInput,
): string | undefined {
  const { objects, desired, refused, memberships } = input;
  if (desired.get(SERVICE_ENTRY)!.get(name) || memberships?.has(name)) return undefined;
  if (refused?.has(keyOf({ kind: SERVICE_ENTRY, name }))) return undefined;
  const entry = ownEntryOf(workloads, input);
  if (!entry || objects.get(SERVICE_ENTRY, name)?.owner === entry.owner) return undefined;
  const successor = desired.get(SERVICE_ENTRY)!.get(entry.name) ??
    newestVersionsOf(entry, undefined, input)[0]?.resource;
  const hosts = successor ? summarizeDesired(successor).hosts : [];
  return hosts.some((host) => entry.hosts.includes(host)) ? successor!.name : undefined;
}

/**
 * Returns the rules that stay with an inherited entry in another namespace than the heir's rules.
 */
export function inheritedRules(entry: LiveObject, input: SiteInput): LiveObject[] {
  const namespace = namespaceOf(entry.name);
  return ownRulesFor(entry, input).filter(({ name }) => namespaceOf(name) === namespace);
}

/**
 * Whether an inherited entry counts as the previous version of the heir's own entry. It does if the
 * heir has not renamed or moved its entry, so that the heir's change is an edit.
 */
export function standsIn(served: ServedEntryState): boolean {
  if (served.inherited === undefined || foreignEntryOf(served)) return false;
  return served.workloads.every((one) => parentOf(one) === served.name);
}

/**
 * Returns the inherited rules to delete at once, although the heir's entry is blocked. There are
 * none if the heir has a rule of its own for the entry's old or `wanted` hosts.
 */
export function unwantedRules(
  { own, inherited }: ServedEntryState,
  wanted: Resource,
  input: SiteInput,
): LiveObject[] {
  const { desired, refused, clusterDomain } = input;
  const entry = inherited ?? own;
  if (entry === undefined) return [];
  const hosts = [
    ...liveClaims(entry, clusterDomain).hosts,
    ...claimsOfResource(SERVICE_ENTRY, wanted, clusterDomain).hosts,
  ];
  const sent = RULE_KINDS.flatMap((kind) =>
    Array.from(desired.get(kind) ?? [], (resource) => ({ kind, resource }))
  );
  const hasOwn = [...sent, ...refused?.values() ?? []].some(({ kind, resource }) =>
    RULE_KINDS.includes(kind) &&
    claimsOfResource(kind, resource, clusterDomain).hosts.some((host) => hosts.includes(host))
  );
  if (hasOwn) return [];
  // If the entry has the heir's own name, only its handover annotation tells which are inherited.
  const isInherited = (rule: LiveObject): boolean =>
    entry === inherited || rulesInHandover(entry).some(({ uid }) => uid === rule.uid);
  return ownRulesFor(entry, input)
    .filter((rule) => rule.isWritten && desired.has(rule.kind) && isInherited(rule))
    .filter((rule) => !wasAdopted(rule, input));
}

/**
 * Returns a hash for the heir's Lease for each inherited rule that the heir has since sent itself.
 * An equal rule is not written again, so the cluster cannot show that the heir has adopted it.
 */
export function adoptionMarks({ own, inherited }: ServedEntryState, input: SiteInput): string[] {
  const entry = inherited ?? own;
  return (entry ? rulesInHandover(entry) : [])
    .filter(({ kind, name, uid }) => input.objects.get(kind, name)?.uid === uid)
    .filter((rule) => input.desired.get(rule.kind)?.get(rule.name) || wasAdopted(rule, input))
    .map(({ uid }) => adoptedMark(uid));
}

function wasAdopted({ uid }: Pick<LiveObject, "uid">, { siteFacts, owner }: SiteInput): boolean {
  return siteFacts(owner)?.offers?.marks.has(adoptedMark(uid)) === true;
}

/** Returns the inherited routes that send traffic to an empty subset, and so must go at once. */
export function failingSplits(entry: LiveObject, input: SiteInput): LiveObject[] {
  const rules = inheritedRules(entry, input);
  const workloads = workloadsOf(input.objects, entry).toArray();
  return rules
    .filter(({ kind, name }) => input.desired.get(kind)?.get(name) === undefined)
    .filter((rule) => rule.isWritten && isFailingSplit(rule, rules, workloads));
}
