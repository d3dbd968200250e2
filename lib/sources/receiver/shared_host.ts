/**
 * Several sites can add their endpoints to one host. This file describes such a host and each
 * site's role in it for the fleet's reports, in the same way for a single receiver and for
 * replicas.
 */
import type { HostState, SiteName } from "../hosts/offer.ts";
import type { WithdrawalReason } from "../hosts/verdict.ts";
import type { HostRole, SharedHost } from "../../base/model/fleet.ts";

export function sharedHostOf(
  { entry, definition, owner, members }: HostState,
  withEndpoints: ReadonlySetLike<SiteName>,
  withdrawn: ReadonlyMap<SiteName, WithdrawalReason>,
  sent: Iterable<readonly [site: SiteName, entry: string]>,
): SharedHost {
  const roleOf = (site: SiteName): HostRole => {
    const reason = withdrawn.get(site);
    if (reason !== undefined) return { state: "withdrawn", reason };
    return { state: withEndpoints.has(site) ? "serving" : "empty" };
  };
  const sites = new Map([owner, ...members].map((site) => [site, roleOf(site)]));
  const ownNames = new Map([...sent].filter(([, name]) => name !== entry));
  return { entry, hosts: definition.hosts, owner, sites, ...(ownNames.size > 0 && { ownNames }) };
}
