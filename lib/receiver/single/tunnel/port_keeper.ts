/** Keeps a single receiver's port table. A port is open and its role saved before it is published. */
import type { Clock } from "../../../base/clock.ts";
import { formatHostPort } from "../../../base/host_port.ts";
import type { BlockCause } from "../../../model/blocks.ts";
import type { TunnelSettings } from "../../../model/tunnel.ts";
import type { StateFile } from "../../../store/state_file.ts";
import {
  type PortLease,
  type PortRules,
  PortTable,
  QUARANTINE,
} from "../../../tunnel/port_table.ts";
import type { Roles } from "../../../tunnel/roles.ts";
import { splitTarget } from "../../../tunnel/targets.ts";
import type { SiteHost } from "./sent_hosts.ts";
import { type Backend, type BackendId, idOf } from "./stand_ins.ts";
import type { PortFailure } from "../../../tunnel/transport/route_ports.ts";

export interface PortKeeperOptions {
  readonly settings: TunnelSettings;
  readonly clock: Pick<Clock, "now">;
  readonly file: Pick<StateFile<PortLease>, "load" | "save" | "check">;
  /** Listens on exactly these ports. Resolves with those that it cannot open. */
  readonly listen: (leases: readonly PortLease[]) => Promise<ReadonlyMap<number, PortFailure>>;
}

/** The backends of one endpoint. */
type Endpoint = readonly BackendId[];

type Lookup = (id: BackendId) => Backend | undefined;

export interface Demand {
  /** The newest endpoints of all sources. */
  readonly wanted: readonly Endpoint[];
  /** The endpoints of the snapshots that are served, which may be held, staged or pinned. */
  readonly served: readonly Endpoint[];
  /** The roles of all those backends. */
  readonly roles: Roles;
  readonly hosts: Iterable<SiteHost>;
  /** Whether every consumer has dropped the endpoints that are no longer served. */
  readonly isDelivered: boolean;
}

export interface Ports {
  readonly open: ReadonlyMap<BackendId, number>;
  readonly refused: ReadonlyMap<Endpoint, BlockCause>;
}

interface Draft {
  readonly table: PortTable;
  readonly refused: Map<Endpoint, BlockCause>;
  readonly failures: ReadonlyMap<number, PortFailure>;
}

/** The time that proxies get to drop the endpoints of a lost table, in milliseconds. */
export const RECOVERY_DELAY = 2 * 60_000;

/** A port stays open this long after its last use, as proxies learn later than istiod. Milliseconds. */
const LINGER = 10_000;

/** Bounds one update if other programs hold much of the range. */
const MAX_BIND_ROUNDS = 32;

export const TABLE_LOST: BlockCause = {
  code: "unwritable",
  reason: "the receiver's table of tunnel ports is lost, damaged or from a backup",
  remedy: "wait: tunnelled endpoints return two minutes after all of the receiver's sinks and " +
    "peers have dropped their old ports",
};

const NOT_SAVED: BlockCause = {
  code: "unwritable",
  reason: "the receiver cannot save its table of tunnel ports",
  remedy: "make the receiver's store writable",
};

export class PortKeeper {
  readonly #options: PortKeeperOptions;
  readonly #ids = new WeakMap<PortLease, BackendId>();
  /** While the store fails, the saved ones may have other targets of the same roles. */
  #leases: readonly PortLease[] = [];
  #open: Ports["open"] = new Map();
  #unusedSince = new Map<PortLease, number>();
  /** The current role of each port whose lease has none. */
  #unconfirmed = new Map<PortLease, { readonly role: string; readonly since: number }>();
  /** Set while proxies may have ports that the table lacks. Infinite until they are withdrawn. */
  #recoversAt: number | undefined;

  constructor(options: PortKeeperOptions) {
    this.#options = options;
  }

  get isRecovering(): boolean {
    return this.#recoversAt !== undefined;
  }

  /** `isExpected` says that the store has tunnelled objects, and `isCopy` that it is a backup. */
  async load(store: { readonly isExpected: boolean; readonly isCopy: boolean }): Promise<void> {
    const { file, clock } = this.#options;
    const leases = await file.load();
    if (leases === undefined ? store.isExpected : leases.length === 0 || store.isCopy) {
      this.#recoversAt = Infinity;
      await file.save([]); // makes a restart wait too
    }
    // Neither downtime nor a change of the system's clock may shorten a quarantine.
    const latest = (leases ?? []).reduce((max, { releasedAt = 0 }) => Math.max(max, releasedAt), 0);
    const shift = clock.now() - latest;
    this.#leases = (leases ?? []).map((lease) =>
      lease.releasedAt === undefined ? lease : { ...lease, releasedAt: lease.releasedAt + shift }
    );
  }

  /** Calls must not overlap. */
  async update(demand: Demand): Promise<Ports> {
    if (await this.#mustWait(demand)) {
      return { open: new Map(), refused: new Map(demand.wanted.map((one) => [one, TABLE_LOST])) };
    }
    const backendOf = this.#lookup(demand.hosts);
    let draft = await this.#listen(demand, backendOf);
    if (!await this.#save(draft.table)) {
      draft = await this.#listen(demand, backendOf, NOT_SAVED);
      // The store retries the last table that it was given.
      await this.#options.file.save(draft.table.leases.length > 0 ? draft.table.leases : undefined);
    }
    this.#leases = draft.table.leases;
    const ports = this.#portsOf(draft, demand);
    this.#open = ports.open;
    return ports;
  }

  /** Drafts the next table and opens its ports, avoiding those that other programs hold. */
  async #listen(demand: Demand, backendOf: Lookup, frozenBy?: BlockCause): Promise<Draft> {
    const unusable = new Set<number>();
    for (let round = 1;; round++) {
      const { table, refused } = this.#draft(demand, backendOf, { unusable, frozenBy });
      const failures = await this.#options.listen(leasesInUse(table));
      const taken = [...failures].filter(([, { code }]) => code === "EADDRINUSE");
      if (taken.length === 0 || round === MAX_BIND_ROUNDS) return { table, refused, failures };
      for (const [port] of taken) unusable.add(port);
    }
  }

  async #save(table: PortTable): Promise<boolean> {
    if (!table.isChanged) return true;
    const { file } = this.#options;
    await file.save(table.leases);
    return await file.check();
  }

  /** Tells the backends that may be published from the others. */
  #portsOf({ table, refused, failures }: Draft, { wanted, served, roles }: Demand): Ports {
    const open = new Map<BackendId, number>();
    const failed = new Map<BackendId, BlockCause>();
    const rolesByPort = new Map<number, string>();
    for (const lease of leasesInUse(table)) {
      const failure = failures.get(lease.port);
      if (failure !== undefined) {
        failed.set(this.#idOf(lease), cannotListen(failure));
        continue;
      }
      open.set(this.#idOf(lease), lease.port);
      if (lease.role !== undefined) rolesByPort.set(lease.port, lease.role);
    }
    // A snapshot that is still served keeps a port that has passed to another backend of its role.
    const newest = new Set(wanted.flat());
    for (const id of served.flat()) {
      const port = this.#open.get(id);
      if (port === undefined || open.has(id) || newest.has(id)) continue;
      if (roles.has(id) && rolesByPort.get(port) === roles.get(id)) open.set(id, port);
    }
    for (const endpoint of wanted) {
      const cause = endpoint.map((id) => failed.get(id)).find(Boolean);
      if (cause !== undefined) refused.set(endpoint, cause);
    }
    return { open, refused };
  }

  async #mustWait({ isDelivered }: Demand): Promise<boolean> {
    if (this.#recoversAt === undefined) return false;
    const { clock, file } = this.#options;
    if (isDelivered) this.#recoversAt = Math.min(this.#recoversAt, clock.now() + RECOVERY_DELAY);
    if (clock.now() < this.#recoversAt) return true;
    this.#recoversAt = undefined;
    await file.save(this.#leases.length > 0 ? this.#leases : undefined);
    return false;
  }

  #draft(
    { wanted, served, roles, isDelivered }: Demand,
    backendOf: Lookup,
    limits: Pick<PortRules, "unusable" | "frozenBy">,
  ): Pick<Draft, "table" | "refused"> {
    const { settings, clock } = this.#options;
    const now = clock.now();
    const roleOf = byBackend(roles, backendOf);
    const table = new PortTable(this.#leases, { ...settings, ...limits, now, roleOf });
    const canSave = limits.frozenBy === undefined;
    if (canSave) this.#confirmRoles(table, roles, now);
    table.dropChangedRoles();
    const assign = (endpoints: readonly Endpoint[]): [Endpoint, BlockCause][] => {
      const known = endpoints.filter((ids) => ids.length > 0 && ids.every(backendOf));
      return [...Map.groupBy(known, ([id]) => backendOf(id!)!.site)].flatMap(([site, own]) => [
        ...table.assign(
          site,
          new Map(own.map((ids) => [ids, ids.map((id) => backendOf(id)!.target)])),
        ),
      ]);
    };
    // The newest endpoints have the quota to themselves, so that a site at its limit can replace one.
    const refused = new Map(assign(wanted));
    const all = [...wanted, ...served];
    assign(all);
    const referenced = new Set(all.flat());
    const published = new Set(referenced.values().map((id) => this.#open.get(id)));
    const unused = this.#leases
      .filter((lease) => !referenced.has(this.#idOf(lease)) && !published.has(lease.port));
    this.#unusedSince = new Map(
      unused.map((lease) => [lease, this.#unusedSince.get(lease) ?? now]),
    );
    if (isDelivered && canSave) {
      table.release((lease) => now - (this.#unusedSince.get(lease) ?? now) >= LINGER);
    }
    return { table, refused };
  }

  /** A lease lacks a role if that has changed, or if 0.3.0 has stored it. */
  #confirmRoles(table: PortTable, roles: Roles, now: number): void {
    const before = this.#unconfirmed;
    this.#unconfirmed = new Map();
    for (const lease of this.#leases) {
      const role = roles.get(this.#idOf(lease));
      if (lease.role !== undefined || role === undefined) continue;
      const known = before.get(lease);
      const since = known?.role === role ? known.since : now;
      this.#unconfirmed.set(lease, { role, since });
      if (now - since >= QUARANTINE) table.confirmRole(lease.port, role);
    }
  }

  /** A backend is unknown if its site has not connected since the start, and it has no lease. */
  #lookup(hosts: Iterable<SiteHost>): Lookup {
    const leased = new Map(this.#leases.map((lease) => [this.#idOf(lease), lease]));
    const sent = new Map(Array.from(hosts, (one) => [one.standIn, one]));
    return (id) => {
      if (leased.has(id)) return leased.get(id);
      const { host: standIn, port } = splitTarget(id);
      const found = sent.get(standIn);
      return found && { site: found.site, target: formatHostPort(found.host, port) };
    };
  }

  #idOf(lease: PortLease): BackendId {
    const id = this.#ids.get(lease) ?? idOf(lease);
    this.#ids.set(lease, id);
    return id;
  }
}

function byBackend(roles: Roles, backendOf: Lookup): NonNullable<PortRules["roleOf"]> {
  const byName = new Map<string, string>();
  for (const [id, role] of roles) {
    const backend = backendOf(id);
    if (backend !== undefined) byName.set(`${backend.site} ${backend.target}`, role);
  }
  return (site, target) => byName.get(`${site} ${target}`);
}

function leasesInUse(table: PortTable): PortLease[] {
  return table.leases.filter(({ site, target, port }) => table.portOf(site, target) === port);
}

function cannotListen({ message }: PortFailure): BlockCause {
  return {
    code: "unwritable",
    reason: `the receiver cannot open a tunnel port: ${message}`,
    remedy:
      "`receive.tunnel` must name an address of the receiver's machine, and ports that it can open",
  };
}
