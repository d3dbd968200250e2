/** Follows the Leases of all replicas and their sources, so that each replica knows the fleet. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { SiteContact } from "../../base/model/fleet.ts";
import type { Machine } from "../../base/model/machines.ts";
import { type FailoverFault, failoverFaultOf } from "../../base/model/standby.ts";
import type { SitePresence } from "../../base/model/shared_hosts.ts";
import type { ApiClient } from "../api/client.ts";
import { hasStatus } from "../api/errors.ts";
import {
  type ApiObject,
  ApiResources,
  LEASE,
  type Scope,
  type WatchEvent,
} from "../api/resources.ts";
import type { Cluster } from "../sink/live/cluster.ts";
import { MANAGED_BY } from "../sink/live/objects.ts";
import {
  contactsOf,
  type LeaseRecord,
  type LeaseRecords,
  presenceOf,
  recordOf,
  recordsByName,
  standbyIn,
  stateOf,
} from "./lease_records.ts";
import { leaseName, type LeaseObject, ROLE_KEY } from "./lease_rules.ts";
import type { SiteFacts } from "./sharing/offers.ts";

/** The time before a forbidden watch is tried again, in milliseconds. */
const RETRY_AFTER = 10_000;

/** Selects the Leases of sources, replicas and tunnels. One watch keeps their changes in order. */
export function leaseScope(namespace: string): Scope {
  const labelSelector = Object.entries(MANAGED_BY).map((label) => label.join("=")).join();
  return { kind: LEASE, namespace, labelSelector };
}

/** Leaves out the Leases of tunnel ports, of which each tunnelled endpoint of the fleet has one. */
export function scopeWithoutPorts(namespace: string): Scope {
  const scope = leaseScope(namespace);
  return { ...scope, labelSelector: `${scope.labelSelector},${ROLE_KEY}!=port` };
}

/** Reads once what {@link LeaseDirectory.contacts} returns. An empty namespace stands for all. */
export async function listContacts(
  client: ApiClient,
  namespace: string,
  signal: AbortSignal,
): Promise<SiteContact[]> {
  return contactsOf(await listLeases(client, namespace, signal), client.serverTime);
}

/** Only the Leases of replicas, standbys and tunnels can be looked up by name in the result. */
export async function listLeases(
  client: ApiClient,
  namespace: string,
  signal: AbortSignal,
  scope: Scope = leaseScope(namespace),
): Promise<LeaseRecords> {
  const read = (lease: ApiObject): [string, LeaseRecord] => {
    const record = recordOf(lease);
    // The names of the other Leases are not looked up, and may repeat across namespaces.
    const isLookedUp = record.role === "replica" || record.role === "standby" || record.tunnel;
    return [isLookedUp ? record.name : lease.metadata.uid, record];
  };
  const { objects } = await new ApiResources(client).list(scope, {}, read, signal);
  return new Map(objects);
}

export class LeaseDirectory {
  readonly #cluster: Cluster;
  readonly #namespace: string;
  readonly #listeners = new Map<string, Set<() => void>>();
  readonly #observers: ((name: string) => void)[] = [];
  #records = new Map<string, LeaseRecord>();
  /** The owners by each hash (mark) in their Leases, and the indexed records by name. */
  readonly #offering = new Multimap<string>();
  readonly #indexed = new Map<string, LeaseRecord>();
  #isWatching = false;
  /** The time of this replica's first write after which the watch has delivered nothing. */
  #silentSince: number | undefined;

  constructor(cluster: Cluster, namespace: string) {
    this.#cluster = cluster;
    this.#namespace = namespace;
  }

  /** Set while the directory has only this replica's own Leases, with the cause and the remedy. */
  get problem(): string | undefined {
    if (this.#isWatching) return undefined;
    return "this replica cannot see the sources of other replicas, or disconnected ones; grant " +
      `list and watch on leases.coordination.k8s.io in the namespace ${this.#namespace}`;
  }

  get records(): LeaseRecords {
    return this.#records;
  }

  /** The server's time. It stops while the watch is dead, or all Leases would seem to expire. */
  get now(): number {
    return this.#silentSince ?? this.#cluster.resources.client.serverTime;
  }

  /** Resolves once the Leases are listed, or that is forbidden. Runs as long as the cluster. */
  start(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#follow(resolve).catch((error) => {
        this.#cluster.fail(error);
        reject(error);
      });
    });
  }

  /** Returns one item for each owner, in the server's time. Undefined with a {@link problem}. */
  presence(): readonly SitePresence[] | undefined {
    return this.#isWatching ? presenceOf(this.#records, this.now) : undefined;
  }

  contacts(): { readonly contacts: readonly SiteContact[]; readonly incomplete?: string } {
    const contacts = contactsOf(this.#records, this.now);
    const incomplete = this.problem;
    if (incomplete === undefined) return { contacts };
    // A source that has left may be connected to another replica.
    return { contacts: contacts.filter(({ isConnected }) => isConnected), incomplete };
  }

  /** Returns the identities of the replicas that renew a Lease. Undefined with a {@link problem}. */
  liveReplicas(): ReadonlySet<string> | undefined {
    if (!this.#isWatching) return undefined;
    const replicas = this.#records.values().filter(({ role }) => role === "replica").toArray();
    return new Set(replicas.flatMap((record) => this.holderOf(record) ?? []));
  }

  siteFacts(owner: string): SiteFacts | undefined {
    const record = this.#isWatching ? this.#records.get(leaseName(owner)) : undefined;
    if (record === undefined) return undefined;
    const { createdAt: firstSeen, offers } = record;
    return { isConnected: this.holderOf(record) !== undefined, firstSeen, offers };
  }

  get hasOffers(): boolean {
    return this.#offering.size > 0;
  }

  /** Returns the owners whose Leases list this hash. Each has a {@link siteFacts}. */
  sitesOffering(mark: string): ReadonlySet<string> {
    return this.#offering.get(mark);
  }

  holderOf(record: LeaseRecord): string | undefined {
    return stateOf(record, this.#records, this.now).holder;
  }

  /** Returns the machine whose stream has a source's Lease, while that is held. */
  activeMachineOf(source: string): Machine | undefined {
    const record = this.records.get(leaseName(source));
    return record && this.holderOf(record) !== undefined ? record.machine : undefined;
  }

  /** Returns undefined with a {@link problem}, since the standby may be at another replica. */
  failoverFaultOf(source: string): FailoverFault | undefined {
    const site = this.#isWatching ? this.#records.get(leaseName(source)) : undefined;
    return site && failoverFaultOf(standbyIn(this.#records, site, this.now), site.served);
  }

  /** Calls `listener` when the Lease of that name, or {@link problem}, may have changed. */
  subscribe(name: string, listener: () => void): Disposable {
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners.add(listener));
    return {
      [Symbol.dispose]: () => {
        if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(name);
      },
    };
  }

  /** Calls `observer` with the name of each Lease: now, and when it changes or is deleted. */
  observe(observer: (name: string) => void): void {
    this.#observers.push(observer);
    for (const name of this.#records.keys()) observer(name);
  }

  /** Takes note of a Lease that this replica has written. */
  stored(lease: LeaseObject): void {
    const { name, resourceVersion } = lease.metadata;
    const known = this.#records.get(name);
    if (this.#isWatching) {
      const isUnseen = Number(known?.resourceVersion ?? 0) < Number(resourceVersion);
      if (isUnseen) this.#silentSince = this.now;
    } else if (lease.spec?.holderIdentity) this.#records.set(name, recordOf(lease, known));
    else this.#records.delete(name);
  }

  async #follow(onSettled: () => void): Promise<never> {
    const { resources, clock, signal } = this.#cluster;
    const scope = leaseScope(this.#namespace);
    const read = (lease: LeaseObject) => recordOf(lease, this.#records.get(lease.metadata.name));
    while (true) {
      try {
        for await (const event of resources.follow(scope, read, clock, signal)) {
          this.#apply(event);
          if (event.type === "listed") onSettled();
        }
      } catch (error) {
        if (!hasStatus(error, 403)) throw error;
      }
      if (this.#isWatching) this.#replace([], false);
      onSettled();
      await clock.sleep(RETRY_AFTER, signal);
    }
  }

  #apply(event: WatchEvent<LeaseRecord>): void {
    if (event.type === "listed") return this.#replace(event.objects, true);
    const { name } = event.object;
    this.#silentSince = undefined;
    if (event.type === "deleted") this.#records.delete(name);
    else this.#records.set(name, event.object);
    this.#notify(name);
  }

  #replace(records: readonly LeaseRecord[], isWatching: boolean): void {
    const names = new Set([...this.#records.keys(), ...this.#listeners.keys()]);
    this.#records = recordsByName(records);
    this.#isWatching = isWatching;
    this.#silentSince = undefined;
    for (const name of names.union(this.#records)) this.#notify(name);
  }

  #indexOffers(name: string): void {
    const before = this.#indexed.get(name);
    const found = this.#records.get(name);
    const record = found?.role === "owner" ? found : undefined;
    if (before?.offers === record?.offers) return;
    for (const mark of before?.offers?.marks ?? []) this.#offering.delete(mark, before!.owner);
    for (const mark of record?.offers?.marks ?? []) this.#offering.add(mark, record!.owner);
    if (record?.offers === undefined) this.#indexed.delete(name);
    else this.#indexed.set(name, record);
  }

  #notify(name: string): void {
    this.#indexOffers(name);
    for (const observer of this.#observers) observer(name);
    for (const listener of this.#listeners.get(name) ?? []) listener();
  }
}
