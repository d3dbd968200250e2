/**
 * Learns which ADS variant and which types an upstream server supports. Performs no I/O.
 *
 * Like current istiod, the client requests the newest API version of each kind. It falls back to an
 * older version only if the server ends the stream on that type or returns no resources. If the
 * server rejects every version, the kind is not requested.
 *
 * All of this is reset when the server is unreachable, because a different server may come back. A
 * rejected type is requested again on the first stream that opens an hour or more later.
 *
 * @module
 */
import { type Kind, kindByTypeUrl, KINDS } from "../../model/kind.ts";
import type { AdsType, AdsVariant } from "../../protocol/xds/ads_client.ts";
import type { StatusName } from "../../net/grpc/push_stream.ts";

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
  | { readonly kind: "unheeded"; readonly reason: string }
  /** Ended locally for any other reason. */
  | { readonly kind: "ours"; readonly reason: string };

/** Time before a rejected type is requested again, in milliseconds. */
const REFUSED_FOR = 3_600_000;

/** Codes with which a server rejects delta xDS or the initial resource versions. */
const NO_DELTA: ReadonlySet<StatusName> = new Set([
  "UNIMPLEMENTED",
  "INVALID_ARGUMENT",
  "UNKNOWN",
  "RESOURCE_EXHAUSTED",
]);

/** Codes that indicate an unsupported type if the status message names the type. */
const NO_TYPE: ReadonlySet<StatusName> = new Set([
  "UNIMPLEMENTED",
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "UNKNOWN",
]);

/**
 * Codes that indicate an unsupported type even if the message names none. The other codes above are
 * also returned by servers that have no ADS at all.
 */
const NO_NAMED_TYPE: ReadonlySet<StatusName> = new Set(["INVALID_ARGUMENT", "NOT_FOUND"]);

/** After this many streams without a response, the requested types are not the cause. */
const MOST_FRUITLESS = 12;

/** The capabilities learned for one server address. */
export class ServerCapabilities {
  #variant: AdsVariant = "delta";
  #oneByOne = false;
  /** The number of consecutive streams without a response, despite dropping types. */
  #fruitless = 0;
  /** Rejected type URLs, each with the time at which it may be requested again. */
  readonly #refused = new Map<string, number>();
  /** The type URL under which the server has resources, for each kind. */
  readonly #serves = new Map<Kind, string>();
  /** Type URLs requested only because another version of the kind was empty. */
  readonly #extra = new Set<string>();
  /** Whether to request another version of a kind after an empty response. */
  #asksOthers = true;

  /** The ADS variant to use. */
  get variant(): AdsVariant {
    return this.#variant;
  }

  /**
   * Whether to request one type at a time, to find out which one makes the server end the stream.
   */
  get oneByOne(): boolean {
    return this.#oneByOne;
  }

  /** Returns the types to request at `now` (milliseconds): one for each kind not yet ruled out. */
  types(now: number): AdsType[] {
    for (const [url, until] of this.#refused) if (until <= now) this.#refused.delete(url);
    return KINDS.flatMap((kind) => {
      const [typeUrl] = this.#order(kind);
      return typeUrl === undefined ? [] : [{ typeUrl }];
    });
  }

  /**
   * Returns the version to request after `typeUrl` came back empty, or undefined if there is none.
   */
  after(typeUrl: string): string | undefined {
    const kind = kindByTypeUrl(typeUrl);
    if (kind === undefined || !this.#asksOthers) return undefined;
    const order = this.#order(kind);
    const next = order[order.indexOf(typeUrl) + 1];
    if (next !== undefined) this.#extra.add(next);
    return next;
  }

  /** Records that the server has resources under this type URL, so the next stream requests it. */
  serves(typeUrl: string): void {
    const kind = kindByTypeUrl(typeUrl);
    if (kind !== undefined) this.#serves.set(kind, typeUrl);
  }

  /**
   * Updates the capabilities from the way that a stream ended. Returns true if the next stream will
   * differ and should be opened soon. That can happen only a bounded number of times in a row.
   */
  learn(end: StreamEnd, now: number): boolean {
    if (end.kind === "ours") return false;
    if (end.kind !== "ended") return this.#noDelta(end.kind);
    const { code, reason, answered, unanswered } = end;
    if (code === undefined || code === "UNAVAILABLE") {
      this.away();
      return false;
    }
    const named = unanswered.filter((url) => names(reason, url));
    if (NO_TYPE.has(code) && named.length > 0) return this.#refuse(named, now);
    if (!answered && NO_DELTA.has(code) && this.#variant === "delta") return this.#noDelta("ended");
    if (!NO_NAMED_TYPE.has(code) || unanswered.length === 0) return false;
    this.#fruitless = answered ? 0 : this.#fruitless + 1;
    if (this.#fruitless > MOST_FRUITLESS) {
      this.away();
      return false;
    }
    if (this.#oneByOne || unanswered.length === 1) return this.#refuse(unanswered.slice(-1), now);
    this.#oneByOne = true;
    return true;
  }

  /** Forgets everything, because a different server may answer next time. */
  away(): void {
    this.#variant = "delta";
    this.#oneByOne = false;
    this.#fruitless = 0;
    this.#refused.clear();
    this.#serves.clear();
    this.#extra.clear();
    this.#asksOthers = true;
  }

  /** Returns the type URLs of a kind in the order in which to request them. */
  #order(kind: Kind): string[] {
    const known = this.#serves.get(kind);
    const all = new Set([...known === undefined ? [] : [known], ...typeUrlsOf(kind)]);
    return [...all].filter((url) => !this.#refused.has(url));
  }

  #noDelta(why: StreamEnd["kind"]): boolean {
    if (this.#variant === "sotw") {
      if (why === "silent") this.away();
      return false;
    }
    this.#variant = "sotw";
    return true;
  }

  #refuse(urls: readonly string[], now: number): boolean {
    for (const url of urls) {
      this.#refused.set(url, now + REFUSED_FOR);
      // Otherwise the server would end a stream for every kind that has no resources.
      if (this.#extra.has(url)) this.#asksOthers = false;
    }
    return true;
  }
}

function typeUrlsOf({ group, versions, kind }: Kind): string[] {
  return versions.map((version) => `${group}/${version}/${kind}`);
}

/** Whether `text` contains this exact type URL, rather than a longer one with the same prefix. */
function names(text: string, url: string): boolean {
  for (let at = text.indexOf(url); at >= 0; at = text.indexOf(url, at + 1)) {
    if (!/\w/.test(text.charAt(at + url.length))) return true;
  }
  return false;
}
