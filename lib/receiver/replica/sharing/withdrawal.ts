/** Decides which endpoints of disconnected or unhealthy sites are withdrawn or restored. Does no I/O. */
import { type LiveObject, ownerNameOf } from "../../../sinks/kubernetes/objects.ts";
import { workloadsOf } from "./members.ts";
import { type Absences, failingSites, sitesToWithdraw } from "../../../model/shared_hosts.ts";
import { ObjectIndex } from "../../../sinks/kubernetes/object_index.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { isPrivateAddress } from "../../../model/private_address.ts";
import { isWithdrawn } from "../../../sinks/kubernetes/index_keys.ts";

/** An entry that several sites serve, or that has withdrawn endpoints. */
export interface SharedHost {
  readonly name: string;
  readonly bySite: ReadonlyMap<string, readonly LiveObject[]>;
}

export interface WithdrawalInput extends Absences {
  /** Whether a site's endpoints may stay withdrawn, although this replica would not withdraw them. */
  readonly mayStayWithdrawn: (site: string) => boolean;
}

export function findSharedHosts(objects: ObjectIndex): SharedHost[] {
  return objects.ofKind(SERVICE_ENTRY).flatMap((entry) => {
    // A site whose tunnel is down serves nothing, so it cannot stand in for another.
    const workloads = workloadsOf(objects, entry).filter(({ tunnel }) => !tunnel || tunnel.address);
    const bySite = Map.groupBy(workloads, (one) => ownerNameOf(one)!);
    return bySite.size > 1 || workloads.some(isWithdrawn) ? [{ name: entry.name, bySite }] : [];
  }).toArray();
}

/** Returns the WorkloadEntries that are withdrawn and should not be, or the reverse. */
export function planWithdrawal({ bySite }: SharedHost, input: WithdrawalInput): LiveObject[] {
  const { absent, mayStayWithdrawn } = input;
  const isAway = (site: string) =>
    absent.has(site) || (mayStayWithdrawn(site) && bySite.get(site)!.some(isWithdrawn));
  const withdrawn = sitesToWithdraw(new Set(bySite.keys()), new Set(bySite.keys().filter(isAway)));
  const remaining = [...bySite].filter(([site]) => !withdrawn.has(site));
  const failing = failingSites(remaining, ({ isUnhealthy }) => isUnhealthy === true);
  return [...bySite].flatMap(([site, workloads]) => {
    if (!withdrawn.has(site) && !failing.has(site)) return workloads.filter(isWithdrawn);
    const isDue = absent.has(site) || failing.has(site);
    return isDue ? workloads.filter((one) => !isWithdrawn(one)) : [];
  });
}

/** Returns the sites that have each private address which more than one of them uses. */
export function findSameAddresses({ bySite }: SharedHost): [address: string, sites: string[]][] {
  const endpoints = [...bySite].flatMap(([site, workloads]) =>
    workloads.map((one) => ({ site, spec: JSON.parse(one.spec) }))
  ).filter(({ spec }) => isPrivateAddress(String(spec.address)));
  const byPlace = Map.groupBy(endpoints, ({ spec }) => `${spec.network} ${spec.address}`);
  return [...byPlace.values()].flatMap((all): [string, string[]][] => {
    const sites = new Set(all.map(({ site }) => site));
    return sites.size > 1 ? [[all[0]!.spec.address, [...sites].sort()]] : [];
  });
}
