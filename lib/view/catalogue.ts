/**
 * Builds the catalogue, which lists the services of a snapshot as xDS clients see them. Each
 * catalogue is derived from the previous one, and unchanged services keep their object identity.
 *
 * A local service comes from its service record, with lowercase hosts and any endpoints that
 * merging added to its ServiceEntry. A remote service comes from its ServiceEntry alone. If several
 * services declare a host, the first by key owns it.
 */
import { isDeepStrictEqual } from "node:util";
import { shortHostDomain } from "../model/full_host.ts";
import { isVisibleTo } from "../model/audience.ts";
import { canonicalJson } from "../base/canonical_json.ts";
import type { Resource } from "../model/resource.ts";
import { runToCompletion } from "../base/run_to_completion.ts";
import type { Service } from "../model/service.ts";
import type { Settings } from "../model/settings.ts";
import { type Snapshot } from "../snapshot/snapshot.ts";
import { DestinationIndex, foreignHosts } from "./rules/destination_index.ts";
import type {
  Catalogue,
  ExternalDestination,
  ServedService,
  Traffic,
  ViewContext,
} from "./served_service.ts";
import { readService } from "./read_service.ts";
import {
  hasDefaultHttpPort,
  unmatchedVirtualServices,
} from "./rules/unmatched_virtual_services.ts";
import { TrafficRules } from "./rules/traffic_rules.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import { changedManifests, changedNames } from "./changed_names.ts";
import { Workloads } from "./workloads.ts";
import { localManifest } from "./zero_weighted.ts";

const ENTRIES = "ServiceEntry";

/** Number of services processed between yields. */
const YIELD_INTERVAL = 20;

/** Placeholder key for all routes that have no service. No service has this key. */
const UNMATCHED_KEY = "";

/** A service and the resources it was read from. */
interface CachedService {
  readonly entry: Resource;
  readonly record: Resource | undefined;
  readonly manifest: Resource | undefined;
  readonly service: Service;
}

/** Builds catalogues incrementally from successive snapshots. */
export class CatalogueBuilder {
  readonly #services = new Map<string, CachedService>();
  /** Sorted keys of the services that declare each host. The first one owns the host. */
  readonly #owners = new Map<string, string[]>();
  readonly #traffic: TrafficRules;
  readonly #workloads = new Workloads();
  readonly #destinations = new DestinationIndex();
  /** Keys of services with a workload selector. */
  readonly #withSelector = new Set<string>();
  /** Keys of services with HTTP on port 80. */
  readonly #withHttpOn80 = new Set<string>();
  /** Keys of the unmatched VirtualServices in the catalogue. */
  #unmatchedKeys: ReadonlySet<string> = new Set();
  /** Keys that changed since the last catalogue. */
  readonly #stale = new Set<string>();
  readonly #scope: SidecarScope | undefined;
  #snapshot: Snapshot | undefined;
  #catalogue: Catalogue | undefined;

  /** Without a scope, clients see every service. */
  constructor(scope?: SidecarScope) {
    this.#scope = scope;
    this.#traffic = new TrafficRules(scope?.client);
  }

  /**
   * Builds the catalogue of a snapshot. Returns the previous object if nothing relevant changed.
   * Yields every few services, and may be abandoned at any yield without losing progress.
   */
  *buildSteps(snapshot: Snapshot): Generator<void, Catalogue> {
    if (this.#snapshot === snapshot) return this.#catalogue!;
    const context = contextOf(snapshot.settings, this.#catalogue?.context);
    const hosts = this.#traffic.update(snapshot.collections, context);
    for (const host of hosts) {
      for (const key of this.#owners.get(host) ?? [UNMATCHED_KEY]) this.#stale.add(key);
    }
    const namespaces = this.#workloads.update(snapshot);
    for (const key of namespaces.size === 0 ? [] : this.#withSelector) {
      if (namespaces.has(this.#services.get(key)!.service.namespace)) this.#stale.add(key);
    }
    // The host index cannot track overlaps between wildcard hosts and wildcard rules.
    if (hosts.some((host) => host.includes("*"))) this.#markAllStale();
    let read = 0;
    // Re-read stale keys too: an abandoned build may have read a change that has since been
    // reverted.
    for (const key of changedServices(snapshot, this.#snapshot).union(this.#stale)) {
      this.#update(key, snapshot);
      if (++read % YIELD_INTERVAL === 0) yield;
    }
    this.#propagateStale();
    const catalogue = this.#next(context);
    this.#stale.clear();
    this.#snapshot = snapshot;
    return this.#catalogue = catalogue;
  }

  /** Builds the catalogue of a snapshot without yielding. */
  build(snapshot: Snapshot): Catalogue {
    return runToCompletion(this.buildSteps(snapshot));
  }

  #next(context: ViewContext): Catalogue {
    const before = this.#catalogue;
    const stale = this.#stale;
    if (before !== undefined && stale.size === 0 && before.context === context) return before;
    const made: [string, ServedService][] = [];
    const serve = (key: string) => {
      const previous = stale.has(key) ? undefined : before?.services.get(key);
      const served = previous ?? this.#serve(key);
      if (served !== undefined) made.push([key, served]);
    };
    const unmatched = this.#unmatchedServices(context, before);
    if (this.#scope === undefined) [...this.#services.keys()].sort().forEach(serve);
    else this.#serveInScope(this.#scope, unmatched, serve);
    made.push(...unmatched.map((one): [string, ServedService] => [one.key, one]));
    if (this.#scope !== undefined || unmatched.length > 0) {
      made.sort(([a], [b]) => (a < b ? -1 : 1));
    }
    return { services: new Map(made), context };
  }

  /** Serves the services in scope and every service that their routes lead to. */
  #serveInScope(
    { sees }: SidecarScope,
    unmatched: readonly ServedService[],
    serve: (key: string) => void,
  ): void {
    const seen = [...this.#services].filter(([, { service: { namespace, hosts } }]) =>
      hosts.some((host) => sees(namespace, host))
    );
    const keys = new Set(seen.map(([key]) => key));
    const addDestinations = (key: string) => {
      for (const host of this.#destinations.hostsOf(key)) {
        const owner = this.#owners.get(host)?.[0];
        if (owner !== undefined) keys.add(owner);
      }
    };
    for (const { key } of unmatched) addDestinations(key);
    // Set iteration also visits the keys added during the loop.
    for (const key of keys) {
      serve(key);
      addDestinations(key);
    }
  }

  /** Returns route-only entries for hosts that have no service. Reuses unchanged entries. */
  #unmatchedServices(
    context: ViewContext,
    before: Catalogue | undefined,
  ): readonly ServedService[] {
    const { sees, client } = this.#scope ?? {};
    const all = unmatchedVirtualServices({
      rules: this.#traffic,
      services: {
        hosts: () => this.#owners.keys(),
        ownerOf: (host) => this.#ownerOf(host),
        hasHttpOn80: this.#withHttpOn80.size > 0,
      },
      domain: context.domain,
      ...(client?.namespace === undefined ? {} : { client: client.namespace }),
    });
    const served = all.filter(({ service: { namespace, hosts } }) =>
      sees === undefined || hosts.some((host) => sees(namespace, host))
    );
    const keys = new Set(served.map(({ key }) => key));
    for (const key of this.#unmatchedKeys) if (!keys.has(key)) this.#destinations.set(key, []);
    this.#unmatchedKeys = keys;
    return served.map(({ key, service, traffic }): ServedService => {
      const one = {
        key,
        service,
        traffic: this.#linkDestinations(key, [], traffic),
        routesOnly: true,
      } as const;
      const previous = before?.services.get(key);
      return previous !== undefined && isDeepStrictEqual(previous, one) ? previous : one;
    });
  }

  #ownerOf(host: string): Service | undefined {
    const owner = this.#owners.get(host)?.[0];
    return owner === undefined ? undefined : this.#services.get(owner)!.service;
  }

  /** Returns undefined if other services own all of its hosts. */
  #serve(key: string): ServedService | undefined {
    const granted = this.#withOwnedHosts(key);
    if (granted.hosts.length === 0) return undefined;
    const { namespace, workloadSelector } = granted;
    const selected = workloadSelector && this.#workloads.select(namespace, workloadSelector);
    const service = selected === undefined
      ? granted
      : { ...granted, endpoints: [...granted.endpoints, ...selected] };
    return {
      key,
      service,
      traffic: this.#linkDestinations(key, service.hosts, this.#traffic.of(service)),
    };
  }

  /** Returns the service with only the hosts that it owns. */
  #withOwnedHosts(key: string): Service {
    const { service } = this.#services.get(key)!;
    const hosts = service.hosts.filter((host) => this.#owners.get(host)?.[0] === key);
    return hosts.length === service.hosts.length ? service : { ...service, hosts };
  }

  #linkDestinations(key: string, own: readonly string[], traffic: Traffic): Traffic {
    const foreign = foreignHosts(traffic, own);
    this.#destinations.set(key, foreign);
    if (foreign.length === 0) return traffic;
    const elsewhere = foreign.flatMap((host): [string, ExternalDestination][] => {
      const owner = this.#owners.get(host)?.[0];
      if (owner === undefined) return [];
      const other = this.#withOwnedHosts(owner);
      const { subsets, policies } = this.#traffic.of(other);
      return [[host, { service: other, subsets, ...(policies === undefined ? {} : { policies }) }]];
    });
    return { ...traffic, elsewhere: new Map(elsewhere) };
  }

  /** Marks every service that routes to a stale service as stale too. */
  #propagateStale(): void {
    for (const key of [...this.#stale]) {
      for (const host of this.#services.get(key)?.service.hosts ?? []) this.#markCallersStale(host);
    }
  }

  #markCallersStale(host: string): void {
    for (const key of this.#destinations.callersOf(host)) this.#stale.add(key);
  }

  #markAllStale(): void {
    for (const key of this.#services.keys()) this.#stale.add(key);
  }

  #update(key: string, snapshot: Snapshot): void {
    const entry = snapshot.collections.get(ENTRIES)!.get(key);
    const foreign = snapshot.origins?.get(ENTRIES)?.get(key) !== undefined;
    const record = foreign ? undefined : snapshot.services.get(key);
    const manifest = localManifest(ENTRIES, key, snapshot);
    const previous = this.#services.get(key);
    if (
      previous?.entry === entry && previous?.record === record && previous?.manifest === manifest
    ) return;
    this.#forget(key);
    const service = entry && readService(entry, record, manifest);
    if (service === undefined || !this.#isExported(service)) return;
    this.#services.set(key, { entry: entry!, record, manifest, service });
    if (service.workloadSelector !== undefined) this.#withSelector.add(key);
    if (hasDefaultHttpPort(service)) this.#withHttpOn80.add(key);
    this.#stale.add(key);
    for (const host of new Set(service.hosts)) {
      const owners = this.#owners.get(host) ?? [];
      for (const other of owners) this.#stale.add(other);
      this.#owners.set(host, [...owners, key].sort());
    }
  }

  /** Services that are not exported to the clients must not take hosts from those that are. */
  #isExported(service: Service): boolean {
    const namespace = this.#scope?.client?.namespace;
    return namespace === undefined || isVisibleTo(service, namespace);
  }

  #forget(key: string): void {
    const previous = this.#services.get(key);
    if (previous === undefined) return;
    this.#services.delete(key);
    this.#withSelector.delete(key);
    this.#withHttpOn80.delete(key);
    this.#destinations.set(key, []);
    this.#stale.add(key);
    for (const host of new Set(previous.service.hosts)) {
      const left = this.#owners.get(host)!.filter((owner) => owner !== key);
      if (left.length === 0) this.#owners.delete(host);
      else this.#owners.set(host, left);
      for (const other of left) this.#stale.add(other);
      this.#markCallersStale(host);
    }
  }
}

/** Returns the keys of services that may differ between two snapshots. */
function changedServices(snapshot: Snapshot, before: Snapshot | undefined): Set<string> {
  return new Set([
    ...changedNames(snapshot.collections.get(ENTRIES), before?.collections.get(ENTRIES)),
    ...changedNames(snapshot.services, before?.services),
    ...changedManifests(ENTRIES, snapshot, before),
    ...changedNames(snapshot.origins?.get(ENTRIES), before?.origins?.get(ENTRIES)),
  ]);
}

/** Returns the view context for the settings, reusing `before` if it is equal. */
function contextOf({ defaults, envoy }: Settings, before: ViewContext | undefined): ViewContext {
  const context = { namespace: defaults.namespace, domain: shortHostDomain(defaults), envoy };
  return canonicalJson(context) === canonicalJson(before) ? before! : context;
}
