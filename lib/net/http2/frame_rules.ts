/**
 * Which inbound frames may reach the HTTP/2 library, which are left out, and which end the
 * connection. Only what is wrong in itself or in its number is judged here; everything else is the
 * library's business.
 *
 * @module
 */
import { type Bounds, DEFAULT_BOUNDS, type LimitName } from "../../model/bounds.ts";
import { type Rate, TokenBucket } from "../../base/token_bucket.ts";
import { DEFAULT_MAX_FRAME_SIZE, FrameFlag, type FrameHeader, FrameType } from "./frames.ts";

/** Which end of the connection we are. */
export type Side = "server" | "client";

/** Bounds on what a peer may send. */
export interface FrameLimits {
  /** RST_STREAM (rapid reset, CVE-2023-44487). */
  readonly resets: Rate;
  /** SETTINGS without ACK. */
  readonly settings: Rate;
  /** PING without ACK, counted anew whenever we send DATA or HEADERS (gRPC's own rule). */
  readonly pings: Rate;
  /** Frames that carry nothing: PRIORITY, empty DATA, unknown types, ACKs that nobody asked for. */
  readonly idle: Rate;
  /** CONTINUATION frames of one header block. */
  readonly continuations: number;
  /** Compressed header block, over all its frames. Bytes. */
  readonly headerBlock: number;
}

/** The limits on frames that these bounds mean: of each rate some seconds' worth may come at once. */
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

/** Generous to every ordinary client. */
export const FRAME_LIMITS: FrameLimits = frameLimitsOf(DEFAULT_BOUNDS);

/** Why a connection was ended by the gate; a label for metrics. */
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

/** What a peer did that ends its connection. */
export interface Violation {
  readonly reason: ViolationReason;
  /** For logs. */
  readonly detail: string;
  /** The key of `limits` that it went beyond; absent where it is wrong whatever they say. */
  readonly limit?: LimitName;
}

/** `drop`: the frame is left out, `goaway`: left out, and its payload read. */
export type Verdict = "pass" | "drop" | "goaway" | Violation;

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

/** The longest GOAWAY that a server may begin with: what else speaks seldom looks like one. Bytes. */
const MOST_FAREWELL = 4096;

/** Judges inbound frames one after the other. */
export class FrameRules {
  readonly #side: Side;
  readonly #limits: FrameLimits;
  readonly #resets: TokenBucket;
  readonly #settings: TokenBucket;
  readonly #pings: TokenBucket;
  readonly #idle: TokenBucket;
  #begun: boolean;
  #block: { stream: number; size: number; continuations: number } | undefined;
  #maxFrame = DEFAULT_MAX_FRAME_SIZE;
  readonly #unanswered = { pings: 0, settings: 0 };
  readonly #gatePingAnswered: () => boolean;

  /** `gatePingAnswered` claims a PING ACK for a PING that the gate sent past the runtime. */
  constructor(side: Side, limits: FrameLimits, gatePingAnswered = () => false) {
    this.#gatePingAnswered = gatePingAnswered;
    this.#side = side;
    this.#limits = limits;
    this.#begun = side === "server";
    this.#resets = new TokenBucket(limits.resets);
    this.#settings = new TokenBucket(limits.settings);
    this.#pings = new TokenBucket(limits.pings);
    this.#idle = new TokenBucket(limits.idle);
  }

  /** Takes note of a frame that we send. */
  sent(header: FrameHeader): void {
    const { type, flags } = header;
    if (type === data || type === headers) this.#pings.refill();
    if ((flags & FrameFlag.ack) !== 0) return;
    if (type === ping) this.#unanswered.pings++;
    if (type === settings) this.#unanswered.settings++;
  }

  /** Takes note of the frame size that we allow the peer. */
  allowFrameSize(bytes: number): void {
    this.#maxFrame = Math.max(this.#maxFrame, bytes);
  }

  /** What is to become of a frame with this header. */
  judge(header: FrameHeader, now: number): Verdict {
    return this.#beginning(header) ?? this.#shape(header) ?? this.#sequence(header) ??
      this.#meaning(header, now);
  }

  /**
   * A server's first frame is SETTINGS (RFC 9113, section 3.4); the library sees to the client's. One
   * that turns us away may say so first, and only that.
   */
  #beginning({ length, type, flags }: FrameHeader): Violation | undefined {
    if (this.#begun) return undefined;
    this.#begun = true;
    if (type === goaway && flags === 0 && length <= MOST_FAREWELL) return undefined;
    if (type === settings && (flags & FrameFlag.ack) === 0) return undefined;
    return violation("preface", "it does not speak HTTP/2");
  }

  #shape({ length, type, flags, stream }: FrameHeader): Violation | undefined {
    if (length > this.#maxFrame) {
      return violation("frame_size", `a frame of ${length} bytes, allowed are ${this.#maxFrame}`);
    }
    const fixed = FIXED_LENGTHS.get(type);
    const ack = type === settings && (flags & FrameFlag.ack) !== 0;
    if (
      (fixed !== undefined && length !== fixed) || (type === settings && length % 6 !== 0) ||
      (ack && length !== 0) || (type === goaway && this.#side === "client" && length < 8)
    ) {
      return violation("frame_size", `a frame of type ${type} with ${length} bytes`);
    }
    const misplaced = stream === 0 ? STREAM_FRAMES : CONNECTION_FRAMES;
    if (misplaced.has(type)) {
      return violation("protocol", `a frame of type ${type} on stream ${stream}`);
    }
    return undefined;
  }

  /** A header block must not be interrupted (RFC 9113, section 6.10), and has bounds. */
  #sequence({ length, type, flags, stream }: FrameHeader): Violation | undefined {
    const block = this.#block;
    if ((block !== undefined) !== (type === continuation)) {
      return violation("protocol", `a frame of type ${type} out of place in a header block`);
    }
    if (type !== headers && type !== continuation) return undefined;
    if (block !== undefined && block.stream !== stream) {
      return violation("protocol", "CONTINUATION of another stream");
    }
    const size = (block?.size ?? 0) + length;
    const continuations = block === undefined ? 0 : block.continuations + 1;
    if (size > this.#limits.headerBlock || continuations > this.#limits.continuations) {
      const limit = size > this.#limits.headerBlock ? "headers" : "continuations";
      return violation(
        "header_flood",
        `a header block of ${size} bytes in ${continuations} parts`,
        limit,
      );
    }
    this.#block = (flags & FrameFlag.endHeaders) !== 0
      ? undefined
      : { stream, size, continuations };
    return undefined;
  }

  #meaning(header: FrameHeader, now: number): Verdict {
    const ack = (header.flags & FrameFlag.ack) !== 0;
    switch (header.type) {
      case headers:
      case continuation:
      case windowUpdate:
        return "pass";
      case data: {
        const empty = header.length === 0 && (header.flags & FrameFlag.endStream) === 0;
        return empty ? this.#idling(now, "pass") : "pass";
      }
      case rstStream:
        return this.#resets.spend(now)
          ? "pass"
          : violation("reset_flood", "too many resets", "resets");
      case priority:
        return this.#idling(now, "pass");
      case settings:
        if (ack) return this.#answers("settings") ? "pass" : this.#idling(now, "drop");
        return this.#settings.spend(now)
          ? "pass"
          : violation("settings_flood", "too many SETTINGS", "settings");
      case ping:
        if (ack && this.#answers("pings")) return "pass";
        if (ack) return this.#gatePingAnswered() ? "drop" : this.#idling(now, "drop");
        return this.#pings.spend(now) ? "pass" : violation("ping_flood", "too many PINGs", "pings");
      case goaway:
        return this.#side === "client" ? "goaway" : this.#idling(now, "drop");
      case pushPromise:
        return violation("push_promise", "PUSH_PROMISE");
      default:
        return this.#idling(now, "drop"); // unknown types are to be ignored (section 5.5)
    }
  }

  /** Whether an ACK was asked for. One that was not crashes the runtime's HTTP/2. */
  #answers(kind: "pings" | "settings"): boolean {
    if (this.#unanswered[kind] === 0) return false;
    this.#unanswered[kind]--;
    return true;
  }

  #idling(now: number, verdict: "pass" | "drop"): Verdict {
    return this.#idle.spend(now)
      ? verdict
      : violation("idle_flood", "too many idle frames", "emptyFrames");
  }
}

/** A violation. */
export function violation(reason: ViolationReason, detail: string, limit?: LimitName): Violation {
  return { reason, detail, ...(limit === undefined ? {} : { limit }) };
}
