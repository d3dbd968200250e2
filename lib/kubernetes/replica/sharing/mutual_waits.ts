/**
 * Site A moves its ServiceEntry to a host that site B owns, while B waits for a name that A's old
 * version still has. This ends that deadlock on replicas: B lists what it waits for in its Lease,
 * and A's plan then removes the old version.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { mustYield } from "../../../sources/hosts/mutual_wait.ts";
import type { SiteName } from "../../../sources/hosts/offer.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { hostsOfRuleSpec } from "../../../base/model/full_host.ts";
import { isGone, ownerLabel, ownerNameOf, summarizeDesired } from "../../sink/live/objects.ts";
import { isLost } from "../../sink/judge/lost_hosts.ts";
import type { ClusterPlan, PlanInput } from "../../sink/plan/plan.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { definitionMark, joinMark } from "../lease_offers.ts";
import { marksOfSent } from "./copies.ts";
import { definitionOf } from "./definition.ts";
import { hostsOfRule } from "./handover.ts";
import { isWrittenRule } from "./lost_objects.ts";
import { workloadsOf } from "./members.ts";
import { offersNow, type OtherSites } from "./other_sites.ts";

/**
 * Leaves out the entries that must yield, and their rules, so that their old versions are deleted.
 */
export function withoutYieldingEntries<Input extends PlanInput>(
  { writes, refused, orphans }: ClusterPlan,
  input: Input,
  sites: OtherSites,
  merges: boolean,
): Input {
  const entries = input.desired.get(SERVICE_ENTRY);
  // Such an entry has other hosts than in the cluster, so it is among the changes of its plan.
  const yielding = [...writes, ...refused, ...orphans]
    .filter(({ kind }) => kind === SERVICE_ENTRY)
    .flatMap(({ name }) => entries?.get(name) ?? [])
    .filter((entry) => yields(entry, input, sites, merges));
  if (yielding.length === 0) return input;
  const hosts = new Set(yielding.flatMap((entry) => summarizeDesired(entry).hosts));
  const desired = new Map(input.desired);
  desired.set(SERVICE_ENTRY, entries!.patch([], yielding.map(({ name }) => name)));
  for (const kind of RULE_KINDS.filter((one) => desired.has(one))) {
    const rules = desired.get(kind)!;
    const waiting = [...rules]
      .filter((rule) => referencesOfResource(kind, rule).hosts.some((host) => hosts.has(host)));
    desired.set(kind, rules.patch([], waiting.map(({ name }) => name)));
  }
  return { ...input, desired };
}

/** Returns a hash for the Lease for each name that an entry waits for: its own, or a rule's. */
export function joinOffersOf({ writes, refused }: ClusterPlan, { desired }: PlanInput): string[] {
  const lost = refused.filter(isLost);
  if (lost.length === 0) return [];
  const sentOf = (name: string) => desired.get(SERVICE_ENTRY)!.get(name);
  const unwritten = new Multimap<string>();
  for (const { kind, name, resource } of [...writes, ...refused]) {
    if (kind !== SERVICE_ENTRY) continue;
    for (const host of summarizeDesired(resource).hosts) unwritten.add(host, name);
  }
  return lost.flatMap(({ kind, name, resource }) => {
    if (kind === SERVICE_ENTRY) return joinMarksOf(sentOf(name), [name]);
    if (!RULE_KINDS.includes(kind)) return [];
    return hostsOfRuleSpec(decodeObject(kind, resource).spec)
      .flatMap((host) => [...unwritten.get(host)])
      .flatMap((entry) => joinMarksOf(sentOf(entry), [keyOf({ kind, name })]));
  });
}

/** Returns a join mark for each name, or none if the entry cannot be merged with others. */
function joinMarksOf(entry: Resource | undefined, names: readonly string[]): string[] {
  if (entry === undefined) return [];
  const { id, unshareable } = definitionOf(entry);
  return unshareable === undefined ? names.map((name) => joinMark(name, id)) : [];
}

function yields(
  entry: Resource,
  { objects, owner, refused }: PlanInput,
  sites: OtherSites,
  merges: boolean,
): boolean {
  const label = ownerLabel(owner);
  const kept = objects.get(SERVICE_ENTRY, entry.name);
  if (kept?.owner !== label || isGone(kept) || refused?.has(keyOf(kept))) return false;
  const isAwaitedBy = (rival: SiteName): boolean => {
    const rules = [...objects.ownedBy(label)].filter(isWrittenRule)
      .filter((rule) => hostsOfRule(rule).some((host) => kept.hosts.includes(host)));
    const names = merges ? [entry.name, ...rules.map(keyOf)] : [];
    const marks = [...marksOfSent(entry), ...joinMarksOf(entry, names)];
    return offersNow(sites.siteFacts(rival), marks);
  };
  return mustYield({
    site: owner,
    from: kept.hosts,
    to: summarizeDesired(entry).hosts,
    servingSites: () => new Set(workloadsOf(objects, kept).map((one) => ownerNameOf(one)!)),
    isFollowedBy: (site) =>
      offersNow(sites.siteFacts(site), [definitionMark(definitionOf(entry).id)]),
    ownersOf: (host) => objects.find(host).values().filter((one) => !isGone(one)).map(ownerNameOf),
    isAwaitedBy,
  });
}
