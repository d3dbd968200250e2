/** Describes shared hosts, for the commands and the pages. The results are not escaped. */
import type { HostEntry, HostPart, HostSummary } from "../../base/model/fleet.ts";

const LOCAL = "the receiver's configuration";

export function describeHosts({ hosts, hostCount }: HostEntry): string {
  return listOfTotal(hosts, hostCount);
}

export function describeOwner({ owner }: HostEntry): string {
  return owner ?? LOCAL;
}

export function describeRole({ state, reason }: HostPart): string {
  return reason === undefined ? state : `${state} (${reason})`;
}

export function describeWithdrawn({ withdrawnSites, withdrawn }: HostSummary): string {
  const named = withdrawnSites.map(({ name = LOCAL, reason }) => `${name} (${reason})`);
  return listOfTotal(named, withdrawn);
}

function listOfTotal(first: readonly string[], total: number): string {
  return first.join(", ") + (total > first.length ? ` and ${total - first.length} more` : "");
}
