/**
 * A member may share its entry's name with another source's service. When it takes over a host, the
 * entry needs another name, or the host would be lost with its owner. Does no I/O.
 */
import { accepts, hostsOf, type HostState, type Offer } from "../../hosts/offer.ts";
import type { Resource } from "../../model/resource.ts";
import { editEntry } from "../../snapshot/endpoints.ts";
import { decodeEntry } from "../../wire/decode_entry.ts";
import { contentHash } from "../../wire/hash.ts";

/** Of `namespace/name`. It leaves room for the suffix in a name that Kubernetes allows. */
const MAX_PREFIX_LENGTH = 200;

const SUFFIX = /-shared-[0-9a-f]+$/;

/** It stays in the site's namespace, where its rules apply. */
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

/** Whether the offer's site serves its hosts as a member, or already under the substitute name. */
export function mayUseSubstitute(offer: Offer, current: readonly HostState[]): boolean {
  if (namesakeOf(offer, current) === undefined) return false;
  return current.some((state) =>
    state.owner === offer.site
      ? sharesHost(offer, state) && state.entry === substituteNameOf(offer)
      : state.members.has(offer.site) && accepts(offer, state.definition)
  );
}

/** Whether the offer is a new name for an entry that its site owns. */
export function renamesOwnEntry(offer: Offer, current: readonly HostState[]): boolean {
  return current.some((state) =>
    state.owner === offer.site && sharesHost(offer, state) &&
    state.entry !== substituteNameOf(offer)
  );
}

/** `entry` must be decodable, unless it has that name. */
export function withName(entry: Resource, name: string): Resource {
  return entry.name === name ? entry : editEntry({ ...entry, name }, decodeEntry(entry)!, {});
}

function sharesHost(offer: Offer, { definition }: HostState): boolean {
  return hostsOf(offer).some((host) => definition.hosts.includes(host));
}
