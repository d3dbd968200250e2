/**
 * A source's tunnelled endpoints need ports before they can be written to the cluster. For each
 * push, this assigns the ports, waits until the tunnel's replica listens on them, and passes on the
 * objects with their endpoints rewritten to those ports.
 */
import type { Assignment, ClusterPorts } from "./ports.ts";
import { refuseEndpointsAt, Rewriter, type WantedObjects } from "./rewriter.ts";
import { cannotWatch, type TunnelContext } from "./context.ts";
import type { TunnelSettings, TunnelTarget } from "../../../base/model/tunnel.ts";
import type { DeliveryState } from "../../../sources/receiver/backend.ts";
import { standInFor } from "../../sink/live/placement.ts";
import { addressIn, tunnelLeaseName } from "./records.ts";
import { liveTunnel } from "../lease_records.ts";
import { systemSlices } from "../../../base/util/slices.ts";
import type { PortRules } from "../../../sites/tunnel/port_table.ts";
import {
  type Roles,
  rolesOf,
  selectedIn,
  type SelectedLabels,
} from "../../../sites/tunnel/roles.ts";
import { selectorLabelKey, subsetLabelKey } from "../../sink/live/index_keys.ts";
import { isRestricted } from "../../../sources/grants/rights.ts";

/**
 * How long a state waits for the tunnel's replica to listen on new ports, in milliseconds. In the
 * mesh, a policy must first pass admission webhooks, which may take 10 s by default.
 */
const LISTEN_TIMEOUT = { plain: 2000, mesh: 12_000, max: 60_000 };

/** That wait grows by this many writes, each as slow as that of the ports' Leases. */
const WRITES_TO_LISTEN = 6;

/** The interval at which targets without a port ask again, in milliseconds. */
const RETRY_AFTER = 10_000;

/** Without events there is no work, so this only bounds the timer. Milliseconds. */
const IDLE = 3_600_000;

export interface SourcePortsOptions<State> {
  readonly context: TunnelContext;
  readonly source: string;
  /** See `roleEpoch`. */
  readonly epoch: string;
  readonly ports: ClusterPorts;
  readonly settings: TunnelSettings;
  /** Returns the addresses of the replicas that hold a tunnel. */
  readonly holderAddresses: () => Iterable<string>;
  /** Gets each state with its tunnelled objects rewritten. May skip a superseded one. */
  readonly deliver: (state: State) => void;
}

export class SourcePorts<State extends DeliveryState> {
  /** The ports of the newest state. Undefined until it has been assigned any. */
  wanted: ReadonlySet<number> | undefined;
  readonly #options: SourcePortsOptions<State>;
  readonly #rewriter: Rewriter;
  readonly #slices = systemSlices();
  #state: State | undefined;
  #delivered: { readonly state: State; readonly result: string } | undefined;
  #waiting: { readonly since: number; readonly writeTime: number } | undefined;
  /** Aborted when there may be work. */
  #idle = new AbortController();

  constructor(options: SourcePortsOptions<State>) {
    this.#options = options;
    this.#rewriter = new Rewriter(standInFor(options.context.leases.namespace, options.source));
  }

  set(state: State): void {
    this.#state = state;
    this.wake();
  }

  wake(): void {
    this.#idle.abort(null);
  }

  /** Runs until it rejects: with the signal's reason, or if ports cannot be stored. */
  async run(signal: AbortSignal): Promise<never> {
    const { context: { cluster, directory }, source } = this.#options;
    using _ = directory.subscribe(tunnelLeaseName(source), () => this.wake());
    signal.addEventListener("abort", () => this.wake(), { once: true });
    while (!signal.aborted) {
      this.#idle = new AbortController();
      const delay = this.#state ? await this.#map(this.#state, signal) : IDLE;
      await cluster.clock.sleep(delay, this.#idle.signal);
    }
    throw signal.reason;
  }

  /** Assigns the ports of a state and passes it on. Returns the delay until the next call. */
  async #map(state: State, signal: AbortSignal): Promise<number> {
    const objects = await this.#slices.finish(this.#rewriter.wanted(state));
    const roles = await this.#slices.finish(this.#roles(state, objects));
    const { clock } = this.#options.context.cluster;
    const start = clock.now();
    const assignment = await this.#assign(objects, roles, signal);
    const ports = [...roles.keys()].flatMap((one) => assignment.portOf(one) ?? []);
    this.wanted = new Set(ports);
    const wait = this.#timeToListen(ports, clock.now() - start);
    if (wait > 0) return wait;
    const result = JSON.stringify([ports, [...assignment.refused]]);
    if (this.#delivered?.state !== state || this.#delivered.result !== result) {
      this.#delivered = { state, result };
      const confined = await this.#slices.finish(this.#confine(state));
      this.#options.deliver(await this.#slices.finish(this.#rewriter.apply(confined, assignment)));
    }
    return assignment.refused.size > 0 ? RETRY_AFTER : IDLE;
  }

  *#roles(state: State, objects: WantedObjects): Generator<void, Roles> {
    if (objects.size === 0) return new Map();
    const { context: { cluster }, epoch } = this.#options;
    const own = yield* selectedIn([state.collections]);
    const isLive = (key: string): boolean => cluster.objects.find(key).size > 0;
    const selected: SelectedLabels = {
      bySubsets: { has: (label) => own.bySubsets.has(label) || isLive(subsetLabelKey(label)) },
      byServices: { has: (label) => own.byServices.has(label) || isLive(selectorLabelKey(label)) },
    };
    return yield* rolesOf(objects.values(), selected, epoch);
  }

  async #assign(objects: WantedObjects, roles: Roles, signal: AbortSignal): Promise<Assignment> {
    const { context: { cluster, directory, leases }, source, ports, settings } = this.#options;
    if (directory.problem !== undefined) {
      const cause = cannotWatch(leases.namespace);
      return {
        portOf: () => undefined,
        refused: new Map(objects.keys().map((key) => [key, cause])),
      };
    }
    const { records, now } = directory;
    const tunnel = liveTunnel(records, source, now);
    const unusable = new Set(tunnel?.holder ? tunnel.taken : []);
    const roleOf = (site: string, target: TunnelTarget): string | undefined =>
      site === source ? roles.get(target) : undefined;
    const rules: PortRules = { ...settings, now, unusable, roleOf };
    // An object that is served takes as many of its endpoints as fit. A new one needs all.
    const groups = new Map<{ readonly key: string }, readonly TunnelTarget[]>();
    for (const [key, { kind, resource, endpoints }] of objects) {
      const isServed = cluster.objects.get(kind, resource.name) !== undefined;
      const parts = isServed ? endpoints : [endpoints.flat()];
      for (const targets of parts) groups.set({ key }, targets);
    }
    const { portOf, refused } = await ports.assign(source, groups, rules, signal);
    return { portOf, refused: new Map(Array.from(refused, ([{ key }, cause]) => [key, cause])) };
  }

  /** The receiver has refused endpoints in its own range, but knows no other replica's address. */
  *#confine(state: State): Generator<void, State> {
    if (state.grants === undefined || !isRestricted(state.grants)) return state;
    const { settings } = this.#options;
    const addresses = new Set(this.#options.holderAddresses());
    addresses.delete(settings.address);
    const replicas = Array.from(addresses, (address) => ({ ...settings, address }));
    return yield* refuseEndpointsAt(replicas, state);
  }

  /**
   * Returns how long to wait for the ports to open. New endpoints that were written before then
   * would have no address when the old ones are deleted.
   */
  #timeToListen(ports: readonly number[], writeTime: number): number {
    const { context: { cluster: { clock }, directory }, source } = this.#options;
    const tunnel = liveTunnel(directory.records, source, directory.now);
    if (tunnel?.holder === undefined || addressIn(tunnel, ports) !== undefined) {
      this.#waiting = undefined;
      return 0;
    }
    this.#waiting ??= { since: clock.now(), writeTime };
    const awaitsPolicy = tunnel.identity !== undefined && tunnel.meshFault?.severity !== "error";
    const base = awaitsPolicy ? LISTEN_TIMEOUT.mesh : LISTEN_TIMEOUT.plain;
    const timeout = Math.min(base + WRITES_TO_LISTEN * this.#waiting.writeTime, LISTEN_TIMEOUT.max);
    return this.#waiting.since + timeout - clock.now();
  }
}
