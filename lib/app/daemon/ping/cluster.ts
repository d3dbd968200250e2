/** Reads for `ping` what a cluster has: Pinnace's objects, and the Leases of its receiver. */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { parseRecord } from "../../../sites/enrol/record.ts";
import { buildFleet } from "../../../sites/fleet/fleet.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { Endpoint, Service } from "../../../base/model/service.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { REPLICA_STAND_IN } from "../../../base/model/stand_in.ts";
import { isMarkedUnhealthy } from "../../../base/model/workload_health.ts";
import { failed, ok, unverified } from "../../../core/plugin/diagnosis/step.ts";
import {
  leaseScope,
  listLeases,
  scopeWithoutPorts,
} from "../../../kubernetes/replica/directory.ts";
import {
  contactsOf,
  type LeaseRecords,
  liveTunnel,
} from "../../../kubernetes/replica/lease_records.ts";
import { holderOf, instanceOf } from "../../../kubernetes/replica/lease_rules.ts";
import { ClusterSiteStore } from "../../../kubernetes/replica/site_store.ts";
import { portLeaseName, readPort } from "../../../kubernetes/replica/tunnel/records.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import type { ApiObject, ApiResources } from "../../../kubernetes/api/resources.ts";
import { encodeLive, resourceOfLive } from "../../../kubernetes/sink/live/live_resources.ts";
import {
  type LiveObject,
  OWNER_KEY,
  ownerNameOf,
  parentOf,
  summarizeLive,
} from "../../../kubernetes/sink/live/objects.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { TrafficObject, TrafficSpec } from "../../../core/safety/resolve/needs.ts";
import { serviceOfEntry, toEndpoint } from "../../../core/view/service_of_entry.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import type { ServiceWriters } from "../../../sources/receiver/backend.ts";
import type { PingRequest } from "../../admin/ping_route.ts";
import type { NamedService } from "../find_service.ts";
import {
  type Delivered,
  listedEndpoints,
  onEachPort,
  type Origin,
  type PingDestination,
  type PingProblem,
  type ServedEndpoint,
} from "./destination.ts";
import { findEntries } from "./entry_search.ts";
import {
  EVERY_OBJECT,
  listNamed,
  NarrowLists,
  ownedOrForeign,
  type Selection,
} from "./narrow_lists.ts";
import { problemsOf, siteOrigin } from "./origins.ts";
import { routeSteps } from "./routes.ts";

export interface ClusterQuery {
  readonly resources: ApiResources;
  readonly request: PingRequest;
  /** The namespace of the receiver's Leases. */
  readonly namespace: string;
  /** The namespaces to search if not all may be listed, besides those that sites have written to. */
  readonly fallback: readonly string[];
  /** Asks a replica whose objects to read. `owner` is that of the entry. It must not reject. */
  readonly writersOf: (service: Service, owner: Origin) => Promise<ServiceWriters>;
  readonly signal: AbortSignal;
}

/** An endpoint, and the object that lists it. */
type Listed = readonly [endpoint: Endpoint, live: LiveObject];

const UNKNOWN = "an unknown backend";

/** For more tunnel ports than these, one list is faster than a request for each. */
const MAX_SINGLE_PORTS = 100;

export class ClusterDestination implements PingDestination {
  readonly name = "the cluster";
  readonly services: readonly NamedService[];
  readonly sites: readonly FleetSite[];
  problems: readonly PingProblem[];
  readonly #query: ClusterQuery;
  readonly #leases: LeaseRecords;
  readonly #now: number;
  readonly #entries: ReadonlyMap<string, LiveObject>;
  /** The backend of each tunnel port that has been read. */
  readonly #targets = new Map<number, string>();
  #nearby: NarrowLists | undefined;

  private constructor(
    query: ClusterQuery,
    fleet: { leases: LeaseRecords; sites: readonly FleetSite[]; now: number },
    entries: readonly LiveObject[],
  ) {
    this.#query = query;
    this.#leases = fleet.leases;
    this.#now = fleet.now;
    this.sites = fleet.sites;
    this.problems = problemsOf(fleet.sites);
    this.#entries = new Map(entries.map((live) => [live.name, live]));
    this.services = entries.map(namesOf);
  }

  /** Rejects with an ApiError, an OutageError or the signal's reason. */
  static async read(query: ClusterQuery): Promise<ClusterDestination> {
    const { resources, request, namespace, fallback, signal } = query;
    const { client } = resources;
    const leases = await listLeases(client, namespace, signal, scopeWithoutPorts(namespace));
    const now = client.serverTime;
    const texts = await new ClusterSiteStore(client, namespace, signal).list();
    const records = [...texts].flatMap(([id, text]) => parseRecord(id, text) ?? []);
    const { sites } = buildFleet(contactsOf(leases, now), records, now);
    const written = leases.values().flatMap(({ writtenTo }) => writtenTo);
    const namespaces = new Set([...fallback, ...written]);
    const entries = await findEntries(request, { resources, namespaces, signal });
    return new ClusterDestination(query, { leases, sites, now }, entries);
  }

  /** Whether a Lease shows that a replica runs. With `liveness: source`, an idle one has none. */
  get showsReplica(): boolean {
    return this.sites.some(({ isConnected }) => isConnected) ||
      this.#leases.values().some((one) => one.role === "replica" && holderOf(one, this.#now));
  }

  portsOf(key: string): Service["ports"] {
    return serviceOf(this.#entries.get(key)!)?.ports ?? [];
  }

  async follow(key: string): Promise<Delivered> {
    const entry = this.#entries.get(key)!;
    const service = serviceOf(entry);
    if (service === undefined) throw new Error(`the ServiceEntry ${key} cannot be read`);
    const nearby = this.#nearbyOf(service, entry);
    const listed = [
      ...listedEndpoints(service).map((one): Listed => [one, entry]),
      ...await this.#selected(service, nearby),
    ];
    await this.#readTargets(listed);
    const origins = new Map<string, Origin>();
    const originOf = (live: LiveObject): Origin => {
      const owner = ownerNameOf(live) ?? ownerNameOf(entry)!;
      if (!origins.has(owner)) origins.set(owner, siteOrigin(owner, this.sites));
      return origins.get(owner)!;
    };
    originOf(entry);
    const endpoints = listed.flatMap(([endpoint, live]) =>
      onEachPort(endpoint, service).map((one) =>
        this.#placed({
          ...one,
          origin: originOf(live),
          leavesMachine: true,
          isIncidental: live.owner === undefined || isMarkedUnhealthy(live.annotations),
        }, live)
      )
    );
    const step = entry.isTerminating
      ? failed("delivery", `the ServiceEntry ${key} is being deleted`, "remove its finalizers")
      : ok("delivery", `the cluster has the ServiceEntry ${key}`);
    const rules = await this.#rules(service, nearby);
    const routes = rules === undefined
      ? [unverified("mesh", `you may not list the traffic rules in ${service.namespace}`)]
      : routeSteps(service, listed.map(([endpoint]) => endpoint), rules);
    return {
      service,
      origins: [...origins.values()],
      steps: [step],
      endpoints,
      routeSteps: routes,
      rules: rules ?? [],
      declaredAs: [...new Set(listed.flatMap(([, live]) => parentOf(live) ?? []))],
      nearby,
    };
  }

  /** The service that is followed first decides, because the others only share its hosts. */
  #nearbyOf(service: Service, entry: LiveObject): NarrowLists {
    if (this.#nearby !== undefined) return this.#nearby;
    const { resources, signal, writersOf } = this.#query;
    const writers = writersOf(service, siteOrigin(ownerNameOf(entry)!, this.sites));
    const select = async (kind: string): Promise<Selection> => {
      const owners = (await writers)[kind];
      return owners === undefined ? EVERY_OBJECT : ownedOrForeign([entry.owner!, ...owners]);
    };
    this.#nearby = new NarrowLists(resources, service.namespace, select, signal);
    return this.#nearby;
  }

  /** Reads the rules that may concern it, whoever has written them. Undefined if forbidden. */
  async #rules({ namespace }: Service, nearby: NarrowLists): Promise<TrafficObject[] | undefined> {
    const list = async (kind: string): Promise<readonly TrafficObject[]> =>
      (await nearby.of(kind)).map(({ metadata, spec = {} }) => ({
        kind,
        name: `${namespace}/${metadata.name}`,
        spec: spec as TrafficSpec,
        isForeign: metadata.labels?.[OWNER_KEY] === undefined,
      }));
    try {
      return (await Promise.all(RULE_KINDS.map(list))).flat();
    } catch (error) {
      // A cluster without the CRD has no routes.
      if (hasStatus(error, 404)) return [];
      if (!hasStatus(error, 403)) throw error;
      return undefined;
    }
  }

  async #selected({ workloadSelector }: Service, nearby: NarrowLists): Promise<Listed[]> {
    if (workloadSelector === undefined) return [];
    const read = (object: ApiObject): Listed[] => {
      const live = summarizeLive(WORKLOAD_ENTRY, object);
      // A summary has the content only of Pinnace's own objects.
      const isOwn = live.owner !== undefined;
      const spec = isOwn ? JSON.parse(live.spec) : object.spec ?? {};
      const labels = { ...spec.labels, ...isOwn ? live.labels : object.metadata.labels };
      const resource = hasLabels({ labels }, workloadSelector) && encodeLive(live, spec);
      if (!resource) return [];
      const endpoint = toEndpoint(decodeObject(WORKLOAD_ENTRY, resource).spec as WorkloadEntry);
      return [[{ ...endpoint, labels }, live]];
    };
    return (await nearby.of(WORKLOAD_ENTRY)).flatMap(read);
  }

  /** Reads from the Leases of their ports to which backends the tunnelled endpoints lead. */
  async #readTargets(listed: readonly Listed[]): Promise<void> {
    const { resources, namespace, signal } = this.#query;
    const tunnelled = listed.filter(([{ address }, { tunnel }]) =>
      tunnel?.receiver === namespace && address.startsWith(REPLICA_STAND_IN)
    );
    const ports = new Set(tunnelled.flatMap(([{ ports }]) => Object.values(ports)));
    const add = (lease: ApiObject): void => {
      const { port, target } = readPort(lease) ?? {};
      if (port !== undefined) this.#targets.set(port, target!);
    };
    const scope = leaseScope(namespace);
    if (ports.size > MAX_SINGLE_PORTS) {
      await resources.list(scope, {}, add, signal);
      return;
    }
    await forEachConcurrently(ports, MAX_IN_FLIGHT, async (port) => {
      for (const lease of await listNamed(resources, scope, portLeaseName(port), signal)) {
        add(lease);
      }
    });
  }

  /** Replaces the stand-in of a tunnelled endpoint with the address that the cluster has. */
  #placed(endpoint: ServedEndpoint, { tunnel: placement }: LiveObject): ServedEndpoint {
    if (placement === undefined || !endpoint.address.startsWith(REPLICA_STAND_IN)) return endpoint;
    if (placement.receiver !== this.#query.namespace) {
      const tunnel = { target: UNKNOWN, status: undefined, otherReceiver: placement.receiver };
      return { ...endpoint, address: placement.address ?? "", tunnel };
    }
    const { holder, status, identity } = liveTunnel(this.#leases, placement.source, this.#now) ??
      {};
    const tunnel = {
      target: this.#targets.get(endpoint.port) ?? UNKNOWN,
      status,
      replica: holder ? { name: instanceOf(holder), namespace: placement.receiver } : undefined,
      isInMesh: identity !== undefined,
    };
    // The address of a replica that has died stays until another one removes it.
    return { ...endpoint, address: holder ? placement.address ?? "" : "", tunnel };
  }
}

function namesOf({ name: key, hosts, addresses = [], annotations }: LiveObject): NamedService {
  const namespace = namespaceOf(key);
  const name = key.slice(namespace.length + 1);
  return { key, service: { name, namespace, hosts, addresses, annotations, aliases: [] } };
}

function serviceOf(live: LiveObject): Service | undefined {
  const resource = resourceOfLive(live);
  const decoded = resource && decodeEntry(resource);
  return decoded && serviceOfEntry(live.name, decoded);
}
