/**
 * Learns which ADS variant and which types an upstream server supports. Performs no I/O.
 *
 * Like current istiod, the client requests the newest API version of each kind. It falls back to an
 * older version only if the server ends the stream on that type or returns no resources. If the
 * server rejects every version, the kind is not requested.
 *
 * A server may answer some types over delta xDS and then fail with UNKNOWN, as Nacos does. That code
 * can also be a passing error, so the fallback to state of the world is then provisional.
 *
 * All of this is reset when the server is unreachable, because a different server may come back. A
 * rejected type is requested again on the first stream that opens an hour or more later.
 */
import { type Kind, kindByTypeUrl, KINDS } from "../../base/model/kind.ts";
import type { AdsType, AdsVariant } from "../../core/protocol/xds/ads_client.ts";
import type { StatusName } from "../../core/net/grpc/push_stream.ts";

/** The cause of a stream's end. */
export type StreamEnd =
  /** Ended by the server or an intermediary. */
  | {
    readonly kind: "ended";
    /** Absent if the connection broke. */
    readonly code?: StatusName;
    readonly reason: string;
    /** Whether any response arrived. */
    readonly answered: boolean;
    /** The types that were requested but not answered. */
    readonly unanswered: readonly string[];
  }
  /** Ended locally because the first response timed out. */
  | { readonly kind: "silent"; readonly reason: string }
  /** Ended locally because the server ignores `initial_resource_versions`. */
  | { readonly kind: "versionsIgnored"; readonly reason: string }
  /** Ended locally for any other reason. */
  | { readonly kind: "local"; readonly reason: string };

/** Time before a rejected type is requested again, in milliseconds. */
const REJECTED_TYPE_RETRY = 3_600_000;

/** Two fully answered delta streams that end with UNKNOWN within this many milliseconds are a pattern. */
const REPEATED_FAILURE_WINDOW = 600_000;

/** Time before delta is tried again after a provisional fallback, in milliseconds. */
const DELTA_RETRY = 3_600_000;

/** Codes with which a server rejects delta xDS or the initial resource versions. */
const DELTA_UNSUPPORTED_CODES: ReadonlySet<StatusName> = new Set([
  "UNIMPLEMENTED",
  "INVALID_ARGUMENT",
  "RESOURCE_EXHAUSTED",
]);

/** Codes that indicate an unsupported type if the status message names the type. */
const TYPE_UNSUPPORTED_CODES: ReadonlySet<StatusName> = new Set([
  "UNIMPLEMENTED",
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "UNKNOWN",
]);

/**
 * Codes that indicate an unsupported type even if the message names none. The other codes above are
 * also returned by servers that have no ADS at all.
 */
const UNNAMED_TYPE_UNSUPPORTED_CODES: ReadonlySet<StatusName> = new Set([
  "INVALID_ARGUMENT",
  "NOT_FOUND",
]);

/** After this many streams without a response, the requested types are not the cause. */
const MAX_UNANSWERED_STREAMS = 12;

/** The capabilities learned for one server address. */
export class ServerCapabilities {
  #variant: AdsVariant = "delta";
  /** When a delta stream last ended with UNKNOWN. */
  #deltaFailedAt = -Infinity;
  /** Whether state of the world is used only because of UNKNOWN. */
  #isProvisional = false;
  #oneByOne = false;
  /** The number of consecutive streams without a response, despite dropping types. */
  #unansweredStreams = 0;
  /** Rejected type URLs, each with the time at which it may be requested again. */
  readonly #rejected = new Map<string, number>();
  /** The type URL under which the server has resources, for each kind. */
  readonly #servedTypes = new Map<Kind, string>();
  /** Type URLs requested only because another version of the kind was empty. */
  readonly #fallbackTypes = new Set<string>();
  /** Whether to request another version of a kind after an empty response. */
  #fallbackEnabled = true;

  /** The ADS variant to use. */
  get variant(): AdsVariant {
    return this.#variant;
  }

  /** Whether to request one type at a time, to find which one makes the server end the stream. */
  get oneByOne(): boolean {
    return this.#oneByOne;
  }

  /** Returns the types to request at `now` (milliseconds): one for each kind not yet ruled out. */
  types(now: number): AdsType[] {
    for (const [url, until] of this.#rejected) if (until <= now) this.#rejected.delete(url);
    return KINDS.flatMap((kind) => {
      const [typeUrl] = this.#order(kind);
      return typeUrl === undefined ? [] : [{ typeUrl }];
    });
  }

  /** Returns the version to request after `typeUrl` came back empty, if there is one. */
  fallbackFor(typeUrl: string): string | undefined {
    const kind = kindByTypeUrl(typeUrl);
    if (kind === undefined || !this.#fallbackEnabled) return undefined;
    const order = this.#order(kind);
    const next = order[order.indexOf(typeUrl) + 1];
    if (next !== undefined) this.#fallbackTypes.add(next);
    return next;
  }

  /** Records that the server has resources under this type URL, so the next stream requests it. */
  recordServed(typeUrl: string): void {
    const kind = kindByTypeUrl(typeUrl);
    if (kind !== undefined) this.#servedTypes.set(kind, typeUrl);
  }

  /**
   * Updates the capabilities from the way that a stream ended. Returns true if the next stream will
   * differ and should be opened soon. That can happen only a bounded number of times in a row.
   */
  learn(end: StreamEnd, now: number): boolean {
    if (end.kind === "local") return false;
    if (end.kind !== "ended") return this.#fallBackToSotw(end.kind);
    const { code, reason, answered, unanswered } = end;
    if (code === undefined || code === "UNAVAILABLE") {
      this.reset();
      return false;
    }
    const named = unanswered.filter((url) => mentionsType(reason, url));
    if (TYPE_UNSUPPORTED_CODES.has(code) && named.length > 0) return this.#markRejected(named, now);
    if (this.#variant === "delta" && code === "UNKNOWN") {
      const isRepeated = now - this.#deltaFailedAt < REPEATED_FAILURE_WINDOW;
      this.#deltaFailedAt = now;
      this.#isProvisional = !answered || unanswered.length > 0 || isRepeated;
      return this.#isProvisional && this.#fallBackToSotw("ended");
    }
    // The full state may stay too large after the changes have become small enough for delta.
    const isTooLarge = this.#variant === "sotw" && code === "RESOURCE_EXHAUSTED";
    const isRetryDue = code === "UNIMPLEMENTED" || now - this.#deltaFailedAt >= DELTA_RETRY;
    if (isTooLarge || (this.#isProvisional && isRetryDue)) {
      this.#variant = "delta";
      this.#isProvisional = false;
      return false;
    }
    if (!answered && DELTA_UNSUPPORTED_CODES.has(code) && this.#variant === "delta") {
      return this.#fallBackToSotw("ended");
    }
    if (!UNNAMED_TYPE_UNSUPPORTED_CODES.has(code) || unanswered.length === 0) return false;
    this.#unansweredStreams = answered ? 0 : this.#unansweredStreams + 1;
    if (this.#unansweredStreams > MAX_UNANSWERED_STREAMS) {
      this.reset();
      return false;
    }
    if (this.#oneByOne || unanswered.length === 1) {
      return this.#markRejected(unanswered.slice(-1), now);
    }
    this.#oneByOne = true;
    return true;
  }

  /** Forgets everything, because a different server may answer next time. */
  reset(): void {
    this.#variant = "delta";
    this.#deltaFailedAt = -Infinity;
    this.#isProvisional = false;
    this.#oneByOne = false;
    this.#unansweredStreams = 0;
    this.#rejected.clear();
    this.#servedTypes.clear();
    this.#fallbackTypes.clear();
    this.#fallbackEnabled = true;
  }

  /** Returns the type URLs of a kind in the order in which to request them. */
  #order(kind: Kind): string[] {
    const known = this.#servedTypes.get(kind);
    const all = new Set([...known === undefined ? [] : [known], ...typeUrlsOf(kind)]);
    return [...all].filter((url) => !this.#rejected.has(url));
  }

  #fallBackToSotw(endKind: StreamEnd["kind"]): boolean {
    if (this.#variant === "sotw") {
      if (endKind === "silent") this.reset();
      return false;
    }
    this.#variant = "sotw";
    return true;
  }

  #markRejected(urls: readonly string[], now: number): boolean {
    for (const url of urls) {
      this.#rejected.set(url, now + REJECTED_TYPE_RETRY);
      // Otherwise the server would end a stream for every kind that has no resources.
      if (this.#fallbackTypes.has(url)) this.#fallbackEnabled = false;
    }
    return true;
  }
}

function typeUrlsOf({ group, versions, kind }: Kind): string[] {
  return versions.map((version) => `${group}/${version}/${kind}`);
}

/** Whether `text` contains this exact type URL, rather than a longer one with the same prefix. */
function mentionsType(text: string, url: string): boolean {
  for (let at = text.indexOf(url); at >= 0; at = text.indexOf(url, at + 1)) {
    if (!/\w/.test(text.charAt(at + url.length))) return true;
  }
  return false;
}
