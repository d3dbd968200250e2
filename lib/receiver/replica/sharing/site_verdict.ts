/** Has one entry of a site decided, together with the shared entries that have its hosts. No I/O. */
import { decideHost } from "../../../hosts/decide_host.ts";
import { accepts } from "../../../hosts/offer.ts";
import type { SiteVerdict } from "../../../hosts/verdict.ts";
import type { Resource } from "../../../model/resource.ts";
import { type LiveObject, ownerLabel } from "../../../sinks/kubernetes/objects.ts";
import type { SharingInput } from "../../../sinks/kubernetes/site_planner.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { definitionOf, liveDefinitionOf, sharedIdOf } from "./definition.ts";
import { entriesWithHosts } from "./members.ts";
import {
  type ClusterOffer,
  type EntryOffers,
  readOwner,
  readSites,
  REPLICA_POLICY,
  type SiteRecords,
} from "./offers.ts";

export interface SiteInput extends SharingInput {
  readonly records: SiteRecords;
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
  const { objects, owner: site, desired, records, mayJoin, mayWrite = () => true } = input;
  const label = ownerLabel(site);
  const offer: ClusterOffer = {
    site,
    entry: forms[0]!.name,
    // If two sites have created an entry at once, the plan finds the one that must go.
    seniority: 0,
    wanted: forms.map(definitionOf),
    canWait: true,
    endpoints: "healthy",
    presence: "connected",
  };
  const entries = new Set(entriesWithHosts(objects, offer.wanted[0]!.hosts));
  if (current && sharedIdOf(current)) entries.add(current);
  const mayChange = (entry: LiveObject): boolean =>
    entry.owner === label && (forms.length > 1 || !accepts(offer, liveDefinitionOf(entry)));
  const read = Array.from(entries, (entry): EntryOffers => {
    return mayChange(entry) ? readSites(objects, entry, records, offer.wanted) : readOwner(entry);
  });
  const owners = read.flatMap(({ owner }) => {
    if (owner.live!.owner !== label) return owner;
    if (owner.entry === offer.entry) return [];
    const isRemoved = desired.get(SERVICE_ENTRY)!.get(owner.entry) === undefined;
    return { ...owner, wanted: isRemoved ? [] : [liveDefinitionOf(owner.live!)] };
  });
  const { verdicts } = decideHost(
    read.map(({ state }) => state),
    [offer, ...owners, ...read.flatMap(({ others }) => others)],
    {
      ...REPLICA_POLICY,
      mayWrite,
      isGranted: (one, { live }) => one !== offer || live === undefined || mayJoin(live),
    },
  );
  return { offer, verdict: verdicts.get(offer)!, readsMembers: entries.values().some(mayChange) };
}
