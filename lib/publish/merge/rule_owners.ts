/** Tracks the hosts for which a source's traffic rules give way to those of the host's owner. */
import { Multimap } from "../../base/indexes/multimap.ts";
import type { MergeSource } from "./claim.ts";
import type { EntryClaim } from "./entry_claim.ts";

/** The rules of a source that give way to the owner's: all, or only its routes to subsets. */
type Scope = "rules" | "splits";

interface Link {
  readonly scope: Scope;
  readonly member: MergeSource;
  readonly owner: MergeSource;
  readonly hosts: readonly string[];
}

export class RuleOwners {
  readonly #byClaim = new Map<EntryClaim, Link>();
  readonly #byMember = new Multimap<Link>();
  readonly #byOwner = new Multimap<Link>();
  /** By {@link keyOf} the member, and of the owner. */
  readonly #byMemberHost = new Multimap<Link>();
  readonly #byOwnerHost = new Multimap<Link>();
  #changed = new Set<MergeSource>();

  /** Sets the entry of another source that a claim has joined, or would join. */
  set(claim: EntryClaim, owner: EntryClaim | undefined, scope: Scope): void {
    const before = this.#byClaim.get(claim);
    const hasSameOwner = before?.owner === owner?.source &&
      `${before?.hosts}` === `${owner?.hosts}`;
    if (hasSameOwner && (before?.scope ?? scope) === scope) return;
    this.#changed.add(claim.source);
    this.#byClaim.delete(claim);
    if (before !== undefined) this.#update(before, "delete");
    if (owner === undefined) return;
    const link = { scope, member: claim.source, owner: owner.source, hosts: owner.hosts };
    this.#byClaim.set(claim, link);
    this.#update(link, "add");
  }

  isMember({ name }: MergeSource): boolean {
    return this.#byMember.has(name);
  }

  hasMembers({ name }: MergeSource): boolean {
    return this.#byOwner.has(name);
  }

  ownerFor(member: MergeSource, host: string, isSplit: boolean): MergeSource | undefined {
    const links = this.#byMemberHost.get(keyOf(member, host));
    return links.values().find(({ scope }) => isSplit || scope === "rules")?.owner;
  }

  membersOf(owner: MergeSource, host: string): MergeSource[] {
    return Array.from(this.#byOwnerHost.get(keyOf(owner, host)), ({ member }) => member);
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
    for (const host of link.hosts) {
      this.#byMemberHost[verb](keyOf(link.member, host), link);
      this.#byOwnerHost[verb](keyOf(link.owner, host), link);
    }
  }
}

function keyOf({ order }: MergeSource, host: string): string {
  return `${order} ${host}`;
}
