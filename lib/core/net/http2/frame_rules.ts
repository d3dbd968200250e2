/**
 * Decides whether an inbound frame reaches the runtime's HTTP/2, is dropped, or ends the
 * connection. It checks only for malformed frames and floods, and leaves the rest to the runtime.
 */
import { type Bounds, DEFAULT_BOUNDS, type LimitName } from "../../../base/model/bounds.ts";
import { type Rate, TokenBucket } from "../../../base/util/token_bucket.ts";
import { DEFAULT_MAX_FRAME_SIZE, FrameFlag, type FrameHeader, FrameType } from "./frames.ts";

/** The local end of the connection. */
export type Side = "server" | "client";

/** Limits on the frames that a peer may send. */
export interface FrameLimits {
  /** RST_STREAM (rapid reset, CVE-2023-44487). */
  readonly resets: Rate;
  /** SETTINGS without ACK. */
  readonly settings: Rate;
  /** PING without ACK. As in gRPC, the count resets whenever we send DATA or HEADERS. */
  readonly pings: Rate;
  /** Frames without content: PRIORITY, empty DATA, unknown types and unsolicited ACKs. */
  readonly idle: Rate;
  /** Maximum CONTINUATION frames per header block. */
  readonly continuations: number;
  /** Maximum compressed size of a header block across all its frames, in bytes. */
  readonly headerBlock: number;
}

/** Derives frame limits from the configured limits. Each rate allows a burst of a few seconds. */
export function frameLimitsOf(bounds: Bounds): FrameLimits {
  const rate = (perSecond: number, seconds: number) => ({ perSecond, burst: perSecond * seconds });
  return {
    resets: rate(bounds.resets, 4),
    settings: rate(bounds.settings, 6),
    pings: rate(bounds.pings, 10),
    idle: rate(bounds.emptyFrames, 5),
    continuations: bounds.continuations,
    headerBlock: bounds.headers,
  };
}

/** The default limits, which ordinary clients stay well below. */
export const FRAME_LIMITS: FrameLimits = frameLimitsOf(DEFAULT_BOUNDS);

/** Why the filter ended a connection. Used as a metric label. */
export type ViolationReason =
  | "preface"
  | "frame_size"
  | "protocol"
  | "push_promise"
  | "reset_flood"
  | "settings_flood"
  | "ping_flood"
  | "idle_flood"
  | "header_flood"
  | "unread";

/** Peer behaviour that ends the connection. */
export interface Violation {
  readonly reason: ViolationReason;
  /** A description for logs. */
  readonly detail: string;
  /** The key of `limits` that was exceeded. Absent for protocol errors. */
  readonly limit?: LimitName;
}

/** `drop` discards the frame. `goaway` also hides it from the runtime but parses its payload. */
export type FrameAction = "pass" | "drop" | "goaway" | Violation;

const { data, headers, priority, rstStream, settings, pushPromise, ping, goaway } = FrameType;
const { windowUpdate, continuation } = FrameType;

const CONNECTION_FRAMES: ReadonlySet<number> = new Set([settings, ping, goaway]);
const STREAM_FRAMES: ReadonlySet<number> = new Set([
  data,
  headers,
  priority,
  rstStream,
  continuation,
]);
const FIXED_LENGTHS: ReadonlyMap<number, number> = new Map([
  [priority, 5],
  [rstStream, 4],
  [ping, 8],
  [windowUpdate, 4],
]);

/** Maximum bytes of a GOAWAY as a server's first frame. Other protocols rarely resemble one. */
const MAX_INITIAL_GOAWAY = 4096;

/** Checks the inbound frames of one connection, in order. */
export class FrameRules {
  readonly #side: Side;
  readonly #limits: FrameLimits;
  readonly #resets: TokenBucket;
  readonly #settings: TokenBucket;
  readonly #pings: TokenBucket;
  readonly #idle: TokenBucket;
  #sawFirstFrame: boolean;
  #block: { stream: number; size: number; continuations: number } | undefined;
  #maxFrame = DEFAULT_MAX_FRAME_SIZE;
  readonly #unanswered = { pings: 0, settings: 0 };
  readonly #claimPingAck: () => boolean;

  /** The callback claims the ACK of a PING that the filter sent without the runtime's knowledge. */
  constructor(side: Side, limits: FrameLimits, claimPingAck = () => false) {
    this.#claimPingAck = claimPingAck;
    this.#side = side;
    this.#limits = limits;
    this.#sawFirstFrame = side === "server";
    this.#resets = new TokenBucket(limits.resets);
    this.#settings = new TokenBucket(limits.settings);
    this.#pings = new TokenBucket(limits.pings);
    this.#idle = new TokenBucket(limits.idle);
  }

  /** Records an outbound frame. */
  sent(header: FrameHeader): void {
    const { type, flags } = header;
    if (type === data || type === headers) this.#pings.refill();
    if ((flags & FrameFlag.ack) !== 0) return;
    if (type === ping) this.#unanswered.pings++;
    if (type === settings) this.#unanswered.settings++;
  }

  /** Records the maximum frame size advertised to the peer. */
  allowFrameSize(bytes: number): void {
    this.#maxFrame = Math.max(this.#maxFrame, bytes);
  }

  /** Decides how to handle the frame with this header. */
  check(header: FrameHeader, now: number): FrameAction {
    return this.#checkFirstFrame(header) ?? this.#checkShape(header) ??
      this.#checkHeaderBlock(header) ??
      this.#checkByType(header, now);
  }

  /**
   * Requires a server's first frame to be SETTINGS (RFC 9113, section 3.4), or a GOAWAY that
   * rejects the connection. The runtime checks a client's first frame.
   */
  #checkFirstFrame({ length, type, flags }: FrameHeader): Violation | undefined {
    if (this.#sawFirstFrame) return undefined;
    this.#sawFirstFrame = true;
    if (type === goaway && flags === 0 && length <= MAX_INITIAL_GOAWAY) return undefined;
    if (type === settings && (flags & FrameFlag.ack) === 0) return undefined;
    return violation("preface", "the peer does not speak HTTP/2");
  }

  #checkShape({ length, type, flags, stream }: FrameHeader): Violation | undefined {
    if (length > this.#maxFrame) {
      return violation("frame_size", `frame size ${length} exceeds ${this.#maxFrame} bytes`);
    }
    const fixed = FIXED_LENGTHS.get(type);
    const ack = type === settings && (flags & FrameFlag.ack) !== 0;
    if (
      (fixed !== undefined && length !== fixed) || (type === settings && length % 6 !== 0) ||
      (ack && length !== 0) || (type === goaway && this.#side === "client" && length < 8)
    ) {
      return violation("frame_size", `invalid length ${length} for frame type ${type}`);
    }
    const misplaced = stream === 0 ? STREAM_FRAMES : CONNECTION_FRAMES;
    if (misplaced.has(type)) {
      return violation("protocol", `frame type ${type} is not allowed on stream ${stream}`);
    }
    return undefined;
  }

  /** Checks that a header block is contiguous (RFC 9113, section 6.10) and within the limits. */
  #checkHeaderBlock({ length, type, flags, stream }: FrameHeader): Violation | undefined {
    const block = this.#block;
    if ((block !== undefined) !== (type === continuation)) {
      return violation("protocol", `frame type ${type} breaks the header block sequence`);
    }
    if (type !== headers && type !== continuation) return undefined;
    if (block !== undefined && block.stream !== stream) {
      return violation("protocol", "CONTINUATION on a different stream");
    }
    const size = (block?.size ?? 0) + length;
    const continuations = block === undefined ? 0 : block.continuations + 1;
    if (size > this.#limits.headerBlock || continuations > this.#limits.continuations) {
      const limit = size > this.#limits.headerBlock ? "headers" : "continuations";
      return violation(
        "header_flood",
        `header block of ${size} bytes with ${continuations} CONTINUATION frames`,
        limit,
      );
    }
    this.#block = (flags & FrameFlag.endHeaders) !== 0
      ? undefined
      : { stream, size, continuations };
    return undefined;
  }

  #checkByType(header: FrameHeader, now: number): FrameAction {
    const ack = (header.flags & FrameFlag.ack) !== 0;
    switch (header.type) {
      case headers:
      case continuation:
      case windowUpdate:
        return "pass";
      case data: {
        const empty = header.length === 0 && (header.flags & FrameFlag.endStream) === 0;
        return empty ? this.#countIdle(now, "pass") : "pass";
      }
      case rstStream:
        return this.#resets.spend(now)
          ? "pass"
          : violation("reset_flood", "too many resets", "resets");
      case priority:
        return this.#countIdle(now, "pass");
      case settings:
        if (ack) return this.#consumeAck("settings") ? "pass" : this.#countIdle(now, "drop");
        return this.#settings.spend(now)
          ? "pass"
          : violation("settings_flood", "too many SETTINGS", "settings");
      case ping:
        if (ack && this.#consumeAck("pings")) return "pass";
        if (ack) return this.#claimPingAck() ? "drop" : this.#countIdle(now, "drop");
        return this.#pings.spend(now) ? "pass" : violation("ping_flood", "too many PINGs", "pings");
      case goaway:
        return this.#side === "client" ? "goaway" : this.#countIdle(now, "drop");
      case pushPromise:
        return violation("push_promise", "PUSH_PROMISE");
      default:
        return this.#countIdle(now, "drop"); // unknown types must be ignored (section 5.5)
    }
  }

  /** Consumes an expected ACK or returns false. An unsolicited one crashes Deno 2.9.6. */
  #consumeAck(kind: "pings" | "settings"): boolean {
    if (this.#unanswered[kind] === 0) return false;
    this.#unanswered[kind]--;
    return true;
  }

  #countIdle(now: number, action: "pass" | "drop"): FrameAction {
    return this.#idle.spend(now)
      ? action
      : violation("idle_flood", "too many idle frames", "emptyFrames");
  }
}

export function violation(reason: ViolationReason, detail: string, limit?: LimitName): Violation {
  return { reason, detail, ...(limit === undefined ? {} : { limit }) };
}
