/**
 * Tracks what one peer accepted and rejected for one type, and decides what to offer next.
 *
 * After a NACK, the resources that differ between the last accepted collection and the rejected one
 * are *parked*: they stay at their last accepted version while other resources keep updating. When
 * any parked resource changes or is deleted, the whole latest collection is retried. Rejected
 * content is never offered twice.
 *
 * If a NACK names resources, only those are held back, and the rest is offered again immediately.
 * Later changes to the endpoints of a parked service are offered in a push of their own.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Collection, Diff } from "../snapshot/collection.ts";
import { hasPlaceholder, isPlaceholder, placeholderResource } from "./initial_versions.ts";
import { outlineOf, SERVICE_ENTRY } from "../snapshot/instances.ts";
import { keyOf } from "../../base/model/blocks.ts";
import { resolveSet } from "../safety/resolve/resolve_set.ts";

/** Maximum number of rejected collection versions remembered. The oldest are evicted first. */
const MAX_REJECTED_VERSIONS = 256;

/** Maximum number of names remembered per NACK. For a larger NACK only the version is kept. */
const MAX_NAMES_PER_NACK = 100;

/** Maximum number of individually rejected resources remembered. The oldest are evicted first. */
const MAX_REJECTED_RESOURCES = 1000;

/**
 * Maximum number of consecutive NACKs whose resource names are used. Beyond that, the peer is
 * assumed to reject everything.
 */
const MAX_NAMED_NACKS = 10;

/** The content to offer to a peer. */
export interface Proposal {
  /** The desired state. */
  readonly target: Collection;
  /** The content to send: `target`, with any parked resources at their last accepted version. */
  readonly collection: Collection;
  /** The previously parked changes, if this is a full retry. The peer may have applied some. */
  readonly retried?: Diff;
  /** Set if only the endpoints of parked services are offered. */
  readonly isEndpointsOnly?: true;
}

/** The accepted, parked and rejected content of one subscription. */
export class Parking {
  #accepted: Collection | undefined;
  /** The target when parked. Its differences from `#accepted` are the parked resources. */
  #parked: Collection | undefined;
  /** Rejected collection versions, oldest first, each with its changed names unless too many. */
  readonly #rejectedVersions = new Map<string, readonly string[] | undefined>();
  /** The last rejected version of each resource that a NACK named, oldest first. */
  readonly #rejectedResources = new Map<string, string>();
  #namedNacks = 0;
  #lastRejected: string | undefined;
  /** Whether `#accepted` was inferred by {@link assumePartialAccept}. */
  #inferred = false;
  /** The last rejected diff. The peer may have applied the resources that its NACK did not name. */
  #partlyApplied: Diff | undefined;
  /** The target of the last answered push, while the peer lacks a part of it. */
  #offered: Collection | undefined;
  /** The last target since a NACK that was offered as far as possible. */
  #considered: Collection | undefined;

  /** `hasEndpoints` is set for ServiceEntries. */
  constructor(readonly hasEndpoints = false) {}

  /** The last collection that the peer accepted, or undefined if its state is unknown. */
  get accepted(): Collection | undefined {
    return this.#accepted;
  }

  /** Whether the peer confirmed {@link accepted}, as opposed to it being inferred. */
  get isKnown(): boolean {
    return this.#accepted !== undefined && !this.#inferred;
  }

  /** The number of parked resources. */
  get size(): number {
    if (this.#parked === undefined) return 0;
    if (this.#accepted === undefined) return this.#parked.size;
    const { changed, removed } = this.#parked.diff(this.#accepted);
    return changed.length + removed.length;
  }

  /** Records the collection that the peer reports having. */
  setAccepted(held: Collection): void {
    this.#accepted = held;
  }

  /**
   * Returns the offer closest to `target`, or undefined if every candidate was already rejected.
   * Set `whole` if the offer will be sent in full, in which case it must contain no placeholders.
   */
  propose(target: Collection, whole: boolean): Proposal | undefined {
    const neverRejected = this.#lastRejected === undefined && this.#parked === undefined;
    if (neverRejected) return { target, collection: target };
    const endpoints = this.#proposeEndpoints(target, whole);
    if (endpoints !== undefined) return endpoints;
    const proposal = this.#withoutRejected(this.#closestProposal(target, whole), whole);
    if (!this.#rejectedVersions.has(proposal.collection.version)) return proposal;
    this.#parked = target;
    const accepted = this.#accepted;
    if (accepted === undefined) return undefined;
    // This content was rejected before. Revert the names that changed then, or else everything.
    const names = this.#rejectedVersions.get(proposal.collection.version);
    const reverted = names === undefined ? accepted : proposal.collection.revert(names, accepted);
    const collection = [reverted, accepted].find((candidate) =>
      !this.#rejectedVersions.has(candidate.version) && !(whole && hasPlaceholder(candidate))
    );
    if (collection !== undefined) return { ...proposal, collection };
    // With an inferred state there is no known version to revert to. The peer applies the valid
    // resources of every push, so send the proposal unless it was just rejected.
    const isRepeat = proposal.collection.version === this.#lastRejected;
    return this.#inferred && !isRepeat ? proposal : undefined;
  }

  /**
   * Records what {@link propose} returned for `target`. Returns true if that leaves out a change
   * since the previous target, which it does only if the peer has rejected the same before.
   */
  recordProposal(target: Collection, proposal: Proposal | undefined): boolean {
    const before = this.#considered;
    if (before === undefined || proposal?.isEndpointsOnly) return false;
    this.#considered = target;
    const offered = proposal?.collection ?? this.#accepted;
    if (offered === undefined || offered === target) return false;
    return isChangedIn(target.diff(before), offered);
  }

  /** Records an ACK. */
  accept({ target, collection, isEndpointsOnly }: Proposal): void {
    if (isEndpointsOnly) {
      // A service that is now up to date must not count as a parked change.
      const current = collection.diff(this.#accepted!).changed
        .filter(({ name, version }) => target.get(name)?.version === version);
      this.#parked = this.#parked?.patch(current, []);
    }
    this.#accepted = collection;
    this.#offered = collection === target ? undefined : target;
    if (isEndpointsOnly) return;
    this.#parked = collection === target ? undefined : target;
    this.#partlyApplied = undefined;
    this.#namedNacks = 0;
    this.#inferred = false;
  }

  /**
   * Records a NACK. `sent` is the diff as it was sent, including names that the peer has since
   * unsubscribed from. `named` lists the changed resources that the NACK mentions.
   */
  reject({ target, isEndpointsOnly }: Proposal, sent: Diff, named: readonly Resource[] = []): void {
    this.#offered = target;
    this.#considered ??= target;
    if (isEndpointsOnly) return this.#recordRejected(named.length > 0 ? named : sent.changed);
    const { to: { version }, changed, removed } = sent;
    this.#lastRejected = version;
    const isNamed = this.isKnown && named.length > 0 && ++this.#namedNacks <= MAX_NAMED_NACKS;
    this.#parked = isNamed ? undefined : target;
    this.#partlyApplied = isNamed && changed.length + removed.length > named.length
      ? sent
      : undefined;
    if (isNamed) this.#recordRejected(named);
    const names = changed.length + removed.length <= MAX_NAMES_PER_NACK
      ? [...changed.map((resource) => resource.name), ...removed]
      : undefined;
    this.#rejectedVersions.set(version, names);
    for (const oldest of this.#rejectedVersions.keys()) {
      if (this.#rejectedVersions.size <= MAX_REJECTED_VERSIONS) break;
      this.#rejectedVersions.delete(oldest);
    }
  }

  /**
   * Assumes that a peer whose state was unknown applied all of `sent` except the rejected
   * resources. It may still have older versions of those.
   */
  assumePartialAccept(sent: Collection, rejected: readonly Resource[]): void {
    this.#accepted = sent.patch(rejected.map(({ name }) => placeholderResource(name, "")), []);
    this.#inferred = true;
  }

  /** Drops the resources that the peer has unsubscribed from. */
  restrict(restrict: (collection: Collection) => Collection): void {
    if (this.#accepted !== undefined) this.#accepted = restrict(this.#accepted);
    if (this.#parked !== undefined) this.#parked = restrict(this.#parked);
    if (this.#considered !== undefined) this.#considered = restrict(this.#considered);
  }

  /**
   * Returns the accepted services with the endpoints that have changed since the last push, if the
   * next push would retry rejected configuration. They would be rejected along with it.
   */
  #proposeEndpoints(target: Collection, whole: boolean): Proposal | undefined {
    const accepted = this.#accepted;
    const offered = this.#offered;
    if (!this.hasEndpoints || accepted === undefined || offered === undefined) return undefined;
    const updated = newEndpointsOf(accepted, offered, target)
      .filter(({ name, version }) => this.#rejectedResources.get(name) !== version);
    const collection = accepted.patch(updated, []);
    const isNew = collection !== accepted && collection.version !== target.version &&
      !this.#rejectedVersions.has(collection.version);
    if (!isNew || (whole && hasPlaceholder(collection))) return undefined;
    return { target, collection, isEndpointsOnly: true };
  }

  #recordRejected(rejected: readonly Resource[]): void {
    for (const { name, version } of rejected) {
      this.#rejectedResources.delete(name);
      this.#rejectedResources.set(name, version);
    }
    for (const oldest of this.#rejectedResources.keys()) {
      if (this.#rejectedResources.size <= MAX_REJECTED_RESOURCES) break;
      this.#rejectedResources.delete(oldest);
    }
  }

  /**
   * Reverts individually rejected resources to their last accepted version, unless that would put a
   * placeholder into a full push.
   */
  #withoutRejected(proposal: Proposal, whole: boolean): Proposal {
    const { collection } = proposal;
    const retried = proposal.retried ?? this.#partlyApplied;
    const retry = retried === undefined ? {} : { retried };
    const names = [...this.#rejectedResources].filter(([name, version]) =>
      collection.get(name)?.version === version && this.#accepted?.get(name)?.version !== version
    ).map(([name]) => name);
    if (names.length === 0) return { ...proposal, ...retry };
    const without = revertKnown(collection, names, this.#accepted, whole);
    return without === undefined ? proposal : { ...proposal, collection: without, ...retry };
  }

  #closestProposal(target: Collection, whole: boolean): Proposal {
    // With nothing accepted there is no version to revert to, so try the whole target.
    if (this.#parked === undefined || this.#accepted === undefined) {
      return { target, collection: target };
    }
    const retried = this.#parked.diff(this.#accepted);
    if (!isChangedIn(retried, target)) {
      const collection = holdBack(retried, target, this.#accepted, whole);
      if (collection !== undefined) return { target, collection };
    }
    this.#parked = undefined;
    return { target, collection: target, retried };
  }
}

/** Returns no entries unless the endpoints of a parked one differ between `offered` and `target`. */
function newEndpointsOf(accepted: Collection, offered: Collection, target: Collection): Resource[] {
  const changed = target.diff(offered).changed.filter((entry) => {
    const before = offered.get(entry.name);
    return before !== undefined && outlineOf(before) === outlineOf(entry);
  });
  const parked = changed.filter(({ name }) =>
    accepted.get(name)?.version !== offered.get(name)!.version
  );
  if (parked.length === 0) return [];
  const { removed } = target.diff(accepted);
  const blocked = [...parked.map(({ name }) => name), ...removed];
  const entries = (collection: Collection) => new Map([[SERVICE_ENTRY, collection]]);
  const { served } = resolveSet(
    entries(accepted),
    entries(accepted.patch(changed, removed)),
    new Set(blocked.map((name) => keyOf({ kind: SERVICE_ENTRY, name }))),
    { code: "rejected", reason: "", remedy: "" },
  );
  return [...served.get(SERVICE_ENTRY)!.diff(accepted).changed];
}

/** Whether `other` differs from the result of `diff` in a resource that it changes or removes. */
function isChangedIn(diff: Diff, other: Collection): boolean {
  if (other === diff.to) return false;
  return diff.changed.some(({ name, version }) => other.get(name)?.version !== version) ||
    diff.removed.some((name) => other.get(name) !== undefined);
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
    return resource !== undefined && isPlaceholder(resource);
  };
  return whole && names.some(unknown) ? undefined : collection.revert(names, accepted);
}
