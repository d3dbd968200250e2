/** Collects for a report what a preview cannot read from the objects that a sink is sent. */
import type { Description, ReportedKeys } from "../../../base/model/description.ts";
import type { ReportAudience } from "../../../base/model/fleet.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { CacheByIdentities, cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { MAX_REPORT_BYTES } from "../../../sites/fleet/report.ts";
import { HASH_LENGTH, hashOfService } from "../../../sites/fleet/reported_keys.ts";
import { type AilingService, type CheckResults, unhealthyAddresses } from "../../admin/checks.ts";
import { fileKeysOf, hasFileKeys } from "../../admin/description/file_keys.ts";

/** No report has room for more, so the others are not read. */
const MAX_SERVICES = Math.floor(MAX_REPORT_BYTES / HASH_LENGTH);

/** Each report, which is built every second, reads the checks of these services. */
const MAX_AILING = 100;

/** An idle edge must not visit its services. */
const known = new CacheByIdentities<ReportedKeys>();

export function reportKeys(
  records: Collection,
  entries: NonNullable<ReportAudience["entries"]>,
  ailing: readonly AilingService[],
  checks: Pick<CheckResults, "endpoints"> | undefined,
): ReportedKeys {
  const groups = known.get([records, entries], () => groupKeys(records, entries));
  const unhealthy = ailing.slice(0, MAX_AILING)
    .map(({ name }) => [name, unhealthyAddresses(checks!.endpoints(name))] as const)
    .filter(([, addresses]) => addresses.length > 0);
  return unhealthy.length === 0 ? groups : { ...groups, unhealthy: Object.fromEntries(unhealthy) };
}

function groupKeys(
  records: Collection,
  entries: NonNullable<ReportAudience["entries"]>,
): ReportedKeys {
  const sent = records.runs().values().flatMap(withKeysIn).filter(({ name }) => entries.get(name))
    .take(MAX_SERVICES + 1).toArray();
  const described = sent.slice(0, MAX_SERVICES).map(describe).filter(({ text }) => text !== "{}");
  const groups = Array.from(Map.groupBy(described, ({ text }) => text), ([text, all]) => ({
    keys: JSON.parse(text) as Description,
    services: all.map(({ hash }) => hash).join(""),
  }));
  return { groups, ...(sent.length > MAX_SERVICES && { isCut: true }) };
}

const withKeysIn = cachedByIdentity((run: readonly Resource[]) => run.filter(hasFileKeys));

const describe = cachedByIdentity((record: Resource) => ({
  hash: hashOfService(record.name),
  text: JSON.stringify(fileKeysOf(record)),
}));
