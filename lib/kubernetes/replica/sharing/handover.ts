/**
 * The owner of a shared host removes its ServiceEntry while other sites still serve the host. This
 * chooses the next owner, and lists the entry and the rules to relabel for it (the "handover").
 * Each object takes its own write, so this also finds the rules that an interrupted handover has
 * left behind.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { decideHost } from "../../../sources/hosts/decide_host.ts";
import { hostsOfRuleSpec } from "../../../base/model/full_host.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { liveClaims } from "../../sink/judge/confinement.ts";
import { type Departure, rulesInHandover } from "../../sink/plan/departure.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { isGone, type LiveObject, ownerNameOf } from "../../sink/live/objects.ts";
import { isShareable } from "./definition.ts";
import { isFailingSplit } from "./failing_split.ts";
import { entriesWithHosts, workloadsOf } from "./members.ts";
import { type FactsOfSite, readSites, REPLICA_POLICY } from "./offers.ts";

export interface HandoverInput {
  readonly objects: ObjectIndex;
  readonly clusterDomain: string;
}

/** Returns how the owner of an entry leaves it, or undefined if no other site serves it. */
export function departureFrom(
  entry: LiveObject,
  input: HandoverInput & { readonly siteFacts: FactsOfSite },
): Departure | undefined {
  if (!isShareable(entry)) return undefined;
  const { objects, siteFacts } = input;
  const { state, owner, others } = readSites(objects, entry, siteFacts);
  // A site whose own handover is unfinished still has endpoints, but would pass the entry back.
  const leftBehind = rulesLeftBehind(entry, input);
  const heirs = others.filter(({ site }) => !leftBehind.some((rule) => ownerNameOf(rule) === site));
  const [next] = decideHost([state], [{ ...owner, wanted: [] }, ...heirs], REPLICA_POLICY).entries;
  if (next === undefined) return undefined;
  const { leaving = [], remaining = [] } = Object.groupBy(
    workloadsOf(objects, entry),
    (one) => one.owner === entry.owner ? "leaving" : "remaining",
  );
  const rules = ownRulesFor(entry, input);
  const working = rules.filter((rule) => !isFailingSplit(rule, rules, remaining));
  return {
    successor: next.owner.site,
    // The entry goes first, because a site deletes its rules for another's entry.
    handedOver: [entry, ...working, ...leftBehind],
    workloads: leaving,
  };
}

/**
 * Returns the rest of each interrupted handover, by its rule. `owned` are the objects of one site.
 * Both the site that has left and its successor finish a handover, because either may be offline.
 */
export function unfinishedHandovers(
  owned: Iterable<LiveObject>,
  input: HandoverInput,
): Map<LiveObject, Departure> {
  const entries = new Set<LiveObject>();
  for (const live of owned) {
    if (isShareable(live)) entries.add(live);
    if (!RULE_KINDS.includes(live.kind)) continue;
    for (const entry of entriesWithHosts(input.objects, hostsOfRule(live))) {
      if (rulesInHandover(entry).some(({ uid }) => uid === live.uid)) entries.add(entry);
    }
  }
  const departures = new Map<LiveObject, Departure>();
  for (const entry of entries) {
    for (const rule of rulesLeftBehind(entry, input)) {
      departures.set(rule, { successor: ownerNameOf(entry)!, handedOver: [rule], workloads: [] });
    }
  }
  return departures;
}

/** Returns the rules that were to pass with an entry, and still have its previous owner. */
export function rulesLeftBehind(entry: LiveObject, input: HandoverInput): LiveObject[] {
  return rulesInHandover(entry).flatMap(({ kind, name, uid }) => {
    const rule = input.objects.get(kind, name);
    const isLeft = rule?.uid === uid && rule.owner !== undefined && rule.owner !== entry.owner;
    return isLeft && isRuleFor(entry, rule, input) ? rule : [];
  });
}

export function ownRulesFor(entry: LiveObject, input: HandoverInput): LiveObject[] {
  return [...input.objects.ownedBy(entry.owner!)].filter((one) => isRuleFor(entry, one, input));
}

/** Whether a rule is only for the entry's hosts. One that covers others stays with its site. */
function isRuleFor(entry: LiveObject, live: LiveObject, { clusterDomain }: HandoverInput): boolean {
  if (!RULE_KINDS.includes(live.kind) || isGone(live)) return false;
  const { hosts } = liveClaims(live, clusterDomain);
  const covered = liveClaims(entry, clusterDomain).hosts;
  return hosts.length > 0 && hosts.every((host) => covered.includes(host));
}

export const hostsOfRule = cachedByIdentity((rule: LiveObject): readonly string[] => {
  return hostsOfRuleSpec(JSON.parse(rule.spec));
});
