/**
 * Protects against a registry that loses many services at once: their removal is held until an
 * operator confirms it (`push.guard`). Other sources hold a whole change, but here all other
 * changes still apply. It has no I/O or clock.
 */
import { type GuardVerdict, isExcessive, MAX_NAMED } from "../../../core/safety/guard.ts";
import { LOSS_WINDOW } from "../../../core/safety/loss.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { SourceService } from "../../plugin/source_service.ts";
import type { Catalogue, Slot } from "./catalogue.ts";

/** The registry lists a service without instances, or does not list it, or the config drops it. */
export type RemovalReason = "emptied" | "unlisted" | "deselected";

export type RemovalReasons = ReadonlyMap<Slot, RemovalReason>;

export interface HeldLoss {
  /** Changes only when a service joins the hold. */
  readonly digest: string;
  readonly verdict: GuardVerdict;
}

interface RecentLoss {
  readonly time: number;
  /** The number of services before the loss. */
  readonly of: number;
}

interface AppliedLoss extends RecentLoss {
  readonly slot: Slot;
  readonly entries: readonly SourceService[];
  reason: RemovalReason;
}

export class Losses {
  /** The value of `push.guard`. */
  limit: number;
  readonly #catalogue: Catalogue;
  /** The losses within the window, oldest first, by slot key. */
  readonly #applied = new Map<string, AppliedLoss>();
  readonly #recentlyHeld = new Map<string, RecentLoss>();
  readonly #held = new Map<Slot, RemovalReason>();
  /** The XOR of the hashes of the held keys, and its value when the last of them joined. */
  #sum = 0n;
  #digest = 0n;
  #of = 0;
  /** Whether the hold stays at any size, because the registry has been empty since a reconnect. */
  #isStrict = false;

  constructor(catalogue: Catalogue, limit: number) {
    this.#catalogue = catalogue;
    this.limit = limit;
  }

  get held(): HeldLoss | undefined {
    if (this.#held.size === 0) return undefined;
    const lost = this.#held.keys().take(MAX_NAMED).map(({ key }) => key).toArray().sort();
    return { digest: this.#digest.toString(16), verdict: { pass: false, ...this.#share, lost } };
  }

  /** The time at which the oldest applied loss leaves the window. */
  get deadline(): number {
    return (this.#applied.values().next().value?.time ?? Infinity) + LOSS_WINDOW;
  }

  get #share(): Omit<GuardVerdict, "pass"> {
    return { removed: this.#held.size, of: this.#of, limit: this.limit };
  }

  /** Updates why a service is lost. Returns whether that loss is held. */
  amend(slot: Slot, reason: RemovalReason): boolean {
    const applied = this.#applied.get(slot.key);
    if (applied?.slot === slot) applied.reason = reason;
    if (this.#held.get(slot) === "deselected") return true;
    if (this.#held.has(slot)) this.#held.set(slot, reason);
    return this.#held.has(slot);
  }

  /** Records that a service has instances again. Returns whether its loss was held. */
  cancel(slot: Slot): boolean {
    this.#applied.delete(slot.key);
    this.#recentlyHeld.delete(slot.key);
    if (!this.#held.delete(slot)) return false;
    this.#sum ^= hashOf(slot);
    return true;
  }

  /**
   * Returns the slots that become held, or none if the caller may apply these losses. A hold also
   * restores the losses of the window, so that it does not depend on how the registry batched them.
   */
  check(reasons: RemovalReasons, services: number, now: number, isStrict: boolean): Slot[] {
    const windows = [this.#applied, this.#recentlyHeld];
    for (const recent of windows) {
      for (const [key, { time }] of recent) {
        if (now - time < LOSS_WINDOW) break;
        recent.delete(key);
      }
    }
    const { limit } = this;
    if (reasons.size === 0 || limit >= 1) return [];
    const of = Math.max(services, ...windows.map((one) => one.values().next().value?.of ?? 0));
    const removed = reasons.size + this.#applied.size + this.#recentlyHeld.size;
    if (!isStrict && !isExcessive({ removed, of, limit })) {
      for (const [slot, reason] of reasons) {
        if (reason === "deselected") continue;
        const entries = this.#catalogue.entriesOf(slot);
        this.#applied.set(slot.key, { slot, reason, entries, time: now, of });
      }
      return [];
    }
    const held = [...reasons.keys()];
    for (const { slot, entries, reason, time } of this.#applied.values()) {
      if (!this.#catalogue.restore(slot, entries)) continue;
      this.#hold(slot, reason, { time, of });
      held.push(slot);
    }
    this.#applied.clear();
    for (const [slot, reason] of reasons) this.#hold(slot, reason, { time: now, of });
    this.#of = of;
    this.#isStrict ||= isStrict;
    return held;
  }

  /** Ends a hold that is no longer needed, and returns its losses. */
  review(hasAnyReturned: boolean): RemovalReasons | undefined {
    this.#isStrict &&= !hasAnyReturned && this.limit < 1;
    if (this.#held.size === 0 || this.#isStrict || isExcessive(this.#share)) return undefined;
    return this.release();
  }

  /** Ends the hold, and returns its losses. */
  release(): RemovalReasons {
    const reasons = new Map(this.#held);
    this.#held.clear();
    this.#recentlyHeld.clear();
    this.#sum = 0n;
    this.#isStrict = false;
    return reasons;
  }

  #hold(slot: Slot, reason: RemovalReason, loss: RecentLoss): void {
    if (!this.#held.has(slot)) this.#digest = this.#sum ^= hashOf(slot);
    this.#held.set(slot, reason);
    this.#recentlyHeld.set(slot.key, loss);
  }
}

function hashOf({ key }: Slot): bigint {
  return BigInt(`0x${contentHash([key])}`);
}
