/**
 * Builds the catalogue, which lists the services of a snapshot as xDS clients see them. Each
 * catalogue is derived from the previous one, and unchanged services keep their object identity.
 *
 * A local service comes from its service record, with lowercase hosts and any endpoints that
 * merging added to its ServiceEntry. A remote service comes from its ServiceEntry alone. If several
 * services declare a host, the first by key owns it.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { isSeenBy } from "../model/audience.ts";
import { canonicalJson } from "../base/canonical_json.ts";
import type { Resource } from "../model/resource.ts";
import { runThrough } from "../base/run_through.ts";
import type { Service } from "../model/service.ts";
import type { Settings } from "../model/settings.ts";
import { type Snapshot } from "../snapshot/snapshot.ts";
import { DestinationIndex, foreignHosts } from "./rules/destination_index.ts";
import type {
  Catalogue,
  Elsewhere,
  ServedService,
  Traffic,
  ViewContext,
} from "./served_service.ts";
import { knownService } from "./known_service.ts";
import { hasUsualPort, straysOf } from "./rules/unmatched_virtual_services.ts";
import { TrafficRules } from "./rules/traffic_rules.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import { touchedIn, writtenIn } from "./touched.ts";
import { Workloads } from "./workloads.ts";
import { writtenOf } from "./zero_weighted.ts";

const ENTRIES = "ServiceEntry";

/** Number of services processed between yields. */
const STRIDE = 20;

/** Placeholder key for all routes that have no service. No service has this key. */
const STRAY = "";

/** A service and the resources it was read from. */
interface Known {
  readonly entry: Resource;
  readonly record: Resource | undefined;
  readonly written: Resource | undefined;
  readonly service: Service;
}

/** Builds catalogues incrementally from successive snapshots. */
export class Catalogues {
  readonly #known = new Map<string, Known>();
  /** Sorted keys of the services that declare each host. The first one owns the host. */
  readonly #owners = new Map<string, string[]>();
  readonly #traffic: TrafficRules;
  readonly #workloads = new Workloads();
  readonly #aims = new DestinationIndex();
  /** Keys of services with a workload selector. */
  readonly #selecting = new Set<string>();
  /** Keys of services with HTTP on port 80. */
  readonly #usual = new Set<string>();
  /** Keys of the unmatched VirtualServices in the catalogue. */
  #strayKeys: ReadonlySet<string> = new Set();
  /** Keys that changed since the last catalogue. */
  readonly #stale = new Set<string>();
  readonly #reach: SidecarScope | undefined;
  #snapshot: Snapshot | undefined;
  #catalogue: Catalogue | undefined;

  /** Without a scope, clients see every service. */
  constructor(reach?: SidecarScope) {
    this.#reach = reach;
    this.#traffic = new TrafficRules(reach?.client);
  }

  /**
   * Builds the catalogue of a snapshot. Returns the previous object if nothing relevant changed.
   * Yields every few services, and may be abandoned at any yield without losing progress.
   */
  *making(snapshot: Snapshot): Generator<void, Catalogue> {
    if (this.#snapshot === snapshot) return this.#catalogue!;
    const context = contextOf(snapshot.settings, this.#catalogue?.context);
    const hosts = this.#traffic.take(snapshot.collections, context);
    for (const host of hosts) {
      for (const key of this.#owners.get(host) ?? [STRAY]) this.#stale.add(key);
    }
    const namespaces = this.#workloads.take(snapshot);
    for (const key of namespaces.size === 0 ? [] : this.#selecting) {
      if (namespaces.has(this.#known.get(key)!.service.namespace)) this.#stale.add(key);
    }
    // The host index cannot track overlaps between wildcard hosts and wildcard rules.
    if (hosts.some((host) => host.includes("*"))) this.#staleAll();
    let read = 0;
    // Re-read stale keys too: an abandoned build may have read a change that has since been
    // reverted.
    for (const key of touchedBy(snapshot, this.#snapshot).union(this.#stale)) {
      this.#update(key, snapshot);
      if (++read % STRIDE === 0) yield;
    }
    this.#spread();
    const catalogue = this.#next(context);
    this.#stale.clear();
    this.#snapshot = snapshot;
    return this.#catalogue = catalogue;
  }

  /** Builds the catalogue of a snapshot without yielding. */
  of(snapshot: Snapshot): Catalogue {
    return runThrough(this.making(snapshot));
  }

  #next(context: ViewContext): Catalogue {
    const before = this.#catalogue;
    const stale = this.#stale;
    if (before !== undefined && stale.size === 0 && before.context === context) return before;
    const made: [string, ServedService][] = [];
    const serve = (key: string) => {
      const had = stale.has(key) ? undefined : before?.services.get(key);
      const served = had ?? this.#serve(key);
      if (served !== undefined) made.push([key, served]);
    };
    const strays = this.#strays(context, before);
    if (this.#reach === undefined) [...this.#known.keys()].sort().forEach(serve);
    else this.#serveReached(this.#reach, strays, serve);
    made.push(...strays.map((one): [string, ServedService] => [one.key, one]));
    if (this.#reach !== undefined || strays.length > 0) made.sort(([a], [b]) => (a < b ? -1 : 1));
    return { services: new Map(made), context };
  }

  /** Serves the services in scope and every service that their routes lead to. */
  #serveReached(
    { sees }: SidecarScope,
    strays: readonly ServedService[],
    serve: (key: string) => void,
  ): void {
    const seen = [...this.#known].filter(([, { service: { namespace, hosts } }]) =>
      hosts.some((host) => sees(namespace, host))
    );
    const keys = new Set(seen.map(([key]) => key));
    const addAims = (key: string) => {
      for (const host of this.#aims.of(key)) {
        const owner = this.#owners.get(host)?.[0];
        if (owner !== undefined) keys.add(owner);
      }
    };
    for (const { key } of strays) addAims(key);
    // Set iteration also visits the keys added during the loop.
    for (const key of keys) {
      serve(key);
      addAims(key);
    }
  }

  /** Returns route-only entries for hosts that have no service. Reuses unchanged entries. */
  #strays(context: ViewContext, before: Catalogue | undefined): readonly ServedService[] {
    const { sees, client } = this.#reach ?? {};
    const all = straysOf({
      rules: this.#traffic,
      homes: {
        hosts: () => this.#owners.keys(),
        at: (host) => this.#ownerOf(host),
        usual: this.#usual.size > 0,
      },
      domain: context.domain,
      ...(client?.namespace === undefined ? {} : { client: client.namespace }),
    });
    const served = all.filter(({ service: { namespace, hosts } }) =>
      sees === undefined || hosts.some((host) => sees(namespace, host))
    );
    const keys = new Set(served.map(({ key }) => key));
    for (const key of this.#strayKeys) if (!keys.has(key)) this.#aims.set(key, []);
    this.#strayKeys = keys;
    return served.map(({ key, service, traffic }): ServedService => {
      const one = { key, service, traffic: this.#aim(key, [], traffic), routesOnly: true } as const;
      const had = before?.services.get(key);
      return had !== undefined && isDeepStrictEqual(had, one) ? had : one;
    });
  }

  #ownerOf(host: string): Service | undefined {
    const owner = this.#owners.get(host)?.[0];
    return owner === undefined ? undefined : this.#known.get(owner)!.service;
  }

  /** Returns undefined if other services own all of its hosts. */
  #serve(key: string): ServedService | undefined {
    const granted = this.#granted(key);
    if (granted.hosts.length === 0) return undefined;
    const { namespace, workloadSelector } = granted;
    const selected = workloadSelector && this.#workloads.select(namespace, workloadSelector);
    const service = selected === undefined
      ? granted
      : { ...granted, endpoints: [...granted.endpoints, ...selected] };
    return { key, service, traffic: this.#aim(key, service.hosts, this.#traffic.of(service)) };
  }

  /** Returns the service with only the hosts that it owns. */
  #granted(key: string): Service {
    const { service } = this.#known.get(key)!;
    const hosts = service.hosts.filter((host) => this.#owners.get(host)?.[0] === key);
    return hosts.length === service.hosts.length ? service : { ...service, hosts };
  }

  #aim(key: string, own: readonly string[], traffic: Traffic): Traffic {
    const foreign = foreignHosts(traffic, own);
    this.#aims.set(key, foreign);
    if (foreign.length === 0) return traffic;
    const elsewhere = foreign.flatMap((host): [string, Elsewhere][] => {
      const owner = this.#owners.get(host)?.[0];
      if (owner === undefined) return [];
      const other = this.#granted(owner);
      const { subsets, policies } = this.#traffic.of(other);
      return [[host, { service: other, subsets, ...(policies === undefined ? {} : { policies }) }]];
    });
    return { ...traffic, elsewhere: new Map(elsewhere) };
  }

  /** Marks every service that routes to a stale service as stale too. */
  #spread(): void {
    for (const key of [...this.#stale]) {
      for (const host of this.#known.get(key)?.service.hosts ?? []) this.#staleAt(host);
    }
  }

  #staleAt(host: string): void {
    for (const key of this.#aims.at(host)) this.#stale.add(key);
  }

  #staleAll(): void {
    for (const key of this.#known.keys()) this.#stale.add(key);
  }

  #update(key: string, snapshot: Snapshot): void {
    const entry = snapshot.collections.get(ENTRIES)!.get(key);
    const foreign = snapshot.origins?.get(ENTRIES)?.get(key) !== undefined;
    const record = foreign ? undefined : snapshot.services.get(key);
    const written = writtenOf(ENTRIES, key, snapshot);
    const had = this.#known.get(key);
    if (had?.entry === entry && had?.record === record && had?.written === written) return;
    this.#forget(key);
    const service = entry && knownService(entry, record, written);
    if (service === undefined || !this.#isExported(service)) return;
    this.#known.set(key, { entry: entry!, record, written, service });
    if (service.workloadSelector !== undefined) this.#selecting.add(key);
    if (hasUsualPort(service)) this.#usual.add(key);
    this.#stale.add(key);
    for (const host of new Set(service.hosts)) {
      const owners = this.#owners.get(host) ?? [];
      for (const other of owners) this.#stale.add(other);
      this.#owners.set(host, [...owners, key].sort());
    }
  }

  /** Services that are not exported to the clients must not take hosts from those that are. */
  #isExported(service: Service): boolean {
    const namespace = this.#reach?.client?.namespace;
    return namespace === undefined || isSeenBy(service, namespace);
  }

  #forget(key: string): void {
    const had = this.#known.get(key);
    if (had === undefined) return;
    this.#known.delete(key);
    this.#selecting.delete(key);
    this.#usual.delete(key);
    this.#aims.set(key, []);
    this.#stale.add(key);
    for (const host of new Set(had.service.hosts)) {
      const left = this.#owners.get(host)!.filter((owner) => owner !== key);
      if (left.length === 0) this.#owners.delete(host);
      else this.#owners.set(host, left);
      for (const other of left) this.#stale.add(other);
      this.#staleAt(host);
    }
  }
}

/** Returns the keys of services that may differ between two snapshots. */
function touchedBy(snapshot: Snapshot, before: Snapshot | undefined): Set<string> {
  return new Set([
    ...touchedIn(snapshot.collections.get(ENTRIES), before?.collections.get(ENTRIES)),
    ...touchedIn(snapshot.services, before?.services),
    ...writtenIn(ENTRIES, snapshot, before),
    ...touchedIn(snapshot.origins?.get(ENTRIES), before?.origins?.get(ENTRIES)),
  ]);
}

/** Returns the view context for the settings, reusing `before` if it is equal. */
function contextOf({ defaults, envoy }: Settings, before: ViewContext | undefined): ViewContext {
  const { namespace, domain } = defaults;
  const context = { namespace, domain, envoy };
  return canonicalJson(context) === canonicalJson(before) ? before! : context;
}
