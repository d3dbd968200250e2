/**
 * Some problems of a site arise only after a single receiver has accepted its objects: at istiod,
 * or in a cluster. This file attributes those to their sites, so that the fleet has them too.
 */
import type { Finding } from "../../../base/model/finding.ts";
import { ISTIOD_GONE, type SiteProblem } from "../../../base/model/fleet.ts";
import type { BlockedObject } from "../../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { toleratedProblems } from "../../../sites/fleet/tolerated.ts";

export interface DeliveryFacts {
  readonly origins: Snapshot["origins"];
  /** The sources whose changes wait for an istiod that is gone. */
  readonly withoutIstiod: ReadonlySet<string>;
  readonly sinks: { findings(): readonly Finding[]; blockedObjects(): readonly BlockedObject[] };
}

/** Returns the problems by source. A blocked object is left out, because its source is told. */
export function deliveryProblems(
  { origins, withoutIstiod, sinks }: DeliveryFacts,
): Map<string | undefined, SiteProblem[]> {
  const blocked = new Set(sinks.blockedObjects().map(({ name }) => name));
  const altered = sinks.findings().flatMap((finding) => {
    const { severity, subject: name, message: reason, hint: remedy = "" } = finding;
    if (severity !== "warning" || name === undefined || blocked.has(name)) return [];
    const standIn = finding.machinesStandIn && { machinesStandIn: finding.machinesStandIn };
    return { kind: SERVICE_ENTRY, name, reason, remedy, isAltered: true, ...standIn };
  });
  const bySource = Map.groupBy(altered, ({ kind, name }) => sourceOf(origins, kind, name));
  const problems = new Map(bySource.entries().map(([name, own]) => [name, toleratedProblems(own)]));
  for (const source of withoutIstiod) problems.getOrInsert(source, []).push(ISTIOD_GONE);
  return problems;
}
