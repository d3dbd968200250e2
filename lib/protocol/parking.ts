/**
 * Tracks what one peer accepted and rejected for one type, and decides what to offer next.
 *
 * After a NACK, the resources that differ between the last accepted collection and the rejected one
 * are *parked*: they stay at their last accepted version while other resources keep updating. When
 * any parked resource changes or is deleted, the whole latest collection is retried. Rejected
 * content is never offered twice.
 *
 * If a NACK names resources, only those are held back, and the rest is offered again immediately.
 *
 * @module
 */
import type { Resource } from "../model/resource.ts";
import type { Collection, Diff } from "../snapshot/collection.ts";
import { hasUnknown, isUnknown, unknownResource } from "./held.ts";

/** Maximum number of rejected collection versions remembered. The oldest are evicted first. */
const REMEMBERED = 256;

/** Maximum number of names remembered per NACK. For a larger NACK only the version is kept. */
const NAMES_REMEMBERED = 100;

/** Maximum number of individually rejected resources remembered. The oldest are evicted first. */
const BAD_REMEMBERED = 1000;

/**
 * Maximum number of consecutive NACKs whose resource names are used. Beyond that, the peer is
 * assumed to reject everything.
 */
const NAMED_IN_A_ROW = 10;

/** The content to offer to a peer. */
export interface Proposal {
  /** The desired state. */
  readonly target: Collection;
  /** The content to send: `target`, with any parked resources at their last accepted version. */
  readonly collection: Collection;
  /**
   * The previously parked changes, if this is a full retry. The peer may have applied some of them.
   */
  readonly retried?: Diff;
}

/** The accepted, parked and rejected content of one subscription. */
export class Parking {
  #accepted: Collection | undefined;
  /**
   * The target at the time of parking. Its differences from `#accepted` are the parked resources.
   */
  #parked: Collection | undefined;
  /**
   * Rejected collection versions, oldest first, each with its changed names unless there were too
   * many.
   */
  readonly #refused = new Map<string, readonly string[] | undefined>();
  /** The last rejected version of each resource that a NACK named, oldest first. */
  readonly #bad = new Map<string, string>();
  #named = 0;
  #lastRefused: string | undefined;
  /** Whether `#accepted` was inferred by {@link assumePartialAccept}. */
  #believes = false;
  /** The last rejected diff. The peer may have applied the resources that its NACK did not name. */
  #doubtful: Diff | undefined;

  /** The last collection that the peer accepted, or undefined if its state is unknown. */
  get accepted(): Collection | undefined {
    return this.#accepted;
  }

  /** Whether the peer confirmed {@link accepted}, as opposed to it being inferred. */
  get isKnown(): boolean {
    return this.#accepted !== undefined && !this.#believes;
  }

  /** The number of parked resources. */
  get size(): number {
    if (this.#parked === undefined) return 0;
    if (this.#accepted === undefined) return this.#parked.size;
    const { changed, removed } = this.#parked.diff(this.#accepted);
    return changed.length + removed.length;
  }

  /** Records the collection that the peer reports having. */
  told(held: Collection): void {
    this.#accepted = held;
  }

  /**
   * Returns the offer closest to `target`, or undefined if every candidate was already rejected.
   * Set `whole` if the offer will be sent in full, in which case it must contain no placeholders.
   */
  propose(target: Collection, whole: boolean): Proposal | undefined {
    const neverRefused = this.#lastRefused === undefined && this.#parked === undefined;
    if (neverRefused) return { target, collection: target };
    const proposal = this.#withoutBad(this.#nearest(target, whole), whole);
    if (!this.#refused.has(proposal.collection.version)) return proposal;
    this.#parked = target;
    const accepted = this.#accepted;
    if (accepted === undefined) return undefined;
    // This content was rejected before. Revert the names that changed then, or else everything.
    const names = this.#refused.get(proposal.collection.version);
    const nearer = names === undefined ? accepted : proposal.collection.revert(names, accepted);
    const collection = [nearer, accepted].find((candidate) =>
      !this.#refused.has(candidate.version) && !(whole && hasUnknown(candidate))
    );
    if (collection !== undefined) return { ...proposal, collection };
    // With an inferred state there is no known version to revert to. The peer applies the valid
    // resources of every push, so send the proposal unless it was just rejected.
    const isAgain = proposal.collection.version === this.#lastRefused;
    return this.#believes && !isAgain ? proposal : undefined;
  }

  /** Records an ACK. */
  accept({ target, collection }: Proposal): void {
    this.#accepted = collection;
    this.#parked = collection === target ? undefined : target;
    this.#doubtful = undefined;
    this.#named = 0;
    this.#believes = false;
  }

  /**
   * Records a NACK. `sent` is the diff as it was sent, including names that the peer has since
   * unsubscribed from. `named` lists the changed resources that the NACK mentions.
   */
  refuse({ target }: Proposal, sent: Diff, named: readonly Resource[] = []): void {
    const { to: { version }, changed, removed } = sent;
    this.#lastRefused = version;
    const isNamed = this.isKnown && named.length > 0 && ++this.#named <= NAMED_IN_A_ROW;
    this.#parked = isNamed ? undefined : target;
    this.#doubtful = isNamed && changed.length + removed.length > named.length ? sent : undefined;
    if (isNamed) this.#note(named);
    const names = changed.length + removed.length <= NAMES_REMEMBERED
      ? [...changed.map((resource) => resource.name), ...removed]
      : undefined;
    this.#refused.set(version, names);
    for (const oldest of this.#refused.keys()) {
      if (this.#refused.size <= REMEMBERED) break;
      this.#refused.delete(oldest);
    }
  }

  /**
   * Assumes that a peer whose state was unknown applied all of `sent` except the rejected
   * resources. It may still have older versions of those.
   */
  believe(sent: Collection, refused: readonly Resource[]): void {
    this.#accepted = sent.patch(refused.map(({ name }) => unknownResource(name, "")), []);
    this.#believes = true;
  }

  /** Drops the resources that the peer has unsubscribed from. */
  restrict(restrict: (collection: Collection) => Collection): void {
    if (this.#accepted !== undefined) this.#accepted = restrict(this.#accepted);
    if (this.#parked !== undefined) this.#parked = restrict(this.#parked);
  }

  #note(bad: readonly Resource[]): void {
    for (const { name, version } of bad) {
      this.#bad.delete(name);
      this.#bad.set(name, version);
    }
    for (const oldest of this.#bad.keys()) {
      if (this.#bad.size <= BAD_REMEMBERED) break;
      this.#bad.delete(oldest);
    }
  }

  /**
   * Reverts individually rejected resources to their last accepted version, unless that would put a
   * placeholder into a full push.
   */
  #withoutBad(proposal: Proposal, whole: boolean): Proposal {
    const { collection } = proposal;
    const retried = proposal.retried ?? this.#doubtful;
    const doubtful = retried === undefined ? {} : { retried };
    const names = [...this.#bad].filter(([name, version]) =>
      collection.get(name)?.version === version && this.#accepted?.get(name)?.version !== version
    ).map(([name]) => name);
    if (names.length === 0) return { ...proposal, ...doubtful };
    const without = revertKnown(collection, names, this.#accepted, whole);
    return without === undefined ? proposal : { ...proposal, collection: without, ...doubtful };
  }

  #nearest(target: Collection, whole: boolean): Proposal {
    // With nothing accepted there is no version to revert to, so try the whole target.
    if (this.#parked === undefined || this.#accepted === undefined) {
      return { target, collection: target };
    }
    const retried = this.#parked.diff(this.#accepted);
    if (!touches(retried, target)) {
      const collection = holdBack(retried, target, this.#accepted, whole);
      if (collection !== undefined) return { target, collection };
    }
    this.#parked = undefined;
    return { target, collection: target, retried };
  }
}

/** Whether any parked resource has changed in `target` since it was rejected. */
function touches(parked: Diff, target: Collection): boolean {
  if (target === parked.to) return false;
  return parked.changed.some(({ name, version }) => target.get(name)?.version !== version) ||
    parked.removed.some((name) => target.get(name) !== undefined);
}

/**
 * Returns `target` with the parked resources at their last accepted version, or undefined if that
 * would put a placeholder into a full push.
 */
function holdBack(
  parked: Diff,
  target: Collection,
  accepted: Collection,
  whole: boolean,
): Collection | undefined {
  const names = [...parked.changed.map((resource) => resource.name), ...parked.removed];
  return revertKnown(target, names, accepted, whole);
}

/**
 * Like {@link Collection.revert}, but returns undefined if `whole` is set and one of the names
 * would revert to a placeholder.
 */
function revertKnown(
  collection: Collection,
  names: readonly string[],
  accepted: Collection | undefined,
  whole: boolean,
): Collection | undefined {
  const unknown = (name: string) => {
    const resource = accepted?.get(name);
    return resource !== undefined && isUnknown(resource);
  };
  return whole && names.some(unknown) ? undefined : collection.revert(names, accepted);
}
