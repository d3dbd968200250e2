/**
 * A lease assigns one of a single receiver's tunnel ports to a backend. This file indexes the
 * leases and the published ports by site and by stand-in (a backend's placeholder address), so that
 * a change at one site need not visit the ports of all other sites.
 */
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import { Readers } from "../../../../base/util/indexes/readers.ts";
import { cachedByIdentity } from "../../../../base/util/cached_by_identity.ts";
import type { PortLease } from "../../../../sites/tunnel/port_table.ts";
import { type BackendId, idOf, standInOf } from "./stand_ins.ts";

export const idOfLease: (lease: PortLease) => BackendId = cachedByIdentity(idOf);

export class PortBook {
  readonly #byPort = new Map<number, PortLease>();
  readonly #bySite = new Multimap<PortLease>();
  /**
   * The published ports, by site. A backend can stay published on a port whose lease has passed to
   * an interchangeable backend.
   */
  readonly #open = new Map<string, ReadonlyMap<BackendId, number>>();
  readonly #byStandIn = new Readers<string>();

  get size(): number {
    return this.#byPort.size;
  }

  has(port: number): boolean {
    return this.#byPort.has(port);
  }

  get(port: number): PortLease | undefined {
    return this.#byPort.get(port);
  }

  all(): MapIterator<PortLease> {
    return this.#byPort.values();
  }

  /** Returns all leases as they would be after {@link put}, in the order of their ports. */
  with(leases: readonly PortLease[]): PortLease[] {
    const byPort = new Map(leases.map((lease) => [lease.port, lease]));
    const kept = [...this.#byPort.values()].filter(({ port }) => !byPort.has(port));
    return [...kept, ...leases].sort((a, b) => a.port - b.port);
  }

  leasesOf(sites: Iterable<string>): PortLease[] {
    return [...sites].flatMap((site) => [...this.#bySite.get(site)]);
  }

  openOf(sites: Iterable<string>): Map<BackendId, number> {
    return new Map([...sites].flatMap((site) => [...this.#open.get(site) ?? []]));
  }

  /** Returns the sites that have a lease or a published port for any of these stand-ins. */
  sitesOf(standIns: Iterable<string>): Set<string> {
    return this.#byStandIn.of(standIns);
  }

  standInsOf(site: string): ReadonlySet<string> {
    return this.#byStandIn.keysOf(site);
  }

  /** Replaces the leases of these ports, and the published ports of `sites`. */
  put(
    sites: ReadonlySet<string>,
    leases: readonly PortLease[],
    open: ReadonlyMap<BackendId, number>,
  ): void {
    const changed = new Set(sites);
    for (const lease of leases) {
      const before = this.#byPort.get(lease.port);
      if (before === lease) continue;
      if (before !== undefined) this.#bySite.delete(before.site, before);
      this.#byPort.set(lease.port, lease);
      this.#bySite.add(lease.site, lease);
      changed.add(lease.site).add((before ?? lease).site);
    }
    for (const site of sites) this.#open.delete(site);
    for (const [site, own] of Map.groupBy(open, ([, port]) => this.#byPort.get(port)!.site)) {
      this.#open.set(site, new Map(own));
    }
    for (const site of changed) {
      const ids = [...this.leasesOf([site]).map(idOfLease), ...this.openOf([site]).keys()];
      this.#byStandIn.set(site, new Set(ids.map(standInOf)));
    }
  }
}
