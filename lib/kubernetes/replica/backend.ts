/**
 * A receiver that runs as a replica writes each edge's objects to a cluster, and serves none
 * itself. This is the receiver's back end for that mode. It passes each edge's connection to the
 * code that writes to the cluster, and turns edges away while the API server is unreachable. It
 * loads no Kubernetes client.
 */
import type { Sources } from "../../sources/ingest/sources.ts";
import type { Log } from "../../base/log/log.ts";
import type { DryRun } from "../../base/model/dry_run.ts";
import type { SharedHost, SiteContact } from "../../base/model/fleet.ts";
import type { Machine } from "../../base/model/machines.ts";
import type { FailoverFault } from "../../base/model/standby.ts";
import type { Service } from "../../base/model/service.ts";
import type { KubernetesSinkSettings, SinkSettings } from "../../base/model/settings.ts";
import type { TunnelPlacement, TunnelStatus } from "../../base/model/tunnel.ts";
import type { EndStatus } from "../../core/net/grpc/push_stream.ts";
import type { Sink } from "../../core/plugin/sink.ts";
import kubernetes from "../sink/mod.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { TunnelHub } from "../../sites/tunnel/transport/hub.ts";
import type {
  AllSites,
  ArrivingSource,
  ClaimResult,
  Contacts,
  DryRunRequest,
  ReceiverBackend,
  ServiceWriters,
} from "../../sources/receiver/backend.ts";
import { ReplicaListing } from "./listing.ts";
import type { ConnectedReplica, ReplicaAttachment, TunnelKeeper } from "./attachment.ts";
import type { RefusedDial } from "../../sites/fleet/refusals.ts";
import { REFUSAL_PHRASES } from "../../base/model/wire_phrases.ts";

export interface ReplicaBackendOptions {
  readonly log: Log;
  readonly receiver: {
    readonly sources: Pick<Sources, "delivered" | "grantsOf">;
    readonly tunnelling: { readonly entrance: ReturnType<ReplicaAttachment["tunnel"]> } | undefined;
  };
}

/** How long a disconnected source's objects are kept, so that it can resume. Milliseconds. */
const KEEP = 60_000;

const CONNECTING = "it is still connecting";

export class ReplicaBackend implements ReceiverBackend, ReplicaAttachment {
  readonly name = "replica";
  readonly hasAllSources = false;
  readonly publishesSources = false;
  readonly overrides = { keep: KEEP, warmup: 0 };
  /** The sink that writes to the cluster. */
  sink: KubernetesSinkSettings | undefined;
  readonly tunnel: ReplicaAttachment["tunnel"];
  readonly grantsOf: ReplicaAttachment["grantsOf"];
  readonly #options: ReplicaBackendOptions;
  readonly #keepers = new WeakMap<TunnelHub, TunnelKeeper>();
  #connected: ConnectedReplica | undefined;
  #reason = CONNECTING;
  #listing: ReplicaListing | undefined;

  constructor(options: ReplicaBackendOptions) {
    this.#options = options;
    this.tunnel = () => options.receiver.tunnelling?.entrance;
    this.grantsOf = (owner) => options.receiver.sources.grantsOf(owner);
  }

  /** Edges must reach a replica with tunnels during an outage, so it stays in its Service. */
  get whyNotReady(): string | undefined {
    return this.#tunnelKeeper === undefined ? this.#problem : this.#tunnelKeeper.whyNotReady;
  }

  async claim(claimant: ArrivingSource, signal: AbortSignal): Promise<ClaimResult> {
    return await this.#connected?.claim(claimant, signal) ?? this.#unavailable();
  }

  async refusal(claimant: ArrivingSource, signal: AbortSignal): Promise<EndStatus | undefined> {
    if (this.#connected === undefined) return this.#unavailable();
    return await this.#connected.refusal(claimant, signal);
  }

  async dryRun(request: DryRunRequest, signal: AbortSignal): Promise<DryRun> {
    if (this.#connected === undefined) throw new Error(this.#problem);
    return await this.#connected.dryRun(request, signal);
  }

  refused(dial: RefusedDial): void {
    this.#connected?.refused(dial);
  }

  activeMachineOf(source: string): Machine | undefined {
    return this.#connected?.activeMachineOf(source);
  }

  failoverFaultOf(source: string): FailoverFault | undefined {
    return this.#connected?.failoverFaultOf(source);
  }

  sinkFor(config: SinkSettings): Sink | undefined {
    if (config.name !== this.sink?.name) return undefined;
    const sink: typeof kubernetes = {
      ...kubernetes,
      streaming: true,
      run: async (...args) => await (await import("./run.ts")).run(this, ...args),
    };
    return sink as Sink;
  }

  contacts(): Contacts {
    if (this.#connected === undefined) return { contacts: [], incomplete: this.#problem };
    const { contacts, incomplete } = this.#connected.contacts();
    const own = this.tunnel()?.hub.statuses();
    return {
      contacts: contacts.map((one) => withOwnTunnel(one, own?.get(one.source))),
      incomplete,
    };
  }

  sharedHosts(): readonly SharedHost[] {
    return this.#connected?.sharedHosts() ?? [];
  }

  listed(published: Snapshot): Snapshot {
    this.#listing ??= new ReplicaListing(this.#options.log, published.settings);
    return this.#listing.of(published, this.#options.receiver.sources.delivered());
  }

  async withAllSites(listed: Snapshot): Promise<AllSites> {
    return await this.#connected?.withAllSites(listed) ??
      { snapshot: listed, incomplete: this.#problem };
  }

  writersOf(service: Service): ServiceWriters {
    return this.#connected?.writersOf(service) ?? {};
  }

  placementOf(source: string): TunnelPlacement {
    return this.#tunnelKeeper?.placementOf(source) ??
      { served: undefined, isPublished: false, refusal: this.#problem };
  }

  async handOver(): Promise<void> {
    const keeper = this.#tunnelKeeper;
    if (keeper === undefined) return;
    this.tunnel()!.hub.handOver();
    await keeper.handOver();
  }

  attach(replica: ConnectedReplica): Disposable {
    this.#connected = replica;
    this.#reason = CONNECTING;
    return {
      [Symbol.dispose]: () => {
        if (this.#connected === replica) this.#connected = undefined;
      },
    };
  }

  failed(reason: string): void {
    this.#reason = reason;
  }

  keepTunnels(keeper: TunnelKeeper): void {
    const tunnel = this.tunnel();
    if (tunnel !== undefined) this.#keepers.set(tunnel.hub, keeper);
  }

  get #tunnelKeeper(): TunnelKeeper | undefined {
    const tunnel = this.tunnel();
    return tunnel && this.#keepers.get(tunnel.hub);
  }

  /** Why sources cannot be accepted now. */
  get #problem(): string | undefined {
    return this.#connected === undefined ? this.#unavailable().message : undefined;
  }

  #unavailable(): EndStatus {
    const message = `${REFUSAL_PHRASES.receiverFault} write to its cluster: ${this.#reason}`;
    return { code: "UNAVAILABLE", message };
  }
}

/** The cluster's copy of the counters lags behind those of the replica that holds the tunnel. */
function withOwnTunnel(contact: SiteContact, own: TunnelStatus | undefined): SiteContact {
  const isHolder = own?.state === "up" && own.since === contact.tunnel?.since;
  return isHolder ? { ...contact, tunnel: own } : contact;
}
