/**
 * Listens on the ports of the sources whose tunnels reach this replica, and records that in their
 * Leases. It outlives the sink's connection to the cluster, so an outage leaves traffic alone.
 */
import type { PortLease } from "../../../tunnel/port_table.ts";
import type { TunnelHub } from "../../../tunnel/transport/hub.ts";
import { type LeaseRecord, recordOf } from "../replica/lease_records.ts";
import type { Clock } from "../../../base/clock.ts";
import { abandoned, tunnelLease, tunnelLeaseName, type TunnelRecord } from "./records.ts";
import type { TunnelSettings, TunnelStatus } from "../../../model/tunnel.ts";
import type { TunnelContext } from "./context.ts";
import { ClusterPorts } from "./ports.ts";
import { forEachConcurrently } from "../../../base/semaphore.ts";
import { MAX_SLOW } from "../steps.ts";
import { countersOf, mustRecord } from "./holding.ts";

/** A tunnel that returns within this time keeps its endpoints. Milliseconds. */
const RELEASE_AFTER = 3000;

/** The time before a port that could not be opened is tried again, in milliseconds. */
const LISTEN_RETRY = 10_000;

/** How long the result of a write stands in for the watch, in milliseconds. */
const WATCH_LAG = 5000;

/** How long a tunnel may be unused during an outage before it is closed, in milliseconds. */
const UNUSED_LIMIT = 60_000;

/** The time between two readings of its counters, in milliseconds. */
const USE_INTERVAL = 2000;

/** Follows the `instance` in the identity of a replica that accepts tunnels. */
export const HOLDER_MARK = "/tunnel-";

interface Listeners extends Pick<TunnelRecord, "listening" | "taken"> {
  readonly leases: readonly PortLease[];
  readonly error: TunnelStatus["lastError"];
  readonly at: number;
}

interface HeldTunnel {
  readonly source: string;
  readonly leaseName: string;
  status: TunnelStatus;
  lastUp: number;
  listeners?: Listeners;
  /** The `since` of the last tunnel that was recorded as up. */
  recordedSince?: string;
  written?: { readonly record: LeaseRecord | undefined; readonly at: number };
  /** Set during an outage. */
  lastUse?: { readonly counters: string; readonly at: number } | undefined;
}

export class TunnelHolder {
  readonly identity: string;
  readonly hub: TunnelHub;
  readonly settings: TunnelSettings;
  readonly #clock: Clock;
  readonly #held = new Map<string, HeldTunnel>();
  #isLeaving = false;
  #outage: AbortController | undefined;

  constructor(hub: TunnelHub, settings: TunnelSettings, instance: string, clock: Clock) {
    this.identity = instance + HOLDER_MARK + crypto.randomUUID().slice(0, 8);
    this.hub = hub;
    this.settings = settings;
    this.#clock = clock;
  }

  /** The sources that have ports which cannot be opened, each with a reason. */
  get listenErrors(): string[] {
    return [...this.#held.values()].flatMap(({ source, listeners }) =>
      listeners?.error ? `${listeners.error.message} (source ${source})` : []
    );
  }

  has(source: string): boolean {
    return this.#held.has(source);
  }

  /** Releases all Leases at the next {@link sync}. The ports stay open. */
  leave(): void {
    this.#isLeaving = true;
  }

  /** Sends no request unless something has changed. Calls must not overlap. */
  async sync(context: TunnelContext, ports: ClusterPorts): Promise<void> {
    const now = this.#clock.now();
    const statuses = this.hub.statuses();
    for (const [source, status] of statuses) {
      if (status.state !== "up" || this.#held.has(source)) continue;
      this.#held.set(source, { source, leaseName: tunnelLeaseName(source), status, lastUp: now });
    }
    await forEachConcurrently([...this.#held.values()], MAX_SLOW, async (held) => {
      held.status = statuses.get(held.source) ?? { ...held.status, state: "down", connections: 0 };
      held.lastUse = undefined;
      if (held.status.state === "up") held.lastUp = now;
      const isOver = now - held.lastUp >= RELEASE_AFTER;
      await this.#listen(held, isOver ? [] : ports.of(held.source), context);
      const isRecorded = await this.#record(held, isOver, context);
      if (isOver && isRecorded) this.#held.delete(held.source);
    });
  }

  /**
   * Closes unused tunnels until {@link endOutage}. If only this replica is cut off, the others remove
   * its endpoints. Its tunnels then fall silent, and are of use again only at another replica.
   * Call it at each failure, because it also ends when no tunnel is up.
   */
  async beginOutage(): Promise<void> {
    this.endOutage();
    this.#outage = new AbortController();
    const { signal } = this.#outage;
    while (!signal.aborted) {
      const up = [...this.#held.values()]
        .filter(({ source }) => this.hub.status(source)?.state === "up");
      if (up.length === 0) return;
      for (const held of up) this.#closeIfUnused(held);
      await this.#clock.sleep(USE_INTERVAL, signal);
    }
  }

  endOutage(): void {
    this.#outage?.abort();
  }

  #closeIfUnused(held: HeldTunnel): void {
    const now = this.#clock.now();
    const counters = countersOf(this.hub.status(held.source) ?? held.status);
    if (held.lastUse?.counters !== counters) held.lastUse = { counters, at: now };
    if (now - held.lastUse.at < UNUSED_LIMIT) return;
    held.lastUse = undefined;
    this.hub.close(held.source, "the replica cannot reach its API server");
  }

  async #listen(
    held: HeldTunnel,
    leases: readonly PortLease[],
    context: TunnelContext,
  ): Promise<void> {
    const { source, listeners: before } = held;
    const at = this.#clock.now();
    const isSame = before?.leases.length === leases.length &&
      leases.every((lease, index) => lease === before.leases[index]);
    if (isSame && (before.error === undefined || at - before.at < LISTEN_RETRY)) return;
    const routes = new Map(leases.map(({ port, target }) => [port, { source, target }]));
    const failures = await this.hub.setRoutes(source, routes);
    const message = failures.values().next().value?.message;
    const isKnown = message === before?.error?.message;
    const error = message === undefined ? undefined : { at: new Date().toISOString(), message };
    held.listeners = {
      leases,
      at,
      listening: [...routes.keys()].filter((port) => !failures.has(port)),
      taken: [...routes.keys()].filter((port) => failures.get(port)?.code === "EADDRINUSE"),
      error: isKnown ? before?.error : error,
    };
    if (!isKnown) context.onProblems();
  }

  /** Resolves with false if the Lease has changed meanwhile. */
  async #record(held: HeldTunnel, isOver: boolean, context: TunnelContext): Promise<boolean> {
    const { cluster: { signal }, directory, leases } = context;
    const { leaseName, status, written } = held;
    const sinceWrite = this.#clock.now() - (written?.at ?? -Infinity);
    const watched = directory.records.get(leaseName);
    const isLagging = sinceWrite < WATCH_LAG &&
      !(Number(watched?.resourceVersion) >= Number(written?.record?.resourceVersion));
    const known = isLagging ? written?.record : watched;
    const own = this.#describe(held, isOver);
    const isNew = status.state === "up" && status.since !== held.recordedSince;
    if (!mustRecord({ identity: this.identity, own, stored: known?.tunnel, isNew, sinceWrite })) {
      return true;
    }
    const stored = await leases.store(tunnelLease(own, known?.resourceVersion), signal);
    const latest = stored ?? await leases.get(leaseName, signal);
    held.written = { record: latest && recordOf(latest), at: this.#clock.now() };
    if (stored !== undefined && isNew) held.recordedSince = status.since;
    return stored !== undefined;
  }

  #describe({ source, status, listeners }: HeldTunnel, isOver: boolean): TunnelRecord {
    const { listening, taken, error } = listeners!;
    const record = {
      source,
      holder: isOver ? undefined : this.identity,
      address: this.settings.address,
      listening,
      taken,
      status: { ...status, lastError: error ?? status.lastError },
    };
    return this.#isLeaving ? abandoned(record, new Date().toISOString()) : record;
  }
}
