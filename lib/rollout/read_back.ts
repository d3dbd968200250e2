/**
 * Reading back: what a peer that never NACKs holds, against what it was sent. A difference that lasts
 * is a refusal. Pure: what was read and the time are handed in.
 *
 * @module
 */
import type { Collection } from "../snapshot/collection.ts";
import type { Member, Nack } from "./member.ts";
import { some } from "./rollout_status.ts";

/** An object that the peer holds. */
export interface HeldObject {
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  readonly version: string;
}

/** What the peer has ACKed, at a step of its wave: the kinds that it asks for. */
export interface Acked {
  readonly step: number;
  readonly collections: ReadonlyMap<string, Collection>;
}

/** What is found out about one peer, reading after reading. */
export class ReadBack {
  readonly #within: number;
  /** Versions that it was seen to have from us, by label: what else it holds is other sources'. */
  #ours = new Map<string, string>();
  /** When each difference was first seen. */
  #seen = new Map<string, number>();
  /** Differences of the last verdict. */
  #told = new Set<string>();
  #count = 0;
  #answered = 0;
  #refusal: Nack | undefined;
  #isOpen = true;

  /** `within`: how long a difference may last before it counts. Milliseconds. */
  constructor(within: number) {
    this.#within = within;
  }

  /** Whether there is no verdict on this step yet. */
  isOpen(step: number): boolean {
    return this.#isOpen || this.#answered !== step;
  }

  /** The member as a rollout is to see it: it has answered only what was read back. */
  of(member: Member): Member {
    const answered = Math.min(member.answered, this.#answered);
    return { ...member, answered, refusal: member.refusal ?? this.#refusal };
  }

  /** Takes a reading; gives the refusal where it is news. `now`: milliseconds of a clock that nobody sets. */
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

  /** In words, by what was sent. */
  #compare(collections: Acked["collections"], held: readonly HeldObject[]): Map<string, string> {
    // Several of its sources may give one name.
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
        const how = byLabel.has(label) ? "has another version of" : "lacks";
        if (holds(label, version)) ours.set(label, version);
        else differences.set(`${label} ${version}`, `${how} ${label}`);
      }
    }
    for (const label of left) differences.set(label, `still has ${label}`);
    this.#ours = ours;
    return differences;
  }
}
