/**
 * A site may add a host to its ServiceEntry, together with a traffic rule that then loses a
 * conflict. Normally the entry would wait for its rule. But if the entry joins another site's
 * shared host, the owner's rules apply there, so the entry need not wait. This file finds the
 * losing rules that do not hold up their entry.
 */
import { hostsOfRuleSpec } from "../../base/model/full_host.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { addedHosts } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { trafficObjectOf } from "../../core/safety/resolve/host_changes.ts";
import type { ResourceChange, Surroundings } from "../../core/safety/resolve/resolve_set.ts";

/** Returns the new rules that lose a conflict, and are only for hosts that an edited entry joins. */
export function findJoiningRules(
  changes: readonly ResourceChange[],
  othersFor: Surroundings["othersFor"],
): Set<ResourceChange> {
  const losers = changes.filter(({ kind, delivered, cause }) =>
    RULE_KINDS.includes(kind) && delivered === undefined && cause?.code === "conflict"
  );
  if (losers.length === 0 || othersFor === undefined) return new Set();
  const gained = new Set(changes.flatMap(gainedHosts));
  const isJoined = (host: string): boolean =>
    gained.has(host) && othersFor(SERVICE_ENTRY, host).length > 0;
  return new Set(losers.filter(({ kind, desired }) => {
    const hosts = hostsOfRuleSpec(trafficObjectOf(kind, desired!).spec);
    return hosts.length > 0 && hosts.every(isJoined);
  }));
}

function gainedHosts({ kind, delivered, desired, cause }: ResourceChange): string[] {
  if (kind !== SERVICE_ENTRY || !delivered || !desired || cause !== undefined) return [];
  return addedHosts(delivered, desired);
}
