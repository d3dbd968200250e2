/** Tracks a source's pushes of one collection, and keeps their ACKs and NACKs in order. */
import type { Status } from "../../../base/wire/messages.ts";
import { isRetained } from "../verdicts.ts";

/** The fields of a push other than its resources. */
export interface SinkPush {
  /** The collection name. */
  readonly type: string;
  readonly nonce: string;
  /** `system_version_info`. */
  readonly version: string;
  readonly incremental: boolean;
}

/** The reply to a push: an ACK, or a NACK if `error` is set. */
export interface SinkReply {
  readonly nonce: string;
  readonly error?: Status;
}

/** The state of one collection on a stream, for status. */
export interface SinkWatchStatus {
  readonly collection: string;
  /** Whether the collection has been requested. */
  readonly requested: boolean;
  /** The version of the last accepted push. */
  readonly version?: string;
  /** The number of pushes that await an ACK or NACK. */
  readonly unanswered: number;
  readonly acks: number;
  readonly nacks: number;
  readonly lastNack?: string;
  /** The time of the last push, in milliseconds since the epoch. */
  readonly lastPushAt?: number;
  /** The earliest retry of a collection that ended earlier streams, in epoch milliseconds. */
  readonly askedAgainAt?: number;
}

/** Maximum number of unanswered pushes per collection. A conforming source has at most one. */
const MAX_UNANSWERED = 4;

interface PendingPush {
  readonly nonce: string;
  readonly version: string;
  /** Whether this is the full push that {@link Watch.needsFullPush} was waiting for. */
  readonly isRequestedFull: boolean;
  answer?: SinkReply;
}

/** One collection on one stream. */
export class Watch {
  readonly collection: string;
  /** Whether the request for the collection has been written. */
  requested = false;
  /** Whether a requested full push is pending. Incremental pushes are unusable until then. */
  needsFullPush = false;
  /** Whether the request had a digest that the source has not answered yet. */
  sentDigest = false;
  /** Unanswered pushes, in arrival order. */
  readonly #waiting: PendingPush[] = [];
  /** The number of queued replies not yet written. */
  #unwritten = 0;
  #version: string | undefined;
  #acks = 0;
  #nacks = 0;
  #lastNack: string | undefined;
  #lastPushAt: number | undefined;

  constructor(collection: string) {
    this.collection = collection;
  }

  /**
   * Records a push received at `at`, in milliseconds since the epoch. Returns false if too many are
   * outstanding. A push counts until its reply is written, so that a source that never reads cannot
   * make replies accumulate.
   */
  receive({ nonce, version, incremental }: SinkPush, at: number): boolean {
    if (this.#waiting.length + this.#unwritten >= MAX_UNANSWERED) return false;
    const isRequestedFull = this.needsFullPush && !incremental;
    if (isRequestedFull) this.needsFullPush = false;
    this.#waiting.push({ nonce, version, isRequestedFull });
    this.#lastPushAt = at;
    return true;
  }

  /** Settles the oldest unsettled push with this nonce. Returns false if there is none. */
  settle(nonce: string, error: Status | undefined): boolean {
    const push = this.#waiting.find((one) => one.nonce === nonce && one.answer === undefined);
    if (push === undefined) return false;
    push.answer = error === undefined ? { nonce } : { nonce, error };
    if (error !== undefined && !isRetained(error) && push.isRequestedFull) {
      this.needsFullPush = true;
    }
    return true;
  }

  /** Removes and returns the ready replies, in push order. Call {@link markWritten} for each. */
  readyReplies(): SinkReply[] {
    const readyReplies: SinkReply[] = [];
    while (this.#waiting[0]?.answer !== undefined) {
      const { answer, version } = this.#waiting.shift()!;
      readyReplies.push(answer!);
      if (answer!.error === undefined) {
        this.#acks++;
        this.#version = version;
      } else {
        this.#nacks++;
        this.#lastNack = answer!.error.message;
      }
    }
    this.#unwritten += readyReplies.length;
    return readyReplies;
  }

  /** Records that a reply was written. */
  markWritten(): void {
    this.#unwritten--;
  }

  status(): SinkWatchStatus {
    return {
      collection: this.collection,
      requested: this.requested,
      ...(this.#version === undefined ? {} : { version: this.#version }),
      unanswered: this.#waiting.length,
      acks: this.#acks,
      nacks: this.#nacks,
      ...(this.#lastNack === undefined ? {} : { lastNack: this.#lastNack }),
      ...(this.#lastPushAt === undefined ? {} : { lastPushAt: this.#lastPushAt }),
    };
  }
}
