/**
 * Read-back verification for peers that never NACK. Compares the objects that a peer has with those
 * it was sent, and treats a persistent difference as a NACK. Does no I/O; callers supply the
 * objects and the time.
 */
import type { Collection } from "../snapshot/collection.ts";
import type { Member, Nack } from "./member.ts";
import { summarizeNames } from "./rollout_status.ts";

/** An object read back from the peer. */
export interface PeerObject {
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
  readonly #gracePeriod: number;
  /** Pinnace's versions seen on the peer, by label. Its other objects come from other sources. */
  #confirmedVersions = new Map<string, string>();
  /** When each difference was first seen. */
  #firstSeenAt = new Map<string, number>();
  /** The differences in the last conclusive result. */
  #reported = new Set<string>();
  #count = 0;
  #answered = 0;
  #nack: Nack | undefined;
  #isPending = true;

  /** `within` is the grace period, in milliseconds, before a difference counts as a NACK. */
  constructor(within: number) {
    this.#gracePeriod = within;
  }

  /** Returns whether verification of `step` is still pending. */
  isPending(step: number): boolean {
    return this.#isPending || this.#answered !== step;
  }

  /** Returns `member` as the rollout sees it, with only verified steps counted as answered. */
  of(member: Member): Member {
    const answered = Math.min(member.answered, this.#answered);
    return { ...member, answered, refusal: member.refusal ?? this.#nack };
  }

  /**
   * Processes one read and returns a NACK if it confirms a new difference. `now` is in milliseconds
   * on a monotonic clock.
   */
  record(
    { step, collections }: Acked,
    objects: readonly PeerObject[],
    now: number,
  ): Nack | undefined {
    const differences = this.#compare(collections, objects);
    this.#firstSeenAt = new Map(
      differences.keys().map((key) => [key, this.#firstSeenAt.get(key) ?? now]),
    );
    this.#isPending = this.#firstSeenAt.values().some((since) => now - since < this.#gracePeriod);
    if (this.#isPending) return undefined;
    const keys = new Set(differences.keys());
    const isNew = !keys.isSubsetOf(this.#reported);
    if (this.#answered > 0 && isNew) this.#count++;
    this.#reported = keys;
    this.#answered = step;
    const message = `it ACKed, but ${summarizeNames([...differences.values()])}`;
    this.#nack = keys.size === 0 ? undefined : { step, count: this.#count, total: false, message };
    return isNew ? this.#nack : undefined;
  }

  /** Returns a description of each difference, keyed by the label and version that were sent. */
  #compare(collections: Acked["collections"], objects: readonly PeerObject[]): Map<string, string> {
    // The peer can have the same name from several sources.
    const byLabel = Map.groupBy(objects, ({ kind, name }) => `${kind} ${name}`);
    const hasVersion = (label: string, version: string) =>
      byLabel.get(label)?.some((one) => one.version === version) ?? false;
    const confirmed = new Map(
      this.#confirmedVersions.entries().filter(([label, version]) => hasVersion(label, version)),
    );
    const leftover = new Set(confirmed.keys());
    const differences = new Map<string, string>();
    for (const [kind, collection] of collections) {
      for (const { name, version } of collection) {
        const label = `${kind} ${name}`;
        leftover.delete(label);
        const problem = byLabel.has(label) ? "has a different version of" : "lacks";
        if (hasVersion(label, version)) confirmed.set(label, version);
        else differences.set(`${label} ${version}`, `${problem} ${label}`);
      }
    }
    for (const label of leftover) differences.set(label, `still has ${label}`);
    this.#confirmedVersions = confirmed;
    return differences;
  }
}
