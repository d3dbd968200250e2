/** The Lease that a replica renews to show that it runs. Holding it gives no right to write. */
import type { Cluster } from "../sink/live/cluster.ts";
import { MANAGED_BY } from "../sink/live/objects.ts";
import { type Leases, RELEASE_TIMEOUT } from "./lease.ts";
import {
  holderOf,
  type LeaseObject,
  microTime,
  replicaLeaseName,
  ROLE_KEY,
} from "./lease_rules.ts";
import { hasStatus } from "../api/errors.ts";

/** The time without renewal after which a replica counts as dead. Its sources get LEASE_SECONDS. */
const REPLICA_SECONDS = 10;

/** Milliseconds. */
const RENEW_INTERVAL = 3000;

/** A renewal that takes this long puts the Lease at risk. Milliseconds. */
const LATE_AFTER = 4000;

/** With a slow API server, the Lease also lasts for this many round trips, up to a limit. */
const SLOW_EXTENSION = { roundTrips: 3, maxSeconds: 50 };

export class ReplicaLease implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #leases: Leases;
  readonly #identity: string;
  #lease: LeaseObject | undefined;
  #started: Promise<void> | undefined;
  /** The start of the first attempt since the last renewal. */
  #renewingSince: number | undefined;
  /** The time that the last renewal took, in milliseconds. */
  #latency = 0;
  #lateAt = -Infinity;

  /** `leases` must not be the sources' instance, whose queue could delay a renewal. */
  constructor(cluster: Cluster, leases: Leases, identity: string) {
    this.#cluster = cluster;
    this.#leases = leases;
    this.#identity = identity;
  }

  get exists(): boolean {
    return this.#lease !== undefined;
  }

  /** Whether the current renewal, or else the last one, is late. */
  get isLate(): boolean {
    const now = this.#cluster.clock.now();
    return Math.max(this.#latency, now - (this.#renewingSince ?? now)) >= LATE_AFTER;
  }

  /** The last time at which a renewal was late. */
  get lateAt(): number {
    return this.isLate ? this.#cluster.clock.now() : this.#lateAt;
  }

  /** Creates the Lease at the first call, and renews it as long as the cluster runs. */
  start(): Promise<void> {
    return this.#started ??= this.#cluster.monitor(() => this.#renew(), RENEW_INTERVAL);
  }

  /** Releases the Lease, once the cluster has ended. If that fails, the Lease expires. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.exists) return;
    await this.#store(undefined, AbortSignal.timeout(RELEASE_TIMEOUT)).catch(() => {});
  }

  /** A rejection disconnects every source, so a 500 is tolerated until the Lease expires. */
  async #renew(): Promise<void> {
    const { clock, signal } = this.#cluster;
    this.#renewingSince ??= clock.now();
    try {
      await this.#store(this.#identity, signal);
      this.#lateAt = this.lateAt;
      this.#latency = clock.now() - this.#renewingSince;
      this.#renewingSince = undefined;
    } catch (error) {
      const isLive = holderOf(this.#lease, this.#leases.client.serverTime) !== undefined;
      if (!isLive || !hasStatus(error, 500)) throw error;
    }
  }

  async #store(holderIdentity: string | undefined, signal: AbortSignal): Promise<void> {
    const name = replicaLeaseName(this.#identity);
    const extension = SLOW_EXTENSION.roundTrips * Math.floor(this.#latency / 1000);
    const leaseDurationSeconds = REPLICA_SECONDS + Math.min(extension, SLOW_EXTENSION.maxSeconds);
    const replace = (before: LeaseObject | undefined) => {
      const labels = { ...before?.metadata.labels, ...MANAGED_BY, [ROLE_KEY]: "replica" };
      const renewTime = microTime(this.#leases.client.serverTime);
      return this.#leases.store({
        metadata: { ...before?.metadata, name, labels },
        spec: { holderIdentity, leaseDurationSeconds, renewTime },
      }, signal);
    };
    // Another replica deletes the Lease if this one is paused for long.
    const stored = await replace(this.#lease) ??
      await replace(await this.#leases.get(name, signal));
    this.#lease = stored ?? this.#lease;
  }
}
