/**
 * Warm-up and the failover of an HA pair must wait until a source has sent all its objects, but no
 * protocol marks that moment. This file counts a stream as synced once it has answered for every
 * requested kind. Some servers ignore the kinds that they lack, so silence after the ServiceEntries
 * can also end the wait.
 */
import { kindByType } from "../../base/model/kind.ts";
import type { Clock } from "../../base/util/clock.ts";
import { Expiry } from "./expiry.ts";

/** Silence after which unanswered kinds count as empty, in milliseconds. */
export const SYNC_SILENCE = 15_000;

export interface SyncProgressOptions {
  /** The requested MCP collections or type URLs. */
  readonly types: readonly string[];
  /** Whether the source is known to answer every request. Some servers ignore kinds they lack. */
  readonly answersAll: boolean;
  /** Whether a message is arriving right now. */
  readonly isReceiving?: (() => boolean) | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called at most once. Must not throw. */
  readonly onSynced: () => void;
}

/** Tracks the kinds that a stream has not delivered yet. Dispose it when the stream ends. */
export class SyncProgress implements Disposable {
  readonly #options: SyncProgressOptions;
  readonly #missing: Map<string | undefined, "unanswered" | "rejected">;
  readonly #silence: Expiry;
  #done = false;

  constructor(options: SyncProgressOptions) {
    this.#options = options;
    this.#missing = new Map(options.types.map((type) => [kindByType(type)?.kind, "unanswered"]));
    const { clock, signal, isReceiving } = options;
    this.#silence = new Expiry(clock, signal, () => {
      if (isReceiving?.()) this.#silence.start(clock.now() + SYNC_SILENCE);
      else this.#finish();
    });
  }

  accepted(type: string): void {
    if (this.#done || !this.#missing.delete(kindByType(type)?.kind)) return;
    if (this.#missing.size === 0) return this.#finish();
    const { answersAll, clock } = this.#options;
    // Silence never implies that the source has no services.
    if (answersAll || this.#missing.has("ServiceEntry")) return;
    if (this.#missing.values().some((state) => state === "rejected")) return;
    this.#silence.start(clock.now() + SYNC_SILENCE);
  }

  /**
   * Records a rejected push. The source has resources of that kind, so silence cannot end the sync.
   */
  rejected(type: string): void {
    if (!this.#missing.has(kindByType(type)?.kind)) return;
    this.#missing.set(kindByType(type)?.kind, "rejected");
    this.#silence.stop();
  }

  [Symbol.dispose](): void {
    this.#done = true;
    this.#silence.stop();
  }

  #finish(): void {
    this[Symbol.dispose]();
    this.#options.onSynced();
  }
}
