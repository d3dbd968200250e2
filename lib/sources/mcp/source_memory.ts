/**
 * The state of an inbound source that is kept between its streams: unsupported collections,
 * takeovers and backoff.
 *
 * @module
 */
import { DIAL_BACKOFF } from "../../base/backoff.ts";
import { Retries } from "../../base/pace.ts";

/** A collection is skipped after this many consecutive streams ended on it. */
const STREAMS_LOST = 3;

/**
 * How often a stream from another address may replace the open one within {@link TAKEOVER_WINDOW}.
 * Some takeovers are normal after a network failure.
 */
const MOST_TAKEOVERS = 5;

/** The period over which takeovers are counted, in milliseconds. */
const CONTESTED_FOR = 60_000;

/** How long a collection is skipped if the close may have had another cause, in milliseconds. */
const DOUBTED_FOR = 60_000;

/** How long a collection is skipped if it clearly or repeatedly caused a close, in milliseconds. */
const SURE_FOR = 3_600_000;

/** Describes how a stream ended. */
export interface StreamEnd {
  /** Whether the source closed the stream before answering every requested collection. */
  readonly abrupt: boolean;
  /** The unanswered collection, if the source closed the stream soon after it was requested. */
  readonly unanswered?: string;
}

/** The history of one source. Times are in milliseconds on the caller's clock. */
export class SourceMemory {
  /** The backoff after pushes that could not be saved. */
  readonly unsaved: Retries = new Retries(DIAL_BACKOFF);
  /** Whether the name was ever authenticated. */
  proven = false;
  #address: string | undefined;
  /** The collection on which the latest streams ended, and the number of those streams. */
  #lost: { readonly collection: string; readonly times: number } | undefined;
  /** The number of consecutive streams that the source closed before answering everything. */
  #abrupt = 0;
  /** Collections that the source may not support. */
  readonly #doubts = new Map<string, Doubt>();
  #takeovers: readonly number[] = [];
  #turnedAway = -Infinity;

  /** Whether to request one collection at a time, because recent streams ended abruptly. */
  get cautious(): boolean {
    return this.#abrupt >= STREAMS_LOST;
  }

  /** Collections to skip, each with its retry time. */
  get skip(): ReadonlyMap<string, number> {
    return new Map([...this.#doubts].map(([collection, { until }]) => [collection, until]));
  }

  /** Records a response for a collection, which shows that the source supports it. */
  answered(collection: string): void {
    this.#doubts.delete(collection);
  }

  /** Records the end of a stream. */
  end({ abrupt, unanswered }: StreamEnd, now: number): void {
    this.#abrupt = abrupt ? this.#abrupt + 1 : 0;
    if (unanswered === undefined) this.#lost = undefined;
    else if (this.#doubts.has(unanswered)) { // a retry failed
      this.#lost = undefined;
      this.#doubt(unanswered, now);
    } else {
      const times = this.#lost?.collection === unanswered ? this.#lost.times + 1 : 1;
      this.#lost = { collection: unanswered, times };
    }
  }

  /**
   * Records a new stream from this address and port, and decides whether to skip a collection.
   * Istio's MCP library silently abandons a stream that it dialled if a collection is unsupported.
   * Its next stream uses the same connection, which distinguishes this from a network failure.
   */
  learn(address: string, now: number): void {
    const same = this.#address === address;
    this.#address = address;
    const lost = this.#lost;
    if (lost === undefined || (!same && lost.times < STREAMS_LOST)) return;
    this.#lost = undefined;
    this.#doubt(lost.collection, now, same ? SURE_FOR : DOUBTED_FOR);
  }

  /**
   * Returns whether a stream from another address may replace the open one. It may not once two
   * sources with the same name have replaced each other repeatedly, nor for as long as the rejected
   * source keeps trying.
   */
  takesOver(now: number): boolean {
    this.#takeovers = this.#takeovers.filter((at) => now - at < CONTESTED_FOR);
    if (this.#takeovers.length >= MOST_TAKEOVERS || now - this.#turnedAway < CONTESTED_FOR) {
      this.#turnedAway = now;
      return false;
    }
    this.#takeovers = [...this.#takeovers, now];
    return true;
  }

  /** Skips a collection. The duration doubles each time, up to {@link MAX_SKIP}. */
  #doubt(collection: string, now: number, least = DOUBTED_FOR): void {
    const before = this.#doubts.get(collection)?.lasts ?? 0;
    const lasts = Math.min(SURE_FOR, Math.max(least, 2 * before));
    this.#doubts.set(collection, { until: now + lasts, lasts });
  }
}

interface Doubt {
  readonly until: number;
  /** Milliseconds. */
  readonly lasts: number;
}
