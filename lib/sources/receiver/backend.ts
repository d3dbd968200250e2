/**
 * A receiver runs alone, or as one of several replicas. A single receiver merges its sources'
 * objects into its own snapshots. A replica has only some sources, so it writes the objects of each
 * to its cluster. This file defines the interface to these two back ends, which the daemon and the
 * gRPC streams of the sources use.
 */
import type { EndStatus } from "../../core/net/grpc/push_stream.ts";
import type { StreamLabel } from "../../core/server/session/duplicate_streams.ts";
import type { RefusedObject } from "../ingest/received.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { DryRun } from "../../base/model/dry_run.ts";
import type { SourceGrants } from "../grants/rights.ts";
import type { SharedHost, SiteContact, SiteReport } from "../../base/model/fleet.ts";
import type { Machine } from "../../base/model/machines.ts";
import type { FailoverFault } from "../../base/model/standby.ts";
import type { LeadFeed } from "../../base/model/primary.ts";
import type { Service } from "../../base/model/service.ts";
import type { TunnelPlacement } from "../../base/model/tunnel.ts";
import type { ReceiveSettings, SinkSettings } from "../../base/model/settings.ts";
import type { Sink } from "../../core/plugin/sink.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { RefusedDial } from "../../sites/fleet/refusals.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import type { Candidacy } from "./candidacy.ts";

/** A source that has opened a stream. */
export interface ArrivingSource {
  readonly name: string;
  readonly namedBy: string;
  /** This and `label` are set if the source is a Pinnace. */
  readonly instance?: string | undefined;
  readonly label: StreamLabel | undefined;
  /** The expiry of its client certificate, in RFC 3339. */
  readonly certificateExpires?: string | undefined;
  readonly address?: string | undefined;
  /** Set if the source is an invited site. */
  readonly machine?: Machine | undefined;
  /** Returns the machines of an invited site that have a key now. */
  readonly machines?: (() => readonly Machine[] | undefined) | undefined;
  /** Resolves with whether the source still answers. A stream that does not is ended. */
  readonly probe?: (() => Promise<boolean>) | undefined;
}

export interface StreamRefusal extends EndStatus {
  /** Set if another process is connected under the same name. */
  readonly isRival?: true;
  /** Set if the message does not name the source, so that the log must. */
  readonly omitsName?: true;
}

/** The resources of one source. */
export interface DeliveryState {
  readonly collections: Collections;
  /** Newer versions that must not be written, by key. The destination keeps what it has of them. */
  readonly refused: ReadonlyMap<string, RefusedObject>;
  readonly grants?: SourceGrants | undefined;
  /** Whether the stream has delivered every requested kind. */
  readonly isSynced?: boolean | undefined;
  /** The names of the entries whose endpoint names a tunnel has replaced with its address. */
  readonly resolvedAtSite?: ReadonlySet<string> | undefined;
}

/** The objects of one call of {@link Delivery.update} that the cluster has not taken as sent. */
export type DeliveryReport = readonly BlockedObject[];

/** `tolerated` has the objects that stay although they exceed the source's grants. */
export type Reporter = (blocked: DeliveryReport, tolerated?: DeliveryReport) => void;

/** The exclusive right to write one source's resources. Disposing it gives up that right. */
export interface Delivery extends Disposable {
  /** Resolves with the reason if the right is lost. The stream must then end. */
  readonly lost: Promise<string>;
  /** Set if the source can have a standby, or is one. */
  readonly lead?: LeadFeed | undefined;
  /**
   * Replaces the resources. Kinds that are missing are left alone. `report` is called with the
   * result, and again whenever that may have changed. It may be skipped for a superseded update.
   */
  update(state: DeliveryState, report: Reporter): void;
  /** Shares the source's newest report with all replicas. The caller limits its size and rate. */
  describe?(report: SiteReport): void;
}

/** The place of a machine that stands by while the site's other one is served. */
export interface Standby extends Disposable {
  /** Resolves with the result of the claim once the machine is needed, or the place is given up. */
  readonly turn: Promise<Delivery | StreamRefusal>;
  readonly lead: LeadFeed;
  readonly candidacy: Candidacy;
  /** See {@link Delivery.describe}. */
  describe(report: SiteReport): void;
}

export interface DryRunRequest {
  readonly source: string;
  /** The source, or the HA pair to which it belongs. */
  readonly owner: string;
  readonly state: DeliveryState;
  /** Whether the state has all objects of the source. */
  readonly isComplete: boolean;
}

export interface Contacts {
  readonly contacts: readonly SiteContact[];
  /** Why some sources may be missing, if they may. */
  readonly incomplete?: string | undefined;
}

export interface AllSites {
  readonly snapshot: Snapshot;
  /** Why some services may be missing, if they may. */
  readonly incomplete?: string | undefined;
}

export type ClaimResult = Delivery | Standby | StreamRefusal;

/** Decides which stream may push under a source's name. */
export interface Admission {
  /** Records a refusal for the fleet. The client must have proved its name, as far as it has to. */
  refused?(dial: RefusedDial): void;
  /** Returns the process that has the source's tunnel here, and whose stream no other may replace. */
  tunnelProcessOf?(source: string): string | undefined;
  /** Returns the machine whose stream any replica serves for a source. */
  activeMachineOf?(source: string): Machine | undefined;
  /** Judges the standby of a site that has two machines. Returns undefined if that is unknown. */
  failoverFaultOf?(source: string): FailoverFault | undefined;
  /** Returns the machine that a source without a stream was last served from. */
  lastMachineOf?(source: string): Machine | undefined;
  /**
   * Returns a delivery, a place as the standby, or the status with which to end the stream. Never
   * rejects. The source's resources must be requested afterwards: only then are they newer than any
   * earlier replica's. Absent if the newest stream may always write the resources, and a push is
   * delivered once it is saved.
   */
  claim?(claimant: ArrivingSource, signal: AbortSignal): Promise<ClaimResult>;
  /**
   * Returns the status that a claim would get for a reason other than another stream of the source.
   * Changes nothing, and never rejects.
   */
  refusal?(claimant: ArrivingSource, signal: AbortSignal): Promise<EndStatus | undefined>;
}

/**
 * By kind, the owner labels of the objects in a cluster that concern a service. A kind is absent if
 * they are unknown.
 */
export type ServiceWriters = Readonly<Record<string, readonly string[]>>;

export interface ReceiverBackend extends Admission {
  /** The name of the back end in the status and the metrics. */
  readonly name: "single" | "replica";
  /** False if a source that has left this process may be connected to another. */
  readonly hasAllSources: boolean;
  /**
   * Whether sources' objects pass this process's guard, merge, snapshots, pins and tunnel ports.
   */
  readonly publishesSources: boolean;
  /** Replaces these settings of `receive`. */
  readonly overrides: Pick<ReceiveSettings, "keep" | "warmup">;
  /** The reason why edges should not be sent to this process now, if there is one. */
  readonly whyNotReady: string | undefined;

  /**
   * Returns the sink that runs in place of a configured one, if the back end delivers through it.
   */
  sinkFor(config: SinkSettings): Sink | undefined;

  /** Judges objects without writing them. Absent if the merge of this process judges them. */
  dryRun?(request: DryRunRequest, signal: AbortSignal): Promise<DryRun>;
  /** Returns every source of the receiver, connected or not. */
  contacts(receive: ReceiveSettings): Contacts;
  /** Returns the entries that several sources serve, with the verdict on each source. */
  sharedHosts(): readonly SharedHost[];
  /** Returns the latest time at which a source that is away can have been connected to this store. */
  leftAt?(source: string): number | undefined;
  /** Returns the published snapshot with the sources' objects as clients get them. */
  listed(published: Snapshot): Snapshot;
  /** Adds the services of the sites that are not connected here. Absent if `listed` has them. */
  withAllSites?(listed: Snapshot): Promise<AllSites>;
  /** Absent unless the back end writes to a cluster. */
  writersOf?(service: Service): ServiceWriters;

  placementOf(source: string): TunnelPlacement;
  /** Resolves, within 23 s, when the mesh no longer needs this process's tunnels. Never rejects. */
  handOver(): Promise<void>;
}
