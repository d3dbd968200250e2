/**
 * When a member takes over a shared host, its own ServiceEntry is served. Another source may
 * already use that entry's name for a different service. So that the host stays served, this file
 * gives the member's entry the substitute name `NAME-shared-HASH`. An offer is one site's entry.
 */
import { decideHost } from "../hosts/decide_host.ts";
import { accepts, type HostPolicy, hostsOf, type HostState, type Offer } from "../hosts/offer.ts";
import { entryOf, type HostDecision, type SiteVerdict, stateOf } from "../hosts/verdict.ts";
import type { Resource } from "../../base/model/resource.ts";
import { editEntry } from "../../core/snapshot/endpoints.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { contentHash } from "../../base/wire/hash.ts";

/** The length of `namespace/name` that a substitute keeps, so that Kubernetes allows the result. */
const MAX_PREFIX_LENGTH = 200;

const SUFFIX = /-shared-[0-9a-f]+$/;

/** Like {@link decideHost}, but an offer in the result may be a copy with another `entry`. */
export function decideWithSubstitutes<O extends Offer>(
  current: readonly HostState[],
  offers: readonly O[],
  policy: HostPolicy<O>,
  isFree: (name: string) => boolean,
): HostDecision<O> {
  const decision = decideHost(current, offers, policy);
  if (!policy.mergesSameName) return decision;
  const byName = Map.groupBy(current, ({ entry }) => entry);
  const renamed = offers
    .filter((offer) => namesakeOf(offer, byName.get(offer.entry) ?? []))
    .filter((offer) => needsSubstitute(offer, decision.verdicts.get(offer)!, current))
    .filter((offer) => isFree(substituteNameOf(offer)));
  if (renamed.length === 0) return decision;
  const withSubstitutes = (chosen: ReadonlySet<O>): O[] =>
    offers.map((one) => chosen.has(one) ? { ...one, entry: substituteNameOf(one) } : one);
  const result = decideHost(current, withSubstitutes(new Set(renamed)), policy);
  // The same change may have freed a name. Its site can take it now without losing the host.
  const taken = new Set(result.entries.map(({ owner }) => owner.entry));
  const needed = new Set(renamed.filter(({ entry }) => taken.has(entry)));
  if (needed.size === renamed.length) return result;
  return decideHost(result.entries.map(stateOf), withSubstitutes(needed), policy);
}

/** Returns the substitute name. It is in the site's namespace, where its rules apply. */
export function substituteNameOf({ site, entry }: Pick<Offer, "site" | "entry">): string {
  const prefix = entry.slice(0, MAX_PREFIX_LENGTH).replaceAll(".", "-");
  return `${prefix}-shared-${contentHash([site, entry])}`;
}

export function mayBeSubstitute(name: string): boolean {
  return SUFFIX.test(name);
}

/** Returns the entry of another site and for other hosts that has the offer's name. */
export function namesakeOf(offer: Offer, current: readonly HostState[]): HostState | undefined {
  return current.find((state) =>
    state.entry === offer.entry && state.owner !== offer.site && !sharesHost(offer, state)
  );
}

/** A site keeps its substitute to stay the owner. A member gets one only to keep its endpoints served. */
function needsSubstitute(
  offer: Offer,
  verdict: SiteVerdict<Offer>,
  current: readonly HostState[],
): boolean {
  if (entryOf(verdict)?.owner === offer) return false;
  return current.some((state) => {
    if (state.owner === offer.site) {
      return sharesHost(offer, state) && state.entry === substituteNameOf(offer);
    }
    const isMember = state.members.has(offer.site) && accepts(offer, state.definition);
    return isMember && verdict.is === "blocked" && offer.endpoints !== "none";
  });
}

/** Whether the offer is a new name for an entry that its site owns. */
export function renamesOwnEntry(offer: Offer, current: readonly HostState[]): boolean {
  return current.some((state) =>
    state.owner === offer.site && sharesHost(offer, state) &&
    state.entry !== substituteNameOf(offer)
  );
}

/** Returns an entry under a name. It must be decodable, unless it has that name already. */
export function withName(entry: Resource, name: string): Resource {
  return entry.name === name ? entry : editEntry({ ...entry, name }, decodeEntry(entry)!, {});
}

function sharesHost(offer: Offer, { definition }: HostState): boolean {
  return hostsOf(offer).some((host) => definition.hosts.includes(host));
}
