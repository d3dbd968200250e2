/**
 * Read-back verification for peers that never NACK. Compares the objects that a peer has with those
 * it was sent, and treats a persistent difference as a NACK. Does no I/O; callers supply the
 * objects and the time.
 *
 * @module
 */
import type { Collection } from "../snapshot/collection.ts";
import type { Member, Nack } from "./member.ts";
import { some } from "./rollout_status.ts";

/** An object read back from the peer. */
export interface HeldObject {
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  readonly version: string;
}

/** The collections that the peer subscribes to, as it ACKed them at one wave step. */
export interface Acked {
  readonly step: number;
  readonly collections: ReadonlyMap<string, Collection>;
}

/** Tracks the verification of one peer across successive reads. */
export class ReadBack {
  readonly #within: number;
  /**
   * Versions from Pinnace that the peer was seen to have, by label. Its other objects come from
   * other sources.
   */
  #ours = new Map<string, string>();
  /** When each difference was first seen. */
  #seen = new Map<string, number>();
  /** The differences in the last conclusive result. */
  #told = new Set<string>();
  #count = 0;
  #answered = 0;
  #refusal: Nack | undefined;
  #isOpen = true;

  /** `within` is the grace period, in milliseconds, before a difference counts as a NACK. */
  constructor(within: number) {
    this.#within = within;
  }

  /** Returns whether verification of `step` is still pending. */
  isOpen(step: number): boolean {
    return this.#isOpen || this.#answered !== step;
  }

  /**
   * Returns `member` as the rollout should see it, with only verified steps counted as answered.
   */
  of(member: Member): Member {
    const answered = Math.min(member.answered, this.#answered);
    return { ...member, answered, refusal: member.refusal ?? this.#refusal };
  }

  /**
   * Processes one read and returns a NACK if it confirms a new difference. `now` is in milliseconds
   * on a monotonic clock.
   */
  take(
    { step, collections }: Acked,
    held: readonly HeldObject[],
    now: number,
  ): Nack | undefined {
    const differences = this.#compare(collections, held);
    this.#seen = new Map(differences.keys().map((key) => [key, this.#seen.get(key) ?? now]));
    this.#isOpen = this.#seen.values().some((since) => now - since < this.#within);
    if (this.#isOpen) return undefined;
    const keys = new Set(differences.keys());
    const isNews = !keys.isSubsetOf(this.#told);
    if (this.#answered > 0 && isNews) this.#count++;
    this.#told = keys;
    this.#answered = step;
    const message = `it ACKed, but ${some([...differences.values()])}`;
    this.#refusal = keys.size === 0
      ? undefined
      : { step, count: this.#count, total: false, message };
    return isNews ? this.#refusal : undefined;
  }

  /** Returns a description of each difference, keyed by the label and version that were sent. */
  #compare(collections: Acked["collections"], held: readonly HeldObject[]): Map<string, string> {
    // The peer can have the same name from several sources.
    const byLabel = Map.groupBy(held, ({ kind, name }) => `${kind} ${name}`);
    const holds = (label: string, version: string) =>
      byLabel.get(label)?.some((one) => one.version === version) ?? false;
    const ours = new Map(this.#ours.entries().filter(([label, version]) => holds(label, version)));
    const left = new Set(ours.keys());
    const differences = new Map<string, string>();
    for (const [kind, collection] of collections) {
      for (const { name, version } of collection) {
        const label = `${kind} ${name}`;
        left.delete(label);
        const how = byLabel.has(label) ? "has a different version of" : "lacks";
        if (holds(label, version)) ours.set(label, version);
        else differences.set(`${label} ${version}`, `${how} ${label}`);
      }
    }
    for (const label of left) differences.set(label, `still has ${label}`);
    this.#ours = ours;
    return differences;
  }
}
