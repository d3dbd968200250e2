/**
 * A site removes an object, but another site has sent an identical one. The object then passes to
 * such a site (the "heir") in place of being deleted. This chooses the heir.
 */
import type { SiteName } from "../../../sources/hosts/offer.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { type Departure, rulesInHandover } from "../../sink/plan/departure.ts";
import { splitKey } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import {
  isGone,
  type LiveObject,
  ownerLabel,
  ownerNameOf,
  parentOf,
} from "../../sink/live/objects.ts";
import type { PlanInput } from "../../sink/plan/plan.ts";
import { isPolicy } from "../../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { emptyMark, ruleMark, waitMark } from "../lease_offers.ts";
import { generatedEndpointsOf, marksOfHolders } from "./copies.ts";
import { isShareable, sharedIdOf } from "./definition.ts";
import { passEmptied } from "./emptied_entry.ts";
import { hostsOfRule } from "./handover.ts";
import { entriesWithHosts, workloadsOf } from "./members.ts";
import { compareSites, type OtherSites, waitingSites } from "./other_sites.ts";
import { handOverPolicy, type PolicyHeirInput } from "./policy_handover.ts";
import { mayHaveRule, type Offering, type Outlook } from "./rule_rights.ts";

export interface HeirInput
  extends Pick<PlanInput, "mayWrite">, Omit<Outlook, "deleted">, PolicyHeirInput {
  /** The hosts that the owner's remaining entries have. */
  readonly keptHosts: ReadonlySet<string>;
}

/** A site's right to a rule depends on what remains of the kinds before it. */
const ORDER = [SERVICE_ENTRY, ...RULE_KINDS];

/** Returns the transfer to its heir for each object among `leaving` that has one. */
export function findCopyHeirs(
  leaving: readonly LiveObject[],
  input: HeirInput,
): Map<LiveObject, Departure> {
  const departures = new Map<LiveObject, Departure>();
  const deleted = new Set(leaving);
  const nextOwnerOf = (host: string) => waitingSites([waitMark(host)], input.sites)[0];
  const outlook = { ...input, deleted, nextOwnerOf };
  for (const live of leaving.filter(isPolicy)) {
    const departure = handOverPolicy(live, input);
    if (departure !== undefined) departures.set(live, departure);
  }
  const sent = leaving.filter((live) => parentOf(live) === undefined && !isPolicy(live))
    .sort((a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind));
  const pass = (live: LiveObject, successor: SiteName | undefined): void => {
    if (successor === undefined) return;
    // If the heir still saw this site's objects, it would delete the rule at once.
    const awaitsDeletions = !mayHaveRule(offeringOf(successor, input.sites), live, input);
    departures.set(live, { ...departureTo(successor, live, input.objects), awaitsDeletions });
    deleted.delete(live);
  };
  const mayInherit = (live: LiveObject) => (site: SiteName): boolean =>
    !followsOwner(site, live, input) && mayHaveRule(offeringOf(site, input.sites), live, outlook);
  for (const live of sent) {
    if (live.kind !== SERVICE_ENTRY) {
      pass(live, holdersOf(live, input).find(mayInherit(live)));
      continue;
    }
    // An entry stays with an owner that only renames it.
    if (live.hosts.some((host) => input.keptHosts.has(host))) continue;
    const heir = heirOfEntry(live, input);
    const emptied = heir === undefined ? passEmptied(live, input) : undefined;
    if (emptied !== undefined) departures.set(live, emptied);
    pass(live, heir);
  }
  const nextOwnersOf = (key: string): (SiteName | undefined)[] =>
    [...input.objects.find(key)]
      .filter((live) => !isGone(live) && !deleted.has(live))
      .map((live) => departures.get(live)?.successor ?? ownerNameOf(live));
  for (const live of sent.filter((one) => one.rule !== undefined && deleted.has(one))) {
    pass(live, replacersOf(live, nextOwnersOf, input).find(mayInherit(live)));
  }
  return departures;
}

/**
 * Returns the sites that have lost the name of a DestinationRule, and cannot do without it. Such a
 * site gets the rule and replaces it in one write. So a route is never without its subsets, and an
 * entry never without TLS, even if its site is disconnected.
 */
function replacersOf(
  rule: LiveObject,
  nextOwnersOf: (indexKey: string) => readonly (SiteName | undefined)[],
  { sites, mayWrite }: HeirInput,
): SiteName[] {
  const mark = ruleMark(rule.name);
  const host = rule.rule!.host.toLowerCase();
  const routing = nextOwnersOf(splitKey(host));
  const encrypted = rule.rule!.encrypts ? nextOwnersOf(host) : [];
  const withEntry = [...sites.sitesOffering(mark)].filter((site) => encrypted.includes(site));
  const withRoute = waitingSites([mark], sites).filter((site) => routing.includes(site));
  return [...withEntry, ...withRoute]
    .filter((site) => ownerLabel(site) !== rule.owner)
    .filter((site) => mayWrite?.(site, namespaceOf(rule.name)) !== false);
}

/** Returns a site with the hashes in its Lease. The site must come from `sitesOffering`. */
export function offeringOf(site: SiteName, sites: OtherSites): Offering {
  return { site, marks: sites.siteFacts(site)!.offers!.marks };
}

/**
 * Whether a site is a member of a rule's host, whose owner stays and so decides its rules. An inherited
 * rule passes to nobody, because that would look like a handover that has yet to finish.
 */
function followsOwner(
  site: SiteName,
  rule: LiveObject,
  { objects, keptHosts, sites }: HeirInput,
): boolean {
  if (!RULE_KINDS.includes(rule.kind)) return false;
  const isMember = (entry: LiveObject): boolean =>
    workloadsOf(objects, entry).some(({ owner }) => owner === ownerLabel(site)) ||
    (isShareable(entry) && offeringOf(site, sites).marks.has(emptyMark(sharedIdOf(entry)!)));
  return entriesWithHosts(objects, hostsOfRule(rule).filter((host) => keptHosts.has(host)))
    .filter(({ owner }) => owner === rule.owner)
    .some((entry) => isMember(entry) || rulesInHandover(entry).some(({ uid }) => uid === rule.uid));
}

function heirOfEntry(entry: LiveObject, input: HeirInput): SiteName | undefined {
  const holders = holdersOf(entry, input);
  return holders.find((site) => input.sites.siteFacts(site)!.isConnected) ?? holders[0];
}

/** Returns the other sites that have an object, in the order in which they first connected. */
function holdersOf(live: LiveObject, { objects, sites, mayWrite }: HeirInput): SiteName[] {
  return marksOfHolders(live, objects).flatMap((mark) => [...sites.sitesOffering(mark)])
    .sort((a, b) => compareSites(a, b, sites))
    .filter((site) => ownerLabel(site) !== live.owner)
    .filter((site) => mayWrite?.(site, namespaceOf(live.name)) !== false);
}

/** Generated WorkloadEntries cannot pass in the same write, so they become inline endpoints. */
function departureTo(successor: SiteName, live: LiveObject, objects: ObjectIndex): Departure {
  const endpoints = generatedEndpointsOf(live, objects);
  const copy = { ...(endpoints && { spec: { endpoints, workloadSelector: null } }) };
  return { successor, handedOver: [live], workloads: [], copy };
}
