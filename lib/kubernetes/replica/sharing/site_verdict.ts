/**
 * A site has sent a ServiceEntry whose hosts other sites may serve already. This reads those sites
 * from the cluster, and decides whether the site is the owner, a member or blocked. The rules are
 * in `sources/hosts/`, where each site's version of the entry is called an "offer".
 */
import { decideHost } from "../../../sources/hosts/decide_host.ts";
import type { Definition } from "../../../sources/hosts/definition.ts";
import { findHeirs } from "../../../sources/hosts/heirs.ts";
import { accepts, type EndpointCondition, hostsOf } from "../../../sources/hosts/offer.ts";
import type { SiteVerdict } from "../../../sources/hosts/verdict.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { type LiveObject, ownerLabel, summarizeDesired } from "../../sink/live/objects.ts";
import type { SharingInput } from "../../sink/plan/site_planner.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { definitionOf, isShareable, liveDefinitionOf, sharedIdOf } from "./definition.ts";
import { entriesWithHosts, hasMembers } from "./members.ts";
import {
  type ClusterOffer,
  type EntryOffers,
  type FactsOfSite,
  readOwner,
  readSites,
  REPLICA_POLICY,
} from "./offers.ts";

export interface SiteInput extends SharingInput {
  readonly siteFacts: FactsOfSite;
}

export interface DecidedEntry {
  readonly offer: ClusterOffer;
  readonly verdict: SiteVerdict<ClusterOffer>;
  /** Whether a change of another site's endpoints can change the verdict. */
  readonly readsMembers: boolean;
}

/**
 * `forms` are the versions of the entry that the site can serve, the preferred one first. `current`
 * is the entry that it serves now.
 */
export function decideEntry(
  forms: readonly Resource[],
  current: LiveObject | undefined,
  input: SiteInput,
): DecidedEntry {
  const { objects, owner: site, siteFacts, mayJoin, mayWrite = () => true } = input;
  const label = ownerLabel(site);
  let offer: ClusterOffer = {
    site,
    entry: forms[0]!.name,
    edits: current?.owner === label ? current.name : undefined,
    // If two sites have created an entry at once, the plan finds the one that must go.
    seniority: 0,
    wanted: inOrderOfPreference(forms, current),
    canWait: true,
    endpoints: endpointsOf(forms[0]!),
    presence: "connected",
  };
  const entries = new Set(entriesWithHosts(objects, offer.wanted[0]!.hosts));
  if (current && isShareable(current)) entries.add(current);
  const isKept = (entry: LiveObject): boolean =>
    accepts(offer, liveDefinitionOf(entry)) && namespaceOf(entry.name) === namespaceOf(offer.entry);
  const mayChange = (entry: LiveObject): boolean =>
    entry.owner === label && (forms.length > 1 || !isKept(entry));
  const read = Array.from(entries, (entry): EntryOffers => {
    return mayChange(entry) ? readSites(objects, entry, siteFacts, offer.wanted) : readOwner(entry);
  });
  const owners = read.flatMap(({ owner }) => {
    if (owner.live!.owner !== label) return owner;
    if (owner.entry === offer.entry) return [];
    return {
      ...owner,
      wanted: continues(owner.live!, input) ? [liveDefinitionOf(owner.live!)] : [],
    };
  });
  // The members vote on the entry that continues with the hosts, and not on the reuse of its name.
  const renamed = renamedOffers(offer, current, input);
  if (renamed.length > 0) offer = { ...offer, canWait: false };
  const { verdicts } = decideHost(
    read.map(({ state }) => state),
    [
      offer,
      ...renamed,
      ...owners,
      ...read.flatMap(({ others }) => others),
    ],
    {
      ...REPLICA_POLICY,
      mayWrite,
      isGranted: (one, { live }) => one !== offer || live === undefined || mayJoin(live),
    },
  );
  return { offer, verdict: verdicts.get(offer)!, readsMembers: entries.values().some(mayChange) };
}

/** A drained entry keeps its definition, so that other sites can return while its owner is away. */
function inOrderOfPreference(
  forms: readonly Resource[],
  current: LiveObject | undefined,
): Definition[] {
  const wanted = forms.map(definitionOf);
  const isKept = endpointsOf(forms[0]!) === "none" && current !== undefined &&
    sharedIdOf(current) === wanted.at(-1)!.id;
  return isKept ? wanted.reverse() : wanted;
}

/** Returns the offer with which the site's entry continues, if `offer` reuses its name for other hosts. */
function renamedOffers(
  offer: ClusterOffer,
  current: LiveObject | undefined,
  input: SiteInput,
): ClusterOffer[] {
  if (current?.name !== offer.entry || current.owner !== ownerLabel(offer.site)) return [];
  if (current.hosts.some((host) => hostsOf(offer).includes(host))) return [];
  if (!hasMembers(input.objects, current)) return [];
  const entries = [...input.desired.get(SERVICE_ENTRY)!].filter((one) => hasHostOf(current, one));
  return entries.map((entry) => {
    return { ...offer, entry: entry.name, wanted: [definitionOf(entry)], canWait: false };
  });
}

/** Whether the site still has an entry of that name for one of its hosts. */
export function continues(live: LiveObject, { desired }: SiteInput): boolean {
  const sent = desired.get(SERVICE_ENTRY)!.get(live.name);
  return sent !== undefined && hasHostOf(live, sent);
}

function hasHostOf(live: LiveObject, entry: Resource): boolean {
  return summarizeDesired(entry).hosts.some((host) => live.hosts.includes(host));
}

function endpointsOf(entry: Resource): EndpointCondition {
  const { hasEndpoints, isUnhealthy } = summarizeDesired(entry);
  if (!hasEndpoints) return "none";
  return isUnhealthy ? "failing" : "healthy";
}

/**
 * Whether an entry that its owner has removed stays for its members. A replica cannot pass several
 * entries to a new owner at once, so the site remains their owner. `kept` are the site's other
 * entries for the hosts. A blocked one counts with its previous version, which is still served.
 */
export function isLeftToMembers(
  objects: ObjectIndex,
  live: LiveObject,
  kept: readonly Resource[],
  isBlocked: (entry: Resource) => boolean,
): boolean {
  if (kept.length === 0 || !hasMembers(objects, live)) return false;
  const owned = entriesWithHosts(objects, live.hosts).filter(({ owner }) => owner === live.owner);
  const read = owned.map((entry) => readSites(objects, entry, () => undefined));
  const states = read.map(({ state }) => state);
  const { owner } = readOwner(live);
  const own = kept.map((resource) => {
    const inForce = states.find(({ entry }) => entry === resource.name)?.definition;
    const wanted = inForce && isBlocked(resource) ? inForce : definitionOf(resource);
    return { ...owner, entry: resource.name, wanted: [wanted] };
  });
  const offers = [...own, ...read.flatMap(({ others }) => others)];
  return findHeirs(states, offers, REPLICA_POLICY).values().some(({ entry }) =>
    entry === live.name
  );
}
