/** Collects what an edge knows of each service that a sink is sent, for its report. */
import { BLOCK_CODES, Blocks } from "../../../base/model/blocks.ts";
import type { BackendCounts } from "../../../base/model/check_results.ts";
import type { ReportAudience, ReportedHealth, ReportedService } from "../../../base/model/fleet.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { CacheByIdentities, cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { lacksEndpoints } from "../../../base/wire/entry_head.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { groupServices } from "../../../sites/fleet/reported_services.ts";
import { hasOptedOut } from "../../../sites/tunnel/marks.ts";
import { drainedIn, hasDrain } from "../../admin/drained.ts";

export interface ServiceEvidence {
  /** The records of the edge's own services. */
  readonly records: Collection | undefined;
  /** The counts of backends, for each service that has a check. */
  readonly checked: ReadonlyMap<string, BackendCounts> | undefined;
}

/** A report is built every second, and an idle edge must not visit its services for that. */
const known = new CacheByIdentities<ReportedHealth>();

const ABSENT = {};

export function reportServices(
  evidence: ServiceEvidence,
  { entries, blocks = Blocks.NONE, tunnelProblems }: ReportAudience,
): ReportedHealth {
  if (entries === undefined) return groupServices(new Map(), 0);
  const { records = ABSENT, checked = ABSENT } = evidence;
  const health = known.get(
    [entries, records, checked, blocks],
    () => groupServices(collect(evidence, entries, blocks), entries.size),
  );
  const usesTunnel = tunnelProblems !== undefined;
  const direct = usesTunnel ? countDirect(entries) : 0;
  return direct > 0 ? { ...health, direct } : health;
}

function collect(
  { records, checked }: ServiceEvidence,
  entries: NonNullable<ReportAudience["entries"]>,
  blocks: Blocks,
): Map<string, ReportedService> {
  const services = new Map<string, ReportedService>();
  const add = (name: string, more: ReportedService): void => {
    if (entries.get(name) !== undefined) services.set(name, { ...services.get(name), ...more });
  };
  for (const [name, counts] of checked ?? []) add(name, counts);
  for (const name of records?.runs().flatMap(withDrainIn) ?? []) {
    if (checked?.has(name)) continue;
    const drained = drainedIn({ services: records! }, name, []).length;
    if (drained > 0) add(name, { drained });
  }
  for (const name of entries.runs().flatMap(emptyIn)) add(name, { isEmpty: true });
  for (const { kind, name, code } of blocks.listed) {
    if (kind === SERVICE_ENTRY && BLOCK_CODES[code].isRefusal) add(name, { isRefused: true });
  }
  return services;
}

const withDrainIn = cachedByIdentity((run: readonly Resource[]): readonly string[] =>
  run.filter(hasDrain).map(({ name }) => name)
);

const countDirect = cachedByIdentity((entries: NonNullable<ReportAudience["entries"]>): number =>
  entries.runs().flatMap(directIn).length
);

const directIn = cachedByIdentity((run: readonly Resource[]): readonly Resource[] =>
  run.filter((entry) => hasOptedOut(SERVICE_ENTRY, entry))
);

const emptyIn = cachedByIdentity((run: readonly Resource[]): readonly string[] =>
  run.filter(({ bytes }) => lacksEndpoints(bytes)).map(({ name }) => name)
);
