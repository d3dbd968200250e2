/** The services of one site, for `pinnace fleet SITE`. */
import { portsOf, type ServiceSpec, specOf } from "../../admin/service_spec.ts";
import { listFirst } from "../../../base/util/text.ts";
import { mayHaveUnnamedBlocks } from "../../../sites/fleet/blocked.ts";
import { isLoopbackProblem } from "../../../sites/fleet/loopback.ts";
import { tunnelStateOf } from "../../../sites/fleet/query.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { type Fleet, type FleetSite, ownerOfSite } from "../../../base/model/fleet.ts";
import { MAX_DEAD_BACKENDS } from "../../../base/model/tunnel.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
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
  readonly state: "served" | "outdated" | "unconfirmed" | "blocked" | "withdrawn" | Fault;
}

/**
 * Why requests to a served entry may fail. All backends of an `unreachable` one are dead, and some of
 * a `degraded` one. `suspect` may have one of the site's dead backends.
 */
type Fault = "tunnelDown" | "unreachable" | "degraded" | "suspect" | "loopback";

/** The ServiceEntries that a receiver serves for a site, by `namespace/name`. */
export type ServedEntries = ReadonlyMap<string, ServiceSpec>;

/** The facts about one site that the fleet lacks. */
export interface SiteDetails {
  /** The site's entries, or the reason that they cannot be listed. */
  readonly entries: ServedEntries | string;
  /** Set if the entries are on their way to a cluster or a sink, which may have no version of them. */
  readonly isForwarded?: boolean;
  /** The quoted flags with which `pinnace grant` finds this receiver. */
  readonly receiverFlags: string;
}

export type ShowFleet = (
  fleet: Fleet,
  detailsOf: (site: FleetSite) => Promise<SiteDetails>,
) => Promise<void>;

export const SERVICE_COLUMNS: readonly Column[] = [
  { title: "NAME" },
  { title: "HOSTS" },
  { title: "PORTS" },
  { title: "STATE" },
];

/** The hosts and ports that a row names. The JSON has all. */
const MAX_NAMED = 3;

const STATE_CELLS: Readonly<Record<SiteService["state"], Cell>> = {
  served: cell("served", "good"),
  outdated: cell("an earlier version is served, see above", "warn"),
  unconfirmed: cell("served, perhaps in an earlier version; see `pinnace status`", "warn"),
  blocked: cell("blocked, see above", "bad"),
  withdrawn: cell("withdrawn, see SHARED HOSTS", "warn"),
  tunnelDown: cell("served, but the site's tunnel is down", "bad"),
  unreachable: cell("served, but no backend answers; see above", "bad"),
  degraded: cell("served, but a backend does not answer; see above", "warn"),
  suspect: cell("served, perhaps with a backend that does not answer; see above", "warn"),
  loopback: cell("served with a loopback endpoint, see above", "warn"),
};

/** Rejects with an AdminError or a SideError. */
export async function fetchEntries(options: Located, site: FleetSite): Promise<ServedEntries> {
  const { objects } = await runningSide(options, undefined, SERVICE_ENTRY);
  const shared = new Set(site.sharedHosts?.entries.map(({ entry }) => entry));
  const own = objects.filter(({ source, resource }) =>
    source === ownerOfSite(site) || shared.has(resource.name)
  );
  return new Map(own.map(({ resource }) => [resource.name, specOf(resource) ?? {}]));
}

/** Adds the entries that the site shares with their owner, and those that its problems name. */
export function listServices(
  site: FleetSite,
  served: ServedEntries,
  isForwarded = false,
): SiteService[] {
  const parts = new Map(site.sharedHosts?.entries.map((part) => [part.entry, part]));
  const blocked = new Set(blockedEntries(site));
  const names = new Set([...served.keys(), ...parts.keys(), ...blocked]);
  const isPartial = mayHaveUnnamedBlocks(site);
  const stateOf = (name: string): SiteService["state"] => {
    if (blocked.has(name)) return served.has(name) && !isForwarded ? "outdated" : "blocked";
    if (parts.get(name)?.state === "withdrawn") return "withdrawn";
    return faultOf(site, name, served.get(name) ?? {}) ?? (isPartial ? "unconfirmed" : "served");
  };
  return [...names].sort().map((name) => {
    const spec = served.get(name) ?? { hosts: parts.get(name)?.hosts ?? [] };
    return { name, hosts: spec.hosts ?? [], ports: portsOf(spec), state: stateOf(name) };
  });
}

function faultOf(site: FleetSite, name: string, spec: ServiceSpec): Fault | undefined {
  if (site.problems.some((one) => one.subject === name && isLoopbackProblem(one))) {
    return "loopback";
  }
  if (tunnelStateOf(site) === "down") return "tunnelDown";
  const dead = site.tunnel?.deadBackends?.map(({ port }) => port) ?? [];
  if (dead.length === 0) return undefined;
  const ports = spec.endpoints?.flatMap((one) => Object.values(one.ports ?? {}));
  if (ports?.some((port) => dead.includes(port))) {
    return ports.every((port) => dead.includes(port)) ? "unreachable" : "degraded";
  }
  const knowsAll = ports !== undefined && !dead.includes(undefined) &&
    dead.length < MAX_DEAD_BACKENDS;
  return knowsAll ? undefined : "suspect";
}

function blockedEntries({ problems }: FleetSite): string[] {
  const prefix = keyOf({ kind: SERVICE_ENTRY, name: "" });
  return problems.flatMap(({ kind, subject }) =>
    kind === "blocked" && subject?.startsWith(prefix) ? subject.slice(prefix.length) : []
  );
}

export function serviceRows(services: readonly SiteService[]): Cell[][] {
  return services.map(({ name, hosts, ports, state }) => [
    name,
    listFirst(hosts, MAX_NAMED),
    listFirst(ports, MAX_NAMED),
    STATE_CELLS[state],
  ]);
}
