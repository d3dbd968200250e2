/** Finds the box whose configuration a cluster has, and keeps a second box from replacing it. */
import { type Rival, RIVAL_REFRESH, RIVAL_REFUSAL } from "../../../fleet/rival.ts";
import type { Box } from "../../../model/tunnel.ts";
import type { EndStatus } from "../../../net/grpc/push_stream.ts";
import { parseLabel } from "../../../server/session/duplicate_streams.ts";
import type { LeaseRecord, LeaseRecords } from "../lease_records.ts";
import { ANNOTATIONS, type Claim, claimedName } from "../lease_rules.ts";
import type { TunnelContext } from "./context.ts";
import { tunnelLeaseName } from "./records.ts";

export function servedBox(records: LeaseRecords, source: string): Box | undefined {
  // A source that has joined or left a site has both Leases.
  const names = [undefined, "any"].map((memberOf) => claimedName({ owner: source, memberOf }));
  const takenAt = ({ spec }: LeaseRecord): number => Date.parse(spec.acquireTime ?? "") || 0;
  const own = names.flatMap((name) => records.get(name) ?? []);
  const [newest] = own.sort((a, b) => takenAt(b) - takenAt(a));
  const label = parseLabel(newest?.stream);
  return label && { process: label.process, digest: newest!.report?.box?.digest };
}

/** Refuses a claim while another process has the source's tunnel, and records that for the fleet. */
export async function refuseRival(
  { directory, leases }: TunnelContext,
  claim: Claim,
  signal: AbortSignal,
): Promise<EndStatus | undefined> {
  const { holder, process } = directory.records.get(tunnelLeaseName(claim.name))?.tunnel ?? {};
  if (holder === undefined || process === undefined) return undefined;
  if (process === claim.label?.process) return undefined;
  const name = claimedName(claim);
  const recordedAt = directory.records.get(name)?.rival?.at ?? -Infinity;
  if (directory.now - recordedAt < RIVAL_REFRESH) return RIVAL_REFUSAL;
  const rival: Rival = {
    process: claim.label?.process,
    instance: claim.instance,
    at: directory.now,
  };
  const lease = await leases.get(name, signal);
  if (lease === undefined) return RIVAL_REFUSAL;
  const annotations = { ...lease.metadata.annotations, [ANNOTATIONS.rival]: JSON.stringify(rival) };
  // After a conflict, the rival's next attempt is recorded.
  await leases.store({ ...lease, metadata: { ...lease.metadata, annotations } }, signal);
  return RIVAL_REFUSAL;
}
