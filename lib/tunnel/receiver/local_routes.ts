/** Keeps the ports of a single receiver in step with what its sources send and its waves are served. */
import { type Clock, waitAtMost } from "../../base/clock.ts";
import { plural } from "../../base/text.ts";
import type { BlockedObject } from "../../model/blocks.ts";
import type { Finding } from "../../model/finding.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { tunnelFindings } from "./findings.ts";
import type { PortKeeper, Ports } from "./port_keeper.ts";
import type { SentHosts } from "./sent_hosts.ts";
import { ServedEndpoints } from "./served_endpoints.ts";
import { StandInIndex, type TunnelledObject } from "./stand_ins.ts";

export interface LocalRoutesOptions {
  /** This and `address` are undefined if tunnels are off. */
  readonly keeper: PortKeeper | undefined;
  readonly address: string | undefined;
  readonly clock: Clock;
  /** Returns the snapshots of the waves, with their stand-ins. */
  readonly served: () => readonly Snapshot[];
  /** See `Demand.isDelivered`. */
  readonly isDelivered: () => boolean;
  readonly onUpdated: (changed: { readonly ports: boolean; readonly blocks: boolean }) => void;
}

interface Offer {
  readonly index: StandInIndex;
  readonly objects: readonly TunnelledObject[];
}

/** The interval of retries and releases, in milliseconds. */
const INTERVAL = 5000;
/** The longest that a publication or an ACK waits for ports, in milliseconds. */
const MAX_WAIT = 1000;

export class LocalRoutes implements AsyncDisposable {
  readonly endpoints: ServedEndpoints;
  /** The hosts of the open streams. */
  readonly streams = new Set<SentHosts>();
  readonly #options: LocalRoutesOptions;
  readonly #offers = new Map<string, Offer>();
  readonly #end = new AbortController();
  #served: readonly TunnelledObject[] = [];
  #refused: Ports["refused"] = new Map();
  /** The last update, and the same one until it starts. */
  #last = Promise.resolve();
  #queued: Promise<void> | undefined;

  constructor(options: LocalRoutesOptions) {
    this.#options = options;
    this.endpoints = new ServedEndpoints(options.address);
  }

  /** Opens the stored ports. Call it after the stored sets have been offered. */
  async start(isStoreCopied: boolean): Promise<void> {
    const isExpected = this.#offers.values().some(({ objects }) => objects.length > 0);
    this.#last = Promise.resolve(this.#options.keeper?.load({ isExpected, isCopy: isStoreCopied }));
    this.servedChanged();
    await this.#enqueue();
    void this.#repeat();
  }

  /** Takes the newest set of a source. Returns whether its tunnelled objects have changed. */
  offer(source: string, collections: Snapshot["collections"] | undefined): boolean {
    const { index = new StandInIndex(), objects: before = [] } = this.#offers.get(source) ?? {};
    const objects = index.objectsIn(collections ?? new Map());
    if (collections === undefined) this.#offers.delete(source);
    else this.#offers.set(source, { index, objects });
    return !areSame(before, objects);
  }

  servedChanged(): void {
    const served = [...new Set(this.#options.served())]
      .flatMap(({ collections }) => this.endpoints.index.objectsIn(collections));
    if (areSame(served, this.#served)) return;
    this.#served = served;
    void this.#enqueue();
  }

  /** Resolves when the ports reflect every change so far, or after {@link MAX_WAIT}. */
  async update(): Promise<void> {
    await waitAtMost(this.#options.clock, MAX_WAIT, this.#enqueue());
  }

  /** Returns the objects of a source that are served without some of their endpoints. */
  blocksOf(source: string): BlockedObject[] {
    return (this.#offers.get(source)?.objects ?? []).flatMap(({ kind, resource, backends }) => {
      const causes = backends.flatMap((one) => this.#refused.get(one) ?? []);
      const [cause] = causes;
      if (cause === undefined) return [];
      const reason = `${causes.length} of ${
        plural(backends.length, "endpoint")
      } not served: ${cause.reason}`;
      return { kind, name: resource.name, ...cause, reason };
    });
  }

  findings(hasIstioStream: boolean): Finding[] {
    const { keeper } = this.#options;
    const state = keeper === undefined ? "off" : keeper.isRecovering ? "lost" : "on";
    return tunnelFindings(this.#served, state, hasIstioStream);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.update();
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      await this.#options.clock.sleep(INTERVAL, signal);
      await this.#enqueue();
    }
  }

  #enqueue(): Promise<void> {
    this.#queued ??= this.#last.then(() => this.#run());
    this.#last = this.#queued;
    return this.#queued;
  }

  async #run(): Promise<void> {
    this.#queued = undefined;
    const { keeper, isDelivered, onUpdated } = this.#options;
    const { signal } = this.#end;
    if (signal.aborted) return;
    const offered = this.#offers.values().flatMap(({ objects }) => objects);
    const { open = new Map(), refused = new Map() } = await keeper?.update({
      wanted: offered.flatMap(({ backends }) => backends).toArray(),
      served: this.#served.flatMap(({ backends }) => backends),
      hosts: this.streams.values().flatMap((hosts) => hosts),
      isDelivered: isDelivered(),
    }) ?? {};
    // Ports that a shutdown has closed stay published, because they open again after the restart.
    if (signal.aborted) return;
    const blocks = refused.size !== this.#refused.size ||
      refused.entries().some(([key, { reason }]) => this.#refused.get(key)?.reason !== reason);
    this.#refused = refused;
    onUpdated({ ports: this.endpoints.setPorts(open), blocks });
  }
}

function areSame(a: readonly TunnelledObject[], b: readonly TunnelledObject[]): boolean {
  return a.length === b.length && a.every((one, index) => one === b[index]);
}
