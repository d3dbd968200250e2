/** Lists the shared hosts of a cluster, for a replica and for `pinnace fleet`. Does no I/O. */
import type { SharedHost } from "../../../base/model/fleet.ts";
import { sharedHostOf } from "../../../sources/receiver/shared_host.ts";
import { parentOf } from "../../sink/live/objects.ts";
import type { SharedEntry } from "./withdrawal.ts";

/** Returns the hosts with a site that `hasLease` here, as a cluster may have several receivers. */
export function listSharedHosts(
  entries: readonly SharedEntry[],
  hasLease: (site: string) => boolean,
): SharedHost[] {
  return entries
    .map(({ offers: { state }, bySite, withdrawn }) => {
      const sent = bySite.entries()
        .map(([site, [first]]) => [site, parentOf(first!) ?? state.entry] as const);
      return sharedHostOf(state, bySite, withdrawn, sent);
    })
    .filter(({ sites }) => sites.keys().some(hasLease));
}
