/** Takes, renews, verifies and releases the Lease of one owner. */
import type { Clock } from "../../../base/clock.ts";
import { Semaphore } from "../../../base/semaphore.ts";
import type { EndStatus } from "../../../net/grpc/push_stream.ts";
import { type NamespaceRecord, withNamespaces } from "../../../plugin/sink_host.ts";
import type { ApiClient } from "../api/client.ts";
import { hasStatus } from "../api/errors.ts";
import {
  ANNOTATIONS,
  type Claim,
  decide,
  instanceOf,
  leaseName,
  type LeaseObject,
  leasesPath,
  microTime,
  taken,
} from "./lease_rules.ts";
import { LEASE } from "../api/reply_shapes.ts";

/** Another stream has taken the Lease, or someone has deleted it. */
export class LeaseLostError extends Error {
  override readonly name = "LeaseLostError";
}

/** Attempts at an update that conflicts with those of others. */
const MAX_ATTEMPTS = 5;

/** How long one verification covers the requests of a batch, in milliseconds. */
const FENCE_LIFETIME = 3000;

/** The Leases of one namespace. */
export class Leases {
  readonly client: ApiClient;
  readonly namespace: string;

  constructor(client: ApiClient, namespace: string) {
    this.client = client;
    this.namespace = namespace;
  }

  /** Reads the latest state of an owner's Lease. */
  async read(owner: string, signal: AbortSignal): Promise<LeaseObject | undefined> {
    const path = `${leasesPath(this.namespace)}/${leaseName(owner)}`;
    const request = { path, shape: LEASE, urgent: true };
    return await this.client.call<LeaseObject>(request, signal).catch((error) =>
      hasStatus(error, 404) ? undefined : this.#explain(error)
    );
  }

  /** Resolves with the stored Lease, or with undefined if it has changed since it was read. */
  async store(lease: LeaseObject, signal: AbortSignal): Promise<LeaseObject | undefined> {
    const { name, resourceVersion } = lease.metadata;
    const [method, suffix] = resourceVersion === undefined ? ["POST", ""] : ["PUT", `/${name}`];
    const request = {
      method,
      path: leasesPath(this.namespace) + suffix,
      body: lease,
      shape: LEASE,
      urgent: true,
    };
    return await this.client.call<LeaseObject>(request, signal).catch((error) =>
      hasStatus(error, 409) ? undefined : this.#explain(error)
    );
  }

  /** Rejects unless Leases can be created. Stores nothing. */
  async checkAccess(signal: AbortSignal): Promise<void> {
    const body = { metadata: { generateName: "pinnace-" } };
    const path = `${leasesPath(this.namespace)}?dryRun=All`;
    await this.client.call({ method: "POST", path, body }, signal).catch((error) =>
      this.#explain(error)
    );
  }

  /** Takes the Lease for a claim, if {@link decide} allows it. */
  async take(claim: Claim, signal: AbortSignal): Promise<LeaseObject | "standby" | EndStatus> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const lease = await this.read(claim.owner, signal);
      const decision = decide(lease, claim, this.client.serverTime);
      if (decision !== "take") return decision;
      const stored = await this.store(taken(lease, claim, this.client.serverTime), signal);
      if (stored !== undefined) return stored;
    }
    return { code: "UNAVAILABLE", message: `the Lease of ${claim.owner} keeps changing` };
  }

  /** Whether a standby would now get the Lease. */
  async isAvailable(claim: Claim, signal: AbortSignal): Promise<boolean> {
    return decide(await this.read(claim.owner, signal), claim, this.client.serverTime) === "take";
  }

  #explain(error: unknown): never {
    if (!hasStatus(error, 403, 404)) throw error;
    throw new Error(
      `${error.message}; a replica needs get, create and update on leases.coordination.k8s.io ` +
        `in the namespace ${this.namespace} (kubernetes.leaseNamespace)`,
    );
  }
}

/** A Lease that this process has taken. Its methods reject with a LeaseLostError once it is lost. */
export class HeldLease implements NamespaceRecord {
  readonly #leases: Leases;
  readonly #claim: Claim;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #updating = new Semaphore(1);
  #lease: LeaseObject;

  constructor(leases: Leases, claim: Claim, lease: LeaseObject, clock: Clock, signal: AbortSignal) {
    this.#leases = leases;
    this.#claim = claim;
    this.#lease = lease;
    this.#clock = clock;
    this.#signal = signal;
  }

  get known(): readonly string[] | undefined {
    return this.annotation("namespaces")?.split(",");
  }

  /** Returns an annotation as of the last renewal. */
  annotation(name: keyof typeof ANNOTATIONS): string | undefined {
    return this.#lease.metadata.annotations?.[ANNOTATIONS[name]];
  }

  async add(namespaces: readonly string[]): Promise<void> {
    const all = withNamespaces(this.known, namespaces);
    if (all !== undefined) await this.renew({ [ANNOTATIONS.namespaces]: all.join() });
  }

  renew(annotations: LeaseObject["metadata"]["annotations"] = {}): Promise<void> {
    return this.#update(({ metadata, spec, ...lease }) => ({
      ...lease,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
      spec: { ...spec, renewTime: microTime(this.#leases.client.serverTime) },
    }), this.#signal);
  }

  release(signal: AbortSignal): Promise<void> {
    return this.#update(
      (lease) => ({ ...lease, spec: { ...lease.spec, holderIdentity: undefined } }),
      signal,
    );
  }

  /**
   * Returns the precondition for the requests of a plan that has just been made. If the Lease is
   * still held after the plan, the object versions in the plan predate any later holder's writes,
   * and the server rejects a request that would overwrite those. That needs no clock. The check is
   * repeated because a create has no version to compare.
   */
  fence(): () => Promise<void> {
    let last: { readonly at: number; readonly done: Promise<unknown> } | undefined;
    const isFresh = () => last !== undefined && this.#clock.now() - last.at < FENCE_LIFETIME;
    return async () => {
      do {
        if (!isFresh()) last = { at: this.#clock.now(), done: this.#verify(this.#signal) };
        await last!.done;
      } while (!isFresh());
    };
  }

  async #verify(signal: AbortSignal): Promise<LeaseObject> {
    const lease = await this.#leases.read(this.#claim.owner, signal);
    const holder = lease?.spec?.holderIdentity;
    if (holder === this.#claim.holder) return lease!;
    const cause = holder ? `the replica ${instanceOf(holder)} has taken over` : "it was released";
    throw new LeaseLostError(`this replica no longer holds the source's Lease: ${cause}`);
  }

  async #update(change: (lease: LeaseObject) => LeaseObject, signal: AbortSignal): Promise<void> {
    using _ = await this.#updating.acquire(signal);
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const stored = await this.#leases.store(change(this.#lease), signal);
      this.#lease = stored ?? await this.#verify(signal);
      if (stored !== undefined) return;
    }
    throw new LeaseLostError(`the Lease of ${this.#claim.owner} keeps changing`);
  }
}
