/**
 * Builds the catalogue, which lists the services of a snapshot as xDS clients see them. Each
 * catalogue is derived from the previous one, and unchanged services keep their object identity.
 *
 * A local service comes from its service record, with lowercase hosts and any endpoints that
 * merging added to its ServiceEntry. A remote service comes from its ServiceEntry alone.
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
import { DestinationIndex, routeHosts } from "./rules/destination_index.ts";
import type {
  Catalogue,
  ExternalDestination,
  HostGroup,
  ServedService,
  Traffic,
  ViewContext,
} from "./served_service.ts";
import { hostGroups } from "./host_groups.ts";
import { HostOwners } from "./host_owners.ts";
import { onAllPorts } from "./service_of_entry.ts";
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
  readonly #owners: HostOwners;
  /** The groups of each service, cached until the service is stale. */
  readonly #groups = new Map<string, readonly HostGroup[]>();
  /** The hosts that routes lead to. Tracked only with a scope, which they extend. */
  #destinationHosts: ReadonlySet<string> = new Set();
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
    this.#traffic = new TrafficRules(scope);
    this.#owners = new HostOwners(
      scope && {
        namespace: scope.client?.namespace,
        sees: scope.sees,
        isDestination: (host) => this.#destinationHosts.has(host),
      },
    );
  }

  /**
   * Builds the catalogue of a snapshot. Returns the previous object if nothing relevant changed.
   * Yields every few services, and may be abandoned at any yield without losing progress.
   */
  *buildSteps(snapshot: Snapshot): Generator<void, Catalogue> {
    if (this.#snapshot === snapshot) return this.#catalogue!;
    const context = contextOf(snapshot.settings, this.#scope, this.#catalogue?.context);
    const hosts = this.#traffic.update(snapshot.collections, context);
    for (const host of hosts) this.#markHostStale(host);
    if (hosts.length > 0) this.#stale.add(UNMATCHED_KEY);
    if (hosts.length > 0 && this.#scope !== undefined) this.#updateDestinationHosts();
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
    for (const key of stale) this.#groups.delete(key);
    const made = [...this.#unmatchedServices(context, before)];
    for (const key of this.#services.keys()) {
      const served = stale.has(key) ? this.#serve(key) : before?.services.get(key);
      if (served !== undefined) made.push(served);
    }
    made.sort((a, b) => (a.key < b.key ? -1 : 1));
    return { services: new Map(made.map((served) => [served.key, served])), context };
  }

  #updateDestinationHosts(): void {
    const hosts = this.#traffic.destinationHosts();
    for (const host of hosts.symmetricDifference(this.#destinationHosts)) this.#markHostStale(host);
    this.#destinationHosts = hosts;
  }

  /** Returns route-only entries for hosts that have no service. Reuses unchanged entries. */
  #unmatchedServices(
    context: ViewContext,
    before: Catalogue | undefined,
  ): readonly ServedService[] {
    const client = this.#scope?.client;
    const served = unmatchedVirtualServices({
      rules: this.#traffic,
      services: {
        hosts: () => this.#owners.hosts(),
        portsOf: (host) =>
          this.#owners.isCallable(host)
            ? this.#owners.of(host).flatMap(({ ports }) => ports)
            : undefined,
        hasClusters: (host) => this.#owners.of(host).length > 0,
        hasHttpOn80: this.#withHttpOn80.values().some((key) =>
          this.#services.get(key)!.service.hosts.some((host) => this.#owners.isCallable(host))
        ),
      },
      domain: context.domain,
      ...(client?.namespace === undefined ? {} : { client: client.namespace }),
    });
    const keys = new Set(served.map(({ key }) => key));
    for (const key of this.#unmatchedKeys) if (!keys.has(key)) this.#destinations.set(key, []);
    this.#unmatchedKeys = keys;
    return served.map(({ key, service, traffic }): ServedService => {
      const hosts = routeHosts(traffic);
      this.#destinations.set(key, hosts);
      const one = { key, service, traffic: this.#link(traffic, hosts), routesOnly: true } as const;
      const previous = before?.services.get(key);
      return previous !== undefined && isDeepStrictEqual(previous, one) ? previous : one;
    });
  }

  /** Returns undefined if the service serves none of its hosts. */
  #serve(key: string): ServedService | undefined {
    const groups = this.#groupsOf(key);
    const outside = groups.map(outsideHosts);
    this.#destinations.set(key, [...new Set(outside.flat())]);
    if (groups.length === 0) return undefined;
    const { namespace, workloadSelector } = groups[0]!.service;
    const selected = workloadSelector && this.#workloads.select(namespace, workloadSelector);
    const served = groups.map(({ service, traffic, ...rest }, index): ServedService => ({
      key,
      service: selected === undefined ? service : {
        ...service,
        endpoints: [
          ...service.endpoints,
          ...selected.map((one) => onAllPorts(one, service.ports)),
        ],
      },
      traffic: this.#link(traffic, outside[index]!),
      ...rest,
      ...(index === 0 ? {} : { secondary: true }),
    }));
    return served.length === 1 ? served[0]! : { ...served[0]!, otherGroups: served.slice(1) };
  }

  #groupsOf(key: string): readonly HostGroup[] {
    const groups = this.#groups.get(key) ??
      hostGroups(key, this.#services.get(key)!.service, this.#owners, this.#traffic);
    this.#groups.set(key, groups);
    return groups;
  }

  /** Adds the services of these destination hosts to the traffic. */
  #link(traffic: Traffic, hosts: readonly string[]): Traffic {
    if (hosts.length === 0) return traffic;
    const elsewhere = hosts.flatMap((host): [string, ExternalDestination][] => {
      const [first, ...others] = this.#owners.of(host).map(({ key }) =>
        this.#groupsOf(key).find(({ service }) => service.hosts.includes(host))!
      );
      if (first === undefined) return [];
      const { service, traffic: { subsets, policies } } = first;
      const more = others.length === 0 ? {} : { otherPorts: others.map((one) => one.service) };
      return [[host, { service, subsets, ...(policies && { policies }), ...more }]];
    });
    return { ...traffic, elsewhere: new Map(elsewhere) };
  }

  #markHostStale(host: string): void {
    for (const key of this.#owners.declaring(host)) this.#stale.add(key);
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
    this.#owners.add(key, service);
    for (const host of service.hosts) this.#markHostStale(host);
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
    this.#owners.remove(key, previous.service);
    for (const host of previous.service.hosts) {
      this.#markHostStale(host);
      this.#markCallersStale(host);
    }
  }
}

/** Returns the destination hosts that the group does not serve, or not on all their ports. */
function outsideHosts({ service, traffic, allPorts }: HostGroup): string[] {
  const hosts = routeHosts(traffic);
  return allPorts === undefined ? hosts.filter((host) => !service.hosts.includes(host)) : hosts;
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
function contextOf(
  { defaults, envoy }: Settings,
  scope: SidecarScope | undefined,
  before: ViewContext | undefined,
): ViewContext {
  const clientNamespace = scope?.client?.namespace;
  const context = {
    namespace: defaults.namespace,
    ...(clientNamespace === undefined ? {} : { clientNamespace }),
    domain: shortHostDomain(defaults),
    envoy,
  };
  return canonicalJson(context) === canonicalJson(before) ? before! : context;
}
