/**
 * Keeps the services that claim the same TCP connections in their order of arrival, for one kind of
 * client.
 *
 * Only a changed service gets another place: istiod ignores a new creation time unless the rest of
 * the entry changes too.
 */
import type { Collection } from "../../snapshot/collection.ts";
import { DEFAULT_PLACE, placeOf, placeRecord } from "../../snapshot/port_order.ts";
import type { PortClaimant } from "./claimants.ts";

/** An added, edited, renamed or removed service. */
export interface ClaimChange {
  /** Its name before the change. Undefined for a new service. */
  readonly from: string | undefined;
  /** Undefined if it no longer has a TCP port. */
  readonly to: PortClaimant | undefined;
}

interface Member {
  readonly claimant: PortClaimant;
  place: number;
}

/** The distance from a newcomer to the last service, which leaves places between them. */
const GAP = 1000;

export class PortQueues {
  readonly #members = new Map<string, Member>();
  /** The members that have each claim, in the order in which the client ranks them. */
  readonly #queues = new Map<string, Member[]>();
  #places: Collection;

  constructor(claimants: Iterable<PortClaimant>, places: Collection) {
    this.#places = places;
    for (const claimant of claimants) {
      const member = this.#memberOf(claimant, claimant.name);
      this.#members.set(claimant.name, member);
      for (const claim of claimant.claims) this.#append(claim, member);
    }
    for (const queue of this.#queues.values()) queue.sort(compare);
  }

  /** Applies changes that are published together, and returns the places to store. */
  apply(changes: readonly ClaimChange[]): Collection {
    const steps = changes.map(({ from, to }) => ({
      before: from === undefined ? undefined : this.#members.get(from),
      after: to && this.#memberOf(to, from),
    }));
    const leaving = steps.flatMap(({ before }) => before ?? []);
    const entering = steps.flatMap(({ after }) => after ?? []);

    // 1. An edited or renamed service keeps its rank for the claims that it had.
    const successors = new Map(steps.map(({ before, after }) => [before, after]));
    for (const claim of claimsOf(leaving)) this.#replace(claim, successors);

    // 2. For a new claim, it follows those that have it. Services that arrive together are equal.
    const arrivals = steps.flatMap(({ before, after }) => {
      const had = new Set(before?.claimant.claims);
      const gained = after?.claimant.claims.filter((claim) => !had.has(claim)) ?? [];
      return gained.map((claim) => ({ claim, member: after!, isNew: before === undefined }));
    });
    for (const { claim, member, isNew } of arrivals) {
      const last = this.#queues.get(claim)?.at(-1);
      if (last === undefined) continue;
      if (isNew) move(member, Math.max(member.place, last.place + GAP));
      else keepBehind(member, last);
    }
    for (const { claim, member } of arrivals) this.#append(claim, member);
    for (const claim of claimsOf(entering)) this.#queues.get(claim)!.sort(compare);

    return this.#record(leaving, entering);
  }

  #memberOf(claimant: PortClaimant, formerName: string | undefined): Member {
    const stored = formerName === undefined ? undefined : placeOf(this.#places, formerName);
    const { ownPlace = DEFAULT_PLACE, isFixed } = claimant;
    return { claimant, place: isFixed ? ownPlace : stored ?? ownPlace };
  }

  #append(claim: string, member: Member): void {
    const queue = this.#queues.get(claim);
    if (queue === undefined) this.#queues.set(claim, [member]);
    else queue.push(member);
  }

  /** Replaces the changed members of a queue, and moves their successors to keep its order. */
  #replace(claim: string, successors: ReadonlyMap<Member | undefined, Member | undefined>): void {
    const staying = this.#queues.get(claim)!.filter((member) =>
      !successors.has(member) || successors.get(member)?.claimant.claims.includes(claim)
    );
    const queue = staying.map((member) => successors.get(member) ?? member);
    const unchanged = staying.filter((member) => !successors.has(member));
    let passed = 0;
    queue.forEach((member, at) => {
      const next = unchanged[passed];
      if (member === next) {
        passed++;
        return;
      }
      const previous = queue[at - 1];
      if (next !== undefined && compare(member, next) > 0) move(member, next.place - GAP);
      // If no place is free between the two, the member must not overtake the previous one.
      if (previous !== undefined) keepBehind(member, previous);
    });
    if (queue.length === 0) this.#queues.delete(claim);
    else this.#queues.set(claim, queue);
  }

  #record(leaving: readonly Member[], entering: readonly Member[]): Collection {
    const removed = leaving.map(({ claimant }) => claimant.name);
    for (const name of removed) this.#members.delete(name);
    for (const member of entering) this.#members.set(member.claimant.name, member);
    const records = entering
      .filter(({ claimant, place }) => place !== (claimant.ownPlace ?? DEFAULT_PLACE))
      .map(({ claimant, place }) => placeRecord(claimant.name, place));
    return this.#places = this.#places.patch(records, removed);
  }
}

function claimsOf(members: readonly Member[]): Set<string> {
  return new Set(members.flatMap(({ claimant }) => claimant.claims));
}

function keepBehind(member: Member, other: Member): void {
  if (compare(member, other) < 0) move(member, other.place + 1);
}

function move(member: Member, place: number): void {
  if (!member.claimant.isFixed) member.place = place;
}

function compare(a: Member, b: Member): number {
  if (a.place !== b.place) return a.place - b.place;
  const one = a.claimant.tieBreak;
  const other = b.claimant.tieBreak;
  return one < other ? -1 : one > other ? 1 : 0;
}
