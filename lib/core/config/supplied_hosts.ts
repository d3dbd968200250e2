/** Lists the hosts that the sources of a configuration may supply. */
import type { Settings } from "../../base/model/settings.ts";
import type { SuppliedHosts } from "../../base/model/supplied_hosts.ts";
import { sourceKinds } from "./settings/include.ts";

export function suppliedHosts({ pull }: Settings): SuppliedHosts[] {
  return pull.flatMap((entry) =>
    sourceKinds.hostsOf(entry).map((pattern) => ({ source: entry.url, pattern }))
  );
}
