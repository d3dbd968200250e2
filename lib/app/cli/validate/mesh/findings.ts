/** Reports what the clients of an Istio mesh lose, for `--as sidecar` and `--as ambient`. */
import { checkSplitHosts } from "../../../../core/config/split_hosts.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { ReadConfig } from "../../read_config.ts";
import type { CheckedKind } from "../audiences.ts";
import { ambientFindings, UNSEEN_CLUSTER } from "./ambient.ts";
import { entriesOf, place } from "./entries.ts";
import { gatewayFindings } from "./gateways.ts";
import { waypointLimits } from "./waypoint_limits.ts";
import { sidecarFindings } from "./sidecar.ts";

export function meshFindings(read: ReadConfig, chosen: readonly CheckedKind[] = []): Finding[] {
  const hasSidecars = chosen.includes("sidecar");
  const isAmbient = chosen.includes("ambient");
  if (read.result.settings === undefined || !(hasSidecars || isAmbient)) return [];
  const entries = entriesOf(read);
  const keyOf = ({ rule, subject, message }: Finding): string => `${rule} ${subject} ${message}`;
  const reported = new Set(read.findings.map(keyOf));
  const splitHosts = checkSplitHosts(entries).map(({ service, finding }) =>
    place(read, entries[service]!.owner, finding)
  );
  const shared = [...splitHosts, ...hasSidecars ? sidecarFindings(read, entries) : []];
  return [
    ...shared.filter((finding) => !reported.has(keyOf(finding))),
    ...isAmbient ? [...ambientFindings(read, entries), ...waypointLimits(read, entries)] : [],
    ...gatewayFindings(read, entries),
  ];
}

/** Returns lines on what the files cannot show. */
export function meshRemarks(chosen: readonly CheckedKind[] = []): string[] {
  return chosen.includes("ambient") ? [UNSEEN_CLUSTER] : [];
}
