/**
 * A merge does not revive a backend, so the edge goes on withdrawing the endpoints that fail their
 * checks. This withdraws those that the edge has reported, with the edge's own code.
 */
import { machinesName } from "../../../base/model/cluster_move.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { SiteReport } from "../../../base/model/fleet.ts";
import type { ShownObject } from "../../../base/model/preview.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { makeSnapshot, type Snapshot } from "../../../core/snapshot/snapshot.ts";
import { isPrimaryEntry } from "../../../core/safety/switch_weights.ts";
import { mappings } from "../../../kubernetes/sink/live/spec_summary.ts";
import { drainIgnoredForHealth } from "../../admin/ignored_drain.ts";
import { labelIfAllFailed, withdraw } from "../../health/withdraw.ts";

/** By service. */
export type UnhealthyAddresses = ReadonlyMap<string, readonly string[]>;

/** The problems name only the first few, and are all that an edge of 0.10.0 reports. */
export function unhealthyIn(report: SiteReport | undefined): UnhealthyAddresses {
  const { problems = [], keys } = report ?? {};
  return new Map([
    ...problems.flatMap(({ subject = "", unhealthy }) =>
      unhealthy ? [[subject, unhealthy] as const] : []
    ),
    ...Object.entries(keys?.unhealthy ?? {}),
  ]);
}

export function withoutUnhealthy(
  files: Snapshot,
  served: readonly ShownObject[],
  reported: UnhealthyAddresses,
): Snapshot {
  const entries = files.collections.get(SERVICE_ENTRY)!;
  const edited = failingIn(files, served, reported).flatMap(({ record, failed }) => {
    const own = entryNames(record).flatMap((name) => entries.get(name) ?? []);
    return own.filter((entry) => !isPrimaryEntry(entry)).flatMap((entry) => {
      const { edit = { record, entry } } = withdraw(record, entry, failed);
      return (labelIfAllFailed(edit, record, failed) ?? edit).entry ?? [];
    });
  });
  if (edited.length === 0) return files;
  const collections = new Map(files.collections).set(SERVICE_ENTRY, entries.patch(edited, []));
  return makeSnapshot({ ...files, collections });
}

/** Returns a finding for each `drain` that the edge would ignore because of those endpoints. */
export function drainsIgnoredForHealth(
  files: Snapshot,
  served: readonly ShownObject[],
  reported: UnhealthyAddresses,
): Finding[] {
  return failingIn(files, served, reported).flatMap(({ record, failed }) =>
    drainIgnoredForHealth(record, withdraw(record, undefined, failed).edit?.record) ?? []
  );
}

function failingIn(
  files: Snapshot,
  served: readonly ShownObject[],
  reported: UnhealthyAddresses,
): { readonly record: Resource; readonly failed: Map<number, number> }[] {
  return [...reported].flatMap(([subject, unhealthy]) => {
    const record = files.services.get(subject);
    if (record === undefined) return [];
    const names = entryNames(record);
    const live = served.filter(({ kind, name }) => kind === SERVICE_ENTRY && names.includes(name));
    const failed = failuresOf(record, unhealthy, live);
    return failed.size === 0 ? [] : [{ record, failed }];
  });
}

function entryNames({ name }: Resource): string[] {
  return [name, machinesName(name)];
}

/**
 * Returns the time of each unhealthy endpoint's last pass, by index. A report has no such times, but
 * an unhealthy endpoint is still served only if it was among the last to fail.
 */
function failuresOf(
  record: Resource,
  unhealthy: readonly string[],
  live: readonly ShownObject[],
): Map<number, number> {
  const { endpoints, healthCheck } = parseRecord(record).service;
  if (healthCheck === undefined) return new Map();
  const inService = live.flatMap(({ spec }) => mappings(spec.endpoints)).map((one) => one.address);
  const lastPass = (address: string) => inService.includes(address) ? Number.MAX_SAFE_INTEGER : 0;
  return new Map(
    endpoints.flatMap(({ address }, index) =>
      unhealthy.includes(address) ? [[index, lastPass(address)]] : []
    ),
  );
}
