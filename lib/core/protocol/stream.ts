/**
 * The interface between a protocol state machine and its transport.
 *
 * State machines are pure: they use no sockets, timers, clock or randomness. They take requests and
 * target snapshots and return events. The transport pulls the next push when it can write, so a
 * slow peer always gets the latest state and never a backlog.
 */
import type { Collection, Diff } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { Blocks } from "../../base/model/blocks.ts";

/** A response to write. `lib/core/server` encodes it with `lib/base/wire/compose.ts`. */
export interface Push {
  /** The type URL or collection, exactly as the peer requested it. */
  readonly type: string;
  readonly nonce: string;
  /** `version_info` or `system_version_info`. */
  readonly version: string;
  readonly content: PushContent;
}

/** The resources of a push: a full collection or a diff. */
export type PushContent =
  /** If `only` is set, the peer keeps the other resources, so only its changes are written. */
  | { readonly kind: "full"; readonly collection: Collection; readonly only?: Diff }
  /**
   * `diff.from` is the peer's assumed state. It contains placeholders for unchanged resources that
   * must be resent (after a repeated subscribe) and for content that only the peer has.
   */
  | { readonly kind: "delta"; readonly diff: Diff };

/** A protocol event, consumed by logs, metrics, status and the rollout. */
export type Event =
  | { readonly kind: "opened"; readonly type: string }
  | {
    readonly kind: "ack";
    readonly type: string;
    readonly nonce: string;
    readonly version: string;
    /**
     * The subscribed resources that the peer has after this ACK. Read only names and versions:
     * resources that the peer reported itself may have no bytes.
     */
    readonly collection: Collection;
  }
  | {
    readonly kind: "nack";
    readonly type: string;
    readonly nonce: string;
    readonly version: string;
    /** The code and message of `error_detail`. The message is truncated to 2,000 characters. */
    readonly code: number;
    readonly message: string;
    /** The names of up to 20 resources that the rejected push added or changed. */
    readonly names: readonly string[];
  }
  | { readonly kind: "stale"; readonly type: string; readonly nonce: string };

/** The result of handling a request: events, or an error that ends the stream. */
export type Received =
  | { readonly ok: true; readonly events: readonly Event[] }
  | {
    readonly ok: false;
    readonly code: StreamErrorCode;
    readonly message: string;
    /** The key of the `limits` setting that was exceeded, if any. */
    readonly limit?: "types" | "names";
  };

/** The gRPC status codes with which a state machine can end its stream. */
export type StreamErrorCode = "INVALID_ARGUMENT" | "UNIMPLEMENTED" | "RESOURCE_EXHAUSTED";

/** The state of one subscription, for status and metrics. */
export interface SubscriptionStatus {
  readonly type: string;
  /** The number of subscribed names, or undefined for a wildcard subscription. */
  readonly names?: number;
  readonly sentVersion?: string;
  readonly ackedVersion?: string;
  /** Whether a push is awaiting its ACK. */
  readonly pending: boolean;
  readonly acks: number;
  readonly nacks: number;
  readonly lastNack?: string;
  /** The number of resources held back because the peer rejected them. */
  readonly parked: number;
}

/**
 * The phases of a transition, in order:
 *
 * - `clusters`: new clusters and endpoints are sent alongside the old ones.
 * - `routes`: the client has those, and routes and listeners are sent.
 * - `removal`: the client has those too, and is releasing the old clusters.
 */
export type TransitionPhase = "clusters" | "routes" | "removal";

/** A stream's transition in progress from one set of clusters to another. */
export interface TransitionStatus {
  /** A sequence number that distinguishes the transitions of a stream. */
  readonly number: number;
  readonly phase: TransitionPhase;
}

/** Summarizes a peer's ACKs and NACKs for the latest target. */
export interface ReplySummary {
  /** Whether everything was sent and answered. */
  readonly complete: boolean;
  /** The latest report of a peer that gives verdicts. */
  readonly blocks?: Blocks;
  /** Present while the peer lacks a resource because it rejected it. */
  readonly refusal?: {
    /** The number of NACKs for types that the peer had ACKed before. */
    readonly count: number;
    /** Whether the peer has rejected every push of some type. */
    readonly total: boolean;
    readonly message: string;
  };
}

/** The state machine of one stream. `Request` is the decoded message that the peer sends. */
export interface StreamMachine<Request> {
  /** Handles a request. Call {@link next} afterwards, as a push may be due. */
  receive(request: Request): Received;
  /** Replaces the target snapshot. Nothing is sent before the first call. */
  retarget(snapshot: Snapshot): void;
  /** Returns the next push, if one is due, and marks it sent. Call only when it can be written. */
  next(): Push | undefined;
  /** Returns the status of each subscription, sorted by type. */
  status(): readonly SubscriptionStatus[];
  /** Summarizes the peer's ACKs and NACKs for the latest target. */
  replySummary(): ReplySummary;
  /**
   * Resends the named resources of `type`. Called when resources of the same names changed on
   * another stream of the same client.
   */
  renew?(type: string, names: Iterable<string>): void;
  /**
   * Returns the subscribed names of a type, or undefined for a wildcard or no subscription. Do not
   * retain the set: later requests modify it.
   */
  names?(type: string): ReadonlySet<string> | undefined;
  /** Returns the resources of a type that the peer has accepted, if they are known. */
  accepted?(type: string): Collection | undefined;
  /** See {@link ReplySummary.blocks}. */
  readonly blocks?: Blocks | undefined;
  /** The transition in progress, if any. Any method call can start or end one. */
  readonly transition?: TransitionStatus | undefined;
  /**
   * Times out the transition with this number, unless it is over. It then ends, or continues under
   * the next number if routes still wait for their clusters to be sent.
   */
  expire?(transition: number): void;
}
