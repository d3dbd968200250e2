/**
 * A source that has joined another source's host, or has lost the host, does not decide the host's
 * traffic rules. For each such source and host, this file records the owner that does. When the
 * owner's rules change, the index tells whose rules must be compared with them again.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { MergeSource } from "./claim.ts";
import type { EntryClaim } from "./entry_claim.ts";

/** A host of a claim, and the other source that decides its rules. */
export interface HostOwner {
  readonly host: string;
  readonly owner: MergeSource;
}

/** Here a member is a source that has joined the owner's entry, or has lost the host to it. */
interface Link extends HostOwner {
  readonly member: MergeSource;
}

export class RuleOwners {
  readonly #byClaim = new Map<EntryClaim, readonly Link[]>();
  readonly #byMember = new Multimap<Link>();
  readonly #byOwner = new Multimap<Link>();
  /** By {@link keyOf} the member, and of the owner. */
  readonly #byMemberHost = new Multimap<Link>();
  readonly #byOwnerHost = new Multimap<Link>();
  #changed = new Set<MergeSource>();

  /** Sets the hosts of a claim for which its source's rules give way. */
  set(claim: EntryClaim, owners: readonly HostOwner[]): void {
    const before = this.#byClaim.get(claim) ?? [];
    if (areEqual(before, owners)) return;
    this.#changed.add(claim.source);
    for (const link of before) this.#update(link, "delete");
    const links = owners.map((one) => ({ ...one, member: claim.source }));
    for (const link of links) this.#update(link, "add");
    if (links.length === 0) this.#byClaim.delete(claim);
    else this.#byClaim.set(claim, links);
  }

  isMember({ name }: MergeSource): boolean {
    return this.#byMember.has(name);
  }

  hasMembers({ name }: MergeSource): boolean {
    return this.#byOwner.has(name);
  }

  ownerFor(member: MergeSource, host: string): MergeSource | undefined {
    const [link] = this.#byMemberHost.get(keyOf(member, host));
    return link?.owner;
  }

  membersOf(owner: MergeSource, host: string): MergeSource[] {
    return Array.from(this.#byOwnerHost.get(keyOf(owner, host)), ({ member }) => member);
  }

  allMembersOf({ name }: MergeSource): MergeSource[] {
    return Array.from(this.#byOwner.get(name), ({ member }) => member);
  }

  /** Returns the sources that have joined or left a host, or have another owner, since the last call. */
  takeChanged(): ReadonlySet<MergeSource> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  #update(link: Link, verb: "add" | "delete"): void {
    this.#byMember[verb](link.member.name, link);
    this.#byOwner[verb](link.owner.name, link);
    this.#byMemberHost[verb](keyOf(link.member, link.host), link);
    this.#byOwnerHost[verb](keyOf(link.owner, link.host), link);
  }
}

function areEqual(a: readonly HostOwner[], b: readonly HostOwner[]): boolean {
  return a.length === b.length &&
    a.every(({ host, owner }, at) => host === b[at]!.host && owner === b[at]!.owner);
}

function keyOf({ order }: MergeSource, host: string): string {
  return `${order} ${host}`;
}
