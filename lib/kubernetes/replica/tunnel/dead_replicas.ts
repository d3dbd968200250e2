/**
 * A replica that dies leaves tunnelled endpoints that lead to its address. This confirms that the
 * replica's Lease has expired, and not merely because the API server was down. It then releases the
 * replica's tunnels, so that their endpoints are removed.
 */
import { holderOf, instanceOf, replicaLeaseName } from "../lease_rules.ts";
import type { TunnelContext } from "./context.ts";
import { DIAL_BACKOFF } from "../../../base/util/backoff.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { MAX_SLOW } from "../../sink/write/step_queue.ts";
import { MAX_SPARE_DELAY } from "../../../sites/tunnel/transport/redial.ts";
import { abandoned, tunnelLease } from "./records.ts";

/** After a stall of the API server, a live replica renews within this time. Milliseconds. */
const CONFIRM_AFTER = 4000;

/** After an outage, the other replicas also get their longest backoff to connect again. */
const SETTLING_TIME = DIAL_BACKOFF.max + CONFIRM_AFTER;

/** A replica that stays cut off still carries traffic, until its edges have dialled once more. */
const MOVING_TIME = SETTLING_TIME + MAX_SPARE_DELAY + CONFIRM_AFTER;

export class DeadReplicas {
  readonly #context: TunnelContext;
  readonly #stableFor: () => number;
  readonly #self: string | undefined;
  /** The time at which the server first showed a holder's Lease as expired. */
  readonly #suspected = new Map<string, number>();

  /** `stableFor` returns the milliseconds since this process found the API server down or slow. */
  constructor(context: TunnelContext, stableFor: () => number, self?: string) {
    this.#context = context;
    this.#stableFor = stableFor;
    this.#self = self;
  }

  /** Whether a holder may only be recovering from an outage, so that its tunnels should stay. */
  mayRecover(holder: string): boolean {
    const now = this.#context.cluster.clock.now();
    const expiredFor = now - (this.#suspected.get(holder) ?? now);
    return Math.max(this.#stableFor(), expiredFor) < SETTLING_TIME;
  }

  async release(): Promise<void> {
    const { cluster: { signal }, directory, leases, log } = this.#context;
    const live = directory.liveReplicas();
    if (live === undefined) return;
    const stale = directory.records.values().filter(({ tunnel }) =>
      tunnel?.holder && tunnel.holder !== this.#self && !live.has(tunnel.holder)
    );
    const byHolder = Map.groupBy(stale, ({ tunnel }) => tunnel!.holder!);
    for (const holder of this.#suspected.keys()) {
      if (!byHolder.has(holder)) this.#suspected.delete(holder);
    }
    for (const [holder, records] of byHolder) {
      if (!await this.#isDead(holder)) continue;
      const at = new Date(leases.client.serverTime).toISOString();
      await forEachConcurrently(records, MAX_SLOW, async ({ tunnel, resourceVersion }) => {
        await leases.store(tunnelLease(abandoned(tunnel!, at), resourceVersion), signal);
      });
      log.warn("released the tunnels of a replica that has stopped", {
        replica: instanceOf(holder),
        count: records.length,
      });
    }
  }

  async #isDead(holder: string): Promise<boolean> {
    const { cluster: { clock, signal }, leases } = this.#context;
    const askedAt = clock.now();
    const lease = await leases.get(replicaLeaseName(holder), signal);
    if (holderOf(lease, leases.client.serverTime) !== undefined) {
      this.#suspected.delete(holder);
      return false;
    }
    const since = this.#suspected.get(holder) ?? clock.now();
    this.#suspected.set(holder, since);
    return askedAt - since >= (this.#stableFor() < MOVING_TIME ? MOVING_TIME : CONFIRM_AFTER);
  }
}
