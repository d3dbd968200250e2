/** The services of one site, for `pinnace fleet SITE`. */
import { portsOf, type ServiceSpec, specOf } from "../../admin/service_spec.ts";
import { listFirst } from "../../../base/util/text.ts";
import { blockedServices, mayHaveUnnamedBlocks } from "../../../sites/fleet/blocked.ts";
import { isLoopbackProblem } from "../../../sites/fleet/loopback.ts";
import { movingServices } from "../../../sites/fleet/reported_services.ts";
import { tunnelStateOf } from "../../../sites/fleet/harm.ts";
import { type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import { SOURCE_LABEL, sourceLabel } from "../../../core/convert/source_label.ts";
import { clusterShareOf, serviceOf } from "../../../base/model/cluster_move.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { readWorkloadLabels } from "../../../base/wire/entry_head.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import {
  type HealthEndpoint,
  healthLabel,
  type HealthState,
  type JudgedEntry,
  selectedBy,
  type ServiceHealth,
  serviceHealth,
} from "../../../sites/fleet/service_health.ts";
import { describeShares, healthWith, type Shares, sharesAt } from "../../../sites/fleet/shares.ts";
import type { Style } from "../output/terminal.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Located } from "../admin/locate.ts";
import { runningSide } from "../diff/side.ts";
import { type Cell, cell, type Column } from "../output/text_table.ts";

export interface SiteService {
  /** `namespace/name`. */
  readonly name: string;
  readonly hosts: readonly string[];
  readonly ports: readonly string[];
  /**
   * `outdated` is served, but its newest version is blocked. `unconfirmed` is served, and may be one
   * of the blocked objects that the fleet does not name. The states of {@link Fault} are served too.
   */
  readonly state:
    | "served"
    | "outdated"
    | "unconfirmed"
    | "blocked"
    | "moving"
    | "withdrawn"
    | Fault;
  /** The health of the site's own backends. Absent if the entry is not served. */
  readonly health?: ServiceHealth;
  /** Set for a served entry with `toCluster`. */
  readonly shares?: Shares;
}

/**
 * Why requests to a served entry may fail. All backends of an `unreachable` one are dead, and some of
 * a `degraded` one. `suspect` may have one of the site's dead backends.
 */
type Fault = "tunnelDown" | "unreachable" | "degraded" | "suspect" | "loopback";

export type ServedEntry = ServiceSpec & Pick<JudgedEntry, "annotations">;

export type NamedWorkload = HealthEndpoint & { readonly name: string };

/** The ServiceEntries that a receiver serves for a site, by `namespace/name`. */
export type ServedEntries = ReadonlyMap<string, ServedEntry>;

/** The facts about one site that the fleet lacks. */
export interface SiteDetails {
  /** The site's entries, or the reason that they cannot be listed. */
  readonly entries: ServedEntries | string;
  /** Set if the entries are on their way to a cluster or a sink, which may have no version of them. */
  readonly isForwarded?: boolean;
  /** The quoted flags with which `pinnace grant` finds this receiver. */
  readonly receiverFlags: string;
  /** The quoted flags with which kubectl finds the receiver's cluster, if they are known. */
  readonly kubectlFlags?: string;
}

export const SERVICE_COLUMNS: readonly Column[] = [
  { title: "NAME" },
  { title: "HOSTS" },
  { title: "PORTS" },
  { title: "STATE" },
  { title: "TRAFFIC" },
  { title: "HEALTH" },
];

/** The hosts and ports that a row names. The JSON has all. */
const MAX_NAMED = 3;

const STATE_CELLS: Readonly<Record<SiteService["state"], Cell>> = {
  served: cell("served", "good"),
  outdated: cell("partly served: a change is blocked, see above", "warn"),
  unconfirmed: cell("served, perhaps in an earlier version; see `pinnace status`", "warn"),
  blocked: cell("blocked, see above", "bad"),
  moving: cell("moving: the old site still serves it", "plain"),
  withdrawn: cell("withdrawn, see SHARED HOSTS", "warn"),
  tunnelDown: cell("served", "plain"),
  unreachable: cell("served", "plain"),
  degraded: cell("served", "plain"),
  suspect: cell("served", "plain"),
  loopback: cell("served with a loopback endpoint, see above", "warn"),
};

const HEALTH_STYLES: Readonly<Record<HealthState, Style>> = {
  failing: "bad",
  degraded: "warn",
  suspect: "warn",
  unchecked: "dim",
  healthy: "good",
};

/** Rejects with an AdminError or a SideError. */
export async function fetchEntries(options: Located, site: FleetSite): Promise<ServedEntries> {
  const { objects } = await runningSide(options, undefined, SERVICE_ENTRY);
  const shared = new Set(site.sharedHosts?.entries.map(({ entry }) => entry));
  const own = objects.filter(({ source, resource }) =>
    source === ownerOfSite(site) || shared.has(resource.name)
  );
  const entries = new Map(own.map(({ resource }): [string, ServedEntry] => {
    const spec: ServiceSpec = specOf<ServiceSpec>(resource) ?? {};
    const annotations = decodeEntry(resource)?.annotations;
    return [resource.name, { ...spec, annotations }];
  }));
  return await withWorkloads(entries, async () => {
    const { objects: workloads } = await runningSide(options, undefined, WORKLOAD_ENTRY);
    return workloads.map(({ resource }) => ({
      ...specOf<HealthEndpoint>(resource),
      labels: Object.fromEntries(readWorkloadLabels(resource.bytes)),
      name: resource.name,
    }));
  });
}

/** Gives each entry with a selector the endpoints that it selects. */
export async function withWorkloads(
  entries: ServedEntries,
  read: () => Promise<readonly NamedWorkload[]>,
): Promise<ServedEntries> {
  if (!entries.values().some(({ workloadSelector }) => workloadSelector)) return entries;
  const byNamespace = Map.groupBy(await read(), ({ name }) => namespaceOf(name));
  return new Map(
    entries.entries().map(([name, entry]): [string, ServedEntry] => {
      if (entry.workloadSelector === undefined) return [name, entry];
      const endpoints = selectedBy(entry, byNamespace.get(namespaceOf(name)) ?? []);
      return [name, { ...entry, endpoints }];
    }),
  );
}

/** Adds the entries that the site shares with their owner, and those that its problems name. */
export function listServices(
  site: FleetSite,
  served: ServedEntries,
  isForwarded = false,
): SiteService[] {
  const parts = new Map(site.sharedHosts?.entries.map((part) => [part.entry, part]));
  const blocked = new Set(blockedServices(site).keys());
  const moving = new Set(movingServices(site.report?.health));
  const names = new Set([...served.keys(), ...parts.keys(), ...blocked, ...moving]);
  const isPartial = mayHaveUnnamedBlocks(site);
  const stateOf = (name: string, health?: ServiceHealth): SiteService["state"] => {
    if (blocked.has(name)) return served.has(name) && !isForwarded ? "outdated" : "blocked";
    if (moving.has(name) && !served.has(name)) return "moving";
    if (parts.get(name)?.state === "withdrawn") return "withdrawn";
    return faultOf(site, name, health) ?? (isPartial ? "unconfirmed" : "served");
  };
  return [...new Set(names.values().map(serviceOf))].sort().map((name) => {
    const entry = served.get(name);
    const spec = entry ?? { hosts: parts.get(name)?.hosts ?? [] };
    const toCluster = clusterShareOf(entry?.annotations ?? {});
    const shares = toCluster === undefined
      ? undefined
      : sharesAt(site, name, toCluster, entry!.ports);
    const health = entry && healthWith(shares, healthAt(site, name, entry));
    const state = stateOf(name, health);
    return {
      name,
      hosts: spec.hosts ?? [],
      ports: portsOf(spec),
      state,
      ...(health && { health }),
      ...(shares && { shares }),
    };
  });
}

/** Leaves out the endpoints that other sites have in a shared entry. */
function healthAt(site: FleetSite, name: string, entry: ServedEntry): ServiceHealth {
  const own = sourceLabel(ownerOfSite(site));
  const endpoints = entry.endpoints?.filter(({ labels }) =>
    (labels?.[SOURCE_LABEL] ?? own) === own
  );
  return serviceHealth(name, { ...entry, endpoints: endpoints ?? [] }, () => ({ site }));
}

function faultOf(site: FleetSite, name: string, health?: ServiceHealth): Fault | undefined {
  if (site.problems.some((one) => one.subject === name && isLoopbackProblem(one))) {
    return "loopback";
  }
  const state = health?.state;
  if (state === "failing") return tunnelStateOf(site) === "down" ? "tunnelDown" : "unreachable";
  return state === "degraded" || state === "suspect" ? state : undefined;
}

export function serviceRows(services: readonly SiteService[]): Cell[][] {
  return services.map(({ name, hosts, ports, state, health, shares }) => [
    name,
    listFirst(hosts, MAX_NAMED),
    listFirst(ports, MAX_NAMED),
    STATE_CELLS[state],
    shares === undefined ? "" : describeShares(shares),
    health === undefined ? "" : healthCell(health),
  ]);
}

function healthCell({ state, reason }: ServiceHealth): Cell {
  const text = reason === undefined ? healthLabel(state) : `${healthLabel(state)}: ${reason}`;
  return cell(text, HEALTH_STYLES[state]);
}
