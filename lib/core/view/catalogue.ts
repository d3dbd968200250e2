/**
 * Builds the catalogue, which lists the services of a snapshot as xDS clients see them. Each
 * catalogue is derived from the previous one, and unchanged services keep their object identity.
 *
 * A local service comes from its service record, with lowercase hosts and any endpoints that
 * merging added to its ServiceEntry. A remote service comes from its ServiceEntry alone.
 */
import { isDeepStrictEqual } from "node:util";
import { shortHostDomain } from "../../base/model/full_host.ts";
import { isVisibleTo } from "../../base/model/audience.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import type { Resource } from "../../base/model/resource.ts";
import { runToCompletion } from "../../base/util/run_to_completion.ts";
import { Relation } from "../../base/util/indexes/relation.ts";
import { sortedMapOf, withValues } from "../../base/util/sorted_map.ts";
import type { Service } from "../../base/model/service.ts";
import type { Settings } from "../../base/model/settings.ts";
import { placeOf } from "../snapshot/port_order.ts";
import { type Snapshot } from "../snapshot/snapshot.ts";
import { routeHosts } from "./rules/route_hosts.ts";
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
import { OwnListeners } from "./own_listeners.ts";
import { onAllPorts } from "./service_of_entry.ts";
import { readService } from "./read_service.ts";
import { UnmatchedVirtualServices } from "./rules/unmatched_virtual_services.ts";
import { TrafficRules } from "./rules/traffic_rules.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import { changedManifests, changedNames } from "./changed_names.ts";
import { withoutMoves } from "./without_moves.ts";
import { Workloads } from "./workloads.ts";
import { localManifest } from "./zero_weighted.ts";

const ENTRIES = "ServiceEntry";

/** Number of services processed between yields. */
const YIELD_INTERVAL = 20;

/** Each changed wildcard is compared with every host. With more, all services are rebuilt. */
const MAX_WILDCARDS = 100;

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
  readonly #traffic: TrafficRules;
  readonly #workloads = new Workloads();
  readonly #ownListeners = new OwnListeners();
  /** From each key to the hosts outside it that it routes to. */
  readonly #destinations = new Relation();
  readonly #unmatched: UnmatchedVirtualServices;
  /** Keys that changed, and whose callers are not yet due. */
  readonly #stale = new Set<string>();
  /** Hosts whose rules, owners or ports changed, and that `#unmatched` has not seen yet. */
  readonly #changedHosts = new Set<string>();
  /** Keys that must be served again. */
  readonly #due = new Set<string>();
  /** Results that are not in `#served` yet. Undefined removes a key. */
  readonly #made = new Map<string, ServedService | undefined>();
  /** The snapshot that `#services` was last updated from, and the keys still to be read from it. */
  #reading: Snapshot | undefined;
  readonly #unread = new Set<string>();
  #served = sortedMapOf<ServedService>();
  readonly #scope: SidecarScope | undefined;
  /** The context of the last build, even an unfinished one. A new one invalidates rules and views. */
  #context: ViewContext | undefined;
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
        isDestination: (host) => this.#traffic.isDestination(host),
      },
    );
    this.#unmatched = new UnmatchedVirtualServices(this.#traffic, this.#owners);
  }

  /**
   * Builds the catalogue of a snapshot. Returns the previous object if nothing relevant changed.
   * Yields every few services, and may be abandoned at any yield without losing progress.
   */
  *buildSteps(published: Snapshot): Generator<void, Catalogue> {
    const snapshot = withoutMoves(published);
    if (this.#snapshot === snapshot) return this.#catalogue!;
    const context = this.#context = contextOf(snapshot.settings, this.#scope, this.#context);
    this.#updateRules(snapshot, context);
    // Selected endpoints do not affect a service's callers, so it is not stale.
    for (const key of this.#workloads.update(snapshot)) this.#due.add(key);
    for (const key of changedServices(snapshot, this.#reading)) this.#unread.add(key);
    const places = snapshot.portOrder?.envoy;
    for (const key of changedNames(places, this.#reading?.portOrder?.envoy)) this.#due.add(key);
    this.#reading = snapshot;
    yield* drain(this.#unread, (key) => this.#update(key, snapshot));
    this.#scheduleStale(context);
    yield* drain(this.#due, (key) => {
      this.#made.set(key, this.#services.has(key) ? this.#serve(key) : this.#serveRoutes(key));
    });
    const catalogue = this.#next(context);
    this.#snapshot = snapshot;
    return this.#catalogue = catalogue;
  }

  /** Builds the catalogue of a snapshot without yielding. */
  build(snapshot: Snapshot): Catalogue {
    return runToCompletion(this.buildSteps(snapshot));
  }

  #updateRules({ collections }: Snapshot, context: ViewContext): void {
    const { hosts, destinations } = this.#traffic.update(collections, context);
    for (const host of [...hosts, ...destinations]) {
      this.#markHostStale(host);
      this.#changedHosts.add(host);
    }
    const wildcards = new Set(hosts.filter((host) => host.startsWith("*")));
    for (const wildcard of wildcards.size > MAX_WILDCARDS ? ["*"] : wildcards) {
      for (const host of this.#owners.matching(wildcard)) this.#markHostStale(host);
    }
  }

  #scheduleStale(context: ViewContext): void {
    this.#propagateStale();
    for (const key of this.#unmatched.update(this.#changedHosts, context)) this.#due.add(key);
    for (const key of this.#stale) {
      this.#groups.delete(key);
      this.#due.add(key);
    }
    this.#stale.clear();
    this.#changedHosts.clear();
  }

  #next(base: ViewContext): Catalogue {
    const context = this.#ownListeners.update(base, this.#served, this.#made);
    const services = this.#served = withValues(this.#served, this.#made);
    this.#made.clear();
    const before = this.#catalogue;
    return before?.services === services && before.context === context
      ? before
      : { services, context };
  }

  /** Returns the route-only entry of an unmatched VirtualService, if the key has one. */
  #serveRoutes(key: string): ServedService | undefined {
    const unmatched = this.#unmatched.get(key);
    const hosts = unmatched === undefined ? [] : routeHosts(unmatched.traffic);
    this.#destinations.set(key, hosts);
    if (unmatched === undefined) return undefined;
    const { service, traffic } = unmatched;
    const one = { key, service, traffic: this.#link(traffic, hosts), routesOnly: true } as const;
    const previous = this.#served.get(key);
    return isDeepStrictEqual(previous, one) ? previous : one;
  }

  /** Returns undefined if the service serves none of its hosts. */
  #serve(key: string): ServedService | undefined {
    const { hosts } = this.#services.get(key)!.service;
    // A Sidecar may hide most services, so do not look up their rules.
    const isHidden = this.#scope && hosts.every((host) => this.#owners.of(host).length === 0);
    const groups = isHidden ? [] : this.#groupsOf(key);
    const outside = groups.map(outsideHosts);
    this.#destinations.set(key, [...new Set(outside.flat())]);
    if (groups.length === 0) return undefined;
    const selected = this.#workloads.select(key, groups[0]!.service);
    const place = placeOf(this.#reading!.portOrder?.envoy, key);
    const served = groups.map(({ service, traffic, ...rest }, index): ServedService => ({
      key,
      service: selected.length === 0 ? service : {
        ...service,
        endpoints: [
          ...service.endpoints,
          ...selected.map((one) => onAllPorts(one, service.ports)),
        ],
      },
      traffic: this.#link(traffic, outside[index]!),
      ...rest,
      ...(index === 0 ? {} : { secondary: true }),
      ...(place !== undefined && { place }),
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
    for (const { key } of this.#owners.declaring(host)) this.#stale.add(key);
  }

  /** Marks every service that routes to a stale service as stale too. */
  #propagateStale(): void {
    for (const key of [...this.#stale]) {
      for (const host of this.#services.get(key)?.service.hosts ?? []) this.#markCallersStale(host);
    }
  }

  #markCallersStale(host: string): void {
    for (const key of this.#destinations.keysOf(host)) this.#stale.add(key);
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
    const read = entry && readShared(entry, record, manifest);
    const service = read && this.#isExported(read.service) ? read.service : undefined;
    if (!haveSameClaims(previous?.service, service)) {
      for (const one of [previous?.service, service]) {
        for (const host of one?.hosts ?? []) this.#changedHosts.add(host);
      }
    }
    if (service === undefined) return;
    this.#services.set(key, read!);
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
    this.#workloads.forget(key);
    this.#destinations.set(key, []);
    this.#stale.add(key);
    this.#owners.remove(key, previous.service);
    for (const host of previous.service.hosts) {
      this.#markHostStale(host);
      this.#markCallersStale(host);
    }
  }
}

/** Handles and removes each key. What is left after a yield stays in the set. */
function* drain(keys: Set<string>, handle: (key: string) => void): Generator<void, void> {
  let handled = 0;
  for (const key of keys) {
    handle(key);
    keys.delete(key);
    if (++handled % YIELD_INTERVAL === 0) yield;
  }
}

/** The service of each ServiceEntry. The catalogues of all scopes share it. */
const readServices = new WeakMap<Resource, CachedService>();

function readShared(
  entry: Resource,
  record: Resource | undefined,
  manifest: Resource | undefined,
): CachedService | undefined {
  const known = readServices.get(entry);
  if (known !== undefined && known.record === record && known.manifest === manifest) return known;
  const service = readService(entry, record, manifest);
  if (service === undefined) return undefined;
  const read = { entry, record, manifest, service };
  readServices.set(entry, read);
  return read;
}

/** Whether both versions of a service exist, and agree in all that decides who serves a host. */
function haveSameClaims(one: Service | undefined, other: Service | undefined): boolean {
  return one !== undefined && other !== undefined &&
    isDeepStrictEqual(
      [one.hosts, one.ports, one.exportTo],
      [other.hosts, other.ports, other.exportTo],
    );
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
    ...(defaults.addresses !== undefined && { addressRange: defaults.addresses }),
    envoy,
  };
  return canonicalJson(context) === canonicalJson(before) ? before! : context;
}
