/**
 * The interface between the receiver of a replica and its sink. A replica has only some sources, so
 * each stream is delivered on its own, past the union and the rollout.
 */
import type { EndStatus } from "../net/grpc/push_stream.ts";
import type { Collections } from "../publish/source_states.ts";
import type { StreamLabel } from "../server/session/duplicate_streams.ts";
import type { RefusedObject } from "../ingest/received.ts";
import type { BlockedObject } from "../model/blocks.ts";
import type { SourceGrants } from "../snapshot/grants/rights.ts";
import type { SiteContact, SiteReport } from "../model/fleet.ts";
import type { TunnelHub } from "../tunnel/transport/hub.ts";
import type { TunnelPlacement, TunnelSettings } from "../model/tunnel.ts";

/** A source that has opened a stream. */
export interface Claimant {
  readonly name: string;
  readonly namedBy: string;
  /** This and `label` are set if the source is a Pinnace. */
  readonly instance?: string | undefined;
  readonly label: StreamLabel | undefined;
  /** The expiry of its client certificate, in RFC 3339. */
  readonly certificateExpires?: string | undefined;
}

/** The resources of one source. */
export interface DeliveryState {
  readonly collections: Collections;
  /** Newer versions that must not be written, by key. The destination keeps what it has of them. */
  readonly refused: ReadonlyMap<string, RefusedObject>;
  readonly grants?: SourceGrants | undefined;
}

/** The objects that the destination does not have as one call of {@link Delivery.update} asked. */
export type DeliveryReport = readonly BlockedObject[];

/** `tolerated` has the objects that stay although they exceed the source's grants. */
export type Reporter = (blocked: DeliveryReport, tolerated?: DeliveryReport) => void;

/** The exclusive right to write one source's resources. Disposing it gives up that right. */
export interface Delivery extends Disposable {
  /** Resolves with the reason if the right is lost. The stream must then end. */
  readonly lost: Promise<string>;
  /**
   * Replaces the resources. Kinds that are missing are left alone. `report` is called with the
   * result, and again whenever that may have changed. It may be skipped for a superseded update.
   */
  update(state: DeliveryState, report: Reporter): void;
  /** Shares the source's newest report with all replicas. The caller limits its size and rate. */
  describe?(report: SiteReport): void;
}

export interface Destination {
  /**
   * Returns a delivery, or the status with which to end the stream. Never rejects. The source's
   * resources must be requested afterwards: only then are they newer than any earlier replica's.
   */
  claim(claimant: Claimant, signal: AbortSignal): Promise<Delivery | EndStatus>;
  /**
   * Returns the status that a claim would get for a reason other than another stream of the source.
   * Changes nothing, and never rejects.
   */
  refusal?(claimant: Claimant, signal: AbortSignal): Promise<EndStatus | undefined>;
  /** Returns the sources of all replicas. `incomplete` says why some may be missing. */
  contacts?(): {
    readonly contacts: readonly SiteContact[];
    readonly incomplete?: string | undefined;
  };
}

/** Publishes the tunnels of a replica. It outlives each destination. */
export interface TunnelKeeper {
  placementOf(source: string): TunnelPlacement;
  /** Resolves, within 23 s, when the mesh no longer needs this replica's tunnels. Never rejects. */
  handOver(): Promise<void>;
}

const CONNECTING = "it is still connecting";

/** Holds the destination of a replica, or the reason why it has none at the moment. */
export class DestinationSlot {
  /** Set before the sinks start, if tunnels are on. The hub outlives their restarts. */
  tunnel: { readonly hub: TunnelHub; readonly settings: TunnelSettings } | undefined;
  /** Set once a replica with tunnels has read its cluster. */
  tunnelKeeper: TunnelKeeper | undefined;
  readonly #listeners = new Set<() => void>();
  #isRequired = false;
  #current: Destination | undefined;
  #reason = CONNECTING;

  /** Undefined unless this process is a replica. */
  get destination(): Destination | undefined {
    if (!this.#isRequired) return undefined;
    if (this.#current !== undefined) return this.#current;
    const status = { code: "UNAVAILABLE", message: this.problem! } as const;
    return {
      claim: () => Promise.resolve(status),
      refusal: () => Promise.resolve(status),
    };
  }

  /** Why a replica cannot accept sources now. */
  get problem(): string | undefined {
    if (!this.#isRequired || this.#current !== undefined) return undefined;
    return `the receiver cannot write to its cluster: ${this.#reason}`;
  }

  /** Sets whether this process is a replica. */
  require(isRequired: boolean): void {
    if (isRequired === this.#isRequired) return;
    this.#isRequired = isRequired;
    for (const listener of this.#listeners) listener();
  }

  /** Sets the destination until the result is disposed. */
  offer(destination: Destination): Disposable {
    this.#current = destination;
    this.#reason = CONNECTING;
    return {
      [Symbol.dispose]: () => {
        if (this.#current === destination) this.#current = undefined;
      },
    };
  }

  /** Records why there is no destination. */
  failed(reason: string): void {
    this.#reason = reason;
  }

  /** Calls `listener` when the process becomes a replica or stops being one, until disposed. */
  onModeChange(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }
}
