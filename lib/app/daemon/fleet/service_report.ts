/** Collects what an edge knows of each service that a sink is sent, for its report. */
import { BLOCK_CODES, Blocks } from "../../../base/model/blocks.ts";
import type { BackendCounts } from "../../../base/model/check_results.ts";
import { serviceOf } from "../../../base/model/cluster_move.ts";
import type { ReportAudience, ReportedHealth, ReportedService } from "../../../base/model/fleet.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { DeadBackend } from "../../../base/model/tunnel.ts";
import { CacheByIdentities, cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { lacksEndpoints, readEndpointAddresses } from "../../../base/wire/entry_head.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { shareIn } from "../../../core/snapshot/services.ts";
import { groupServices, namedServices } from "../../../sites/fleet/reported_services.ts";
import { fromDeadBackends } from "../../../sites/fleet/service_health.ts";
import { hasOptedOut } from "../../../sites/tunnel/marks.ts";
import { drainedIn, hasDrain } from "../../admin/drained.ts";
import { hasIdleMachines } from "../idle_machines.ts";

export interface ServiceEvidence {
  /** The records of the edge's own services. */
  readonly records: Collection | undefined;
  /** The counts of backends, for each service that has a check. */
  readonly checked: ReadonlyMap<string, BackendCounts> | undefined;
  /** The backends that the sink's tunnels cannot reach. */
  readonly deadBackends?: readonly DeadBackend[] | undefined;
}

type Entries = NonNullable<ReportAudience["entries"]>;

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
  if (tunnelProblems === undefined) return health;
  const direct = countDirect(entries);
  // A health check has the last word, so that one failure does not change the report twice.
  const dead = deadServices(entries, evidence.deadBackends ?? [])
    .filter((name) => !evidence.checked?.has(name) && !namedServices(health).get(name)?.isRefused)
    .filter((name) => !isIdleAt({ entries, blocks }, name))
    .length;
  return { ...health, ...(direct > 0 && { direct }), ...(dead > 0 && { dead }) };
}

/** A report leaves out the failures of machines that get no traffic from the sink's cluster. */
export function isIdleAt(
  { entries, blocks = Blocks.NONE }: Pick<ReportAudience, "entries" | "blocks">,
  name: string,
): boolean {
  const entry = entries?.get(name);
  return hasIdleMachines(name, entry && shareIn(entry), [blocks]);
}

/** The last result of {@link deadServices} for a set of entries. */
const knownDead = new WeakMap<Entries, { readonly targets: string; readonly names: string[] }>();

/** Returns the names of the tunnelled entries that have only dead backends. */
function deadServices(entries: Entries, backends: readonly DeadBackend[]): readonly string[] {
  if (backends.length === 0) return [];
  const targets = backends.map(({ target }) => target).join();
  const last = knownDead.get(entries);
  if (last?.targets === targets) return last.names;
  const isDead = (entry: Resource): boolean =>
    fromDeadBackends(decodeEntry(entry)?.entry ?? {}, backends)?.state === "failing" &&
    !hasOptedOut(SERVICE_ENTRY, entry);
  // This saves decoding most entries.
  const mayBeDead = ({ bytes }: Resource): boolean =>
    (readEndpointAddresses(bytes) ?? []).some((address) => targets.includes(address.toLowerCase()));
  const names = entries.runs().flat().filter(mayBeDead).filter(isDead).map(({ name }) => name);
  knownDead.set(entries, { targets, names });
  return names;
}

function collect(
  { records, checked }: ServiceEvidence,
  entries: Entries,
  blocks: Blocks,
): Map<string, ReportedService> {
  const services = new Map<string, ReportedService>();
  const add = (name: string, more: ReportedService): void => {
    if (entries.get(name) !== undefined) services.set(name, { ...services.get(name), ...more });
  };
  for (const [name, counts] of checked ?? []) {
    const isAiling = counts.unhealthy || counts.isFailingOpen;
    if (!isAiling || !isIdleAt({ entries, blocks }, name)) add(name, counts);
  }
  for (const name of records?.runs().flatMap(withDrainIn) ?? []) {
    if (checked?.has(name)) continue;
    const drained = drainedIn({ services: records! }, name, []).length;
    if (drained > 0) add(name, { drained });
  }
  for (const name of entries.runs().flatMap(emptyIn)) add(name, { isEmpty: true });
  for (const { kind, name, code } of blocks.listed) {
    if (kind !== SERVICE_ENTRY) continue;
    if (BLOCK_CODES[code].isRefusal) add(serviceOf(name), { isRefused: true });
    if (code === "moving") add(serviceOf(name), { isMoving: true });
  }
  return services;
}

const withDrainIn = cachedByIdentity((run: readonly Resource[]): readonly string[] =>
  run.filter(hasDrain).map(({ name }) => name)
);

const countDirect = cachedByIdentity((entries: Entries): number =>
  entries.runs().flatMap(directIn).length
);

const directIn = cachedByIdentity((run: readonly Resource[]): readonly Resource[] =>
  run.filter((entry) => hasOptedOut(SERVICE_ENTRY, entry))
);

const emptyIn = cachedByIdentity((run: readonly Resource[]): readonly string[] =>
  run.filter(({ bytes }) => lacksEndpoints(bytes)).map(({ name }) => name)
);
