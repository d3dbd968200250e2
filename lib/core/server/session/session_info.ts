/** The read-only view of a session, and the interfaces for its codec and observers. */
import type { ClientKind } from "../../../base/model/settings.ts";
import type { Event, Push, SubscriptionStatus, TransitionPhase } from "../../protocol/stream.ts";
import type { Member } from "../../rollout/member.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { IstiodContext } from "../../view/istiod_entries.ts";
import type { Message } from "../../../base/wire/compose.ts";
import type { BriefNode } from "./brief_node.ts";
import type { DesiredState } from "./membership.ts";
import { fanOut } from "../../../base/util/fan_out.ts";
import { Blocks } from "../../../base/model/blocks.ts";

/** The wire protocols a session can speak. */
export type ProtocolName =
  | "ads"
  | "ads-delta"
  | "mcp-source"
  | "mcp-sink"
  | "mesh-config"
  | "mesh-config-incremental";

/** Decodes the requests and encodes the pushes of one protocol. */
export interface SessionCodec<Request> {
  readonly protocol: ProtocolName;
  /** Throws if the bytes are not a valid request. Requests of one `stream` may share their parts. */
  decode(bytes: Uint8Array, stream?: object): Request;
  compose(push: Push, peer?: PeerIntroduction, snapshot?: IstiodContext): Message;
  /** Returns the peer's description of itself, if the request has one. */
  identify(request: Request): PeerIntroduction | undefined;
  /**
   * Returns the type URL of an xDS request, which is used to detect the kind of a client that does
   * not describe itself. Absent for other protocols.
   */
  typeOf?(request: Request): string;
}

/** A peer's unverified self-description. Its authenticated identity comes from the transport. */
export interface PeerIntroduction {
  readonly id: string;
  /** For example `envoy` or `gRPC Go`. */
  readonly userAgent?: string;
  /** The annotations of an MCP sink's node, if any: the first 64, truncated to 256 characters. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** The top-level strings in an xDS node's metadata, with the same limits. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** The strings under `LABELS` in an xDS node's metadata, if any, with the same limits. */
  readonly labels?: Readonly<Record<string, string>>;
  /** A size-limited copy of the xDS node. */
  readonly node?: BriefNode;
}

/** A Pinnace pull or probe may imitate istiod's node, but unlike istiod it has a user agent. */
export function isIstiod(peer: PeerIntroduction | undefined): boolean {
  return peer?.metadata?.GENERATOR === "api" && peer.userAgent === undefined;
}

/** Details of a push that was written. */
export interface SentPush {
  readonly bytes: number;
  /** Whether the push carries a change. False for the first response to a subscription. */
  readonly change: boolean;
}

/** Receives session events for logs, metrics and status. Its methods must not throw. */
export interface SessionObserver {
  opened(session: SessionInfo): void;
  sent(session: SessionInfo, push: Push, sent: SentPush): void;
  /** `latency` is milliseconds from detecting a change to this response, if the push had one. */
  event(session: SessionInfo, event: Event, latency?: number): void;
  /** Called when the stream is ended because the peer stopped reading. `closed` follows. */
  stalled(session: SessionInfo): void;
  /** Called when responses are delayed because the peer resubscribes or NACKs in a tight loop. */
  throttled(session: SessionInfo): void;
  /** Called when a cluster transition times out in `phase`. The client gets the latest state. */
  transitionOverdue(session: SessionInfo, phase: TransitionPhase): void;
  /** `reason` is absent if the peer disconnected normally. */
  closed(session: SessionInfo, reason?: string): void;
}

/** A transition in progress from one set of clusters to another. */
export interface SessionTransition {
  readonly phase: TransitionPhase;
  /** The start time, in milliseconds since the epoch. */
  readonly since: number;
}

/** A read-only view of a session. */
export interface SessionInfo {
  readonly key: number;
  readonly protocol: ProtocolName;
  readonly address: string;
  /** The node id and metadata, once the peer has sent them. */
  readonly peer: PeerIntroduction | undefined;
  /** The sink name, for a dial-out. */
  readonly sink: string | undefined;
  /** 1-based index of the matching `peers` rule. Absent if none, or before the first request. */
  readonly rule?: number | undefined;
  /** Set by the matching rule, or detected from the peer's requests. */
  readonly kind: ClientKind;
  /** The rollout wave, starting at 1. */
  readonly wave: number;
  /** The first URI or DNS name in the peer's certificate, or else its token's identity. */
  readonly identity?: string | undefined;
  /** The `listen` address that the peer connected to, as configured. */
  readonly listener?: string | undefined;
  /** Milliseconds since the epoch. */
  readonly openedAt: number;
  readonly bytesSent: number;
  /** When the oldest unanswered push was written, in milliseconds since the epoch. */
  readonly oldestUnacked: number | undefined;
  /** The transition in progress, if any. */
  readonly transition?: SessionTransition | undefined;
  /** The state to deliver to the peer. Absent until there is a view for it. */
  readonly desired?: DesiredState | undefined;
  /** The last state that the peer accepted in full, as of the last call of `member`. */
  readonly acknowledged?: DesiredState | undefined;
  /** Whether everything for the desired state was sent and answered. */
  readonly isAnswered?: boolean;
  /** Why the stream was ended because of a request, such as one for an unsupported type. */
  readonly refusal?: string | undefined;
  /** The latest report of a peer that gives verdicts. */
  readonly blocks?: Blocks | undefined;
  /** Returns the session's rollout state, or undefined before its first request. */
  member?(): Member | undefined;
  subscriptions(): readonly SubscriptionStatus[];
  /**
   * Returns the subscribed names of a type, or undefined for a wildcard or no subscription. Do not
   * keep the set, because later requests change it.
   */
  names?(type: string): ReadonlySet<string> | undefined;
  /** Returns the acknowledged resources of an Istio kind or an xDS type, such as `Cluster`. */
  accepted?(kind: string): Collection | undefined;
}

/** Returns an observer that forwards every event to each of `all` that handles it. */
export function combineObservers(...all: readonly Partial<SessionObserver>[]): SessionObserver {
  return fanOut<SessionObserver>({
    opened: true,
    sent: true,
    event: true,
    stalled: true,
    throttled: true,
    transitionOverdue: true,
    closed: true,
  }, all);
}
