/** Finds the drained backends of an instance's own services, which their ServiceEntries omit. */
import { Buffer } from "node:buffer";
import type { Resource } from "../../base/model/resource.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { drainedEndpoints } from "../../core/convert/drain.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { EndpointHealth } from "./checks_schema.ts";

/** A record without this text is not worth parsing. */
const MARK = Buffer.from('"drain":true');

/**
 * Returns the addresses of the backends that get no traffic because of `drain`. `checks` are those
 * of the service, because `drain` is ignored while too few other backends are healthy.
 */
export function drainedIn(
  { services }: Pick<Snapshot, "services">,
  name: string,
  checks: readonly EndpointHealth[],
): readonly string[] {
  const record = services.get(name);
  if (record === undefined || !hasDrain(record)) return [];
  if (checks.length === 0) return drainedInRecord(record);
  return checks.filter(({ drained }) => drained).map(({ address }) => address);
}

/** Whether the record of a service has an endpoint with `drain`, which may be ignored. */
export function hasDrain({ bytes }: Resource): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(MARK);
}

const drainedInRecord = cachedByIdentity((record: Resource): readonly string[] => {
  const { service } = parseRecord(record);
  return Array.from(drainedEndpoints(service), ({ address }) => address);
});
