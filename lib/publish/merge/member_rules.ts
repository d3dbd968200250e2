/** Sets aside the traffic rules that sources have for the shared hosts of other owners. */
import { cachedByIdentity } from "../../base/cached_by_identity.ts";
import { canonicalJson } from "../../base/canonical_json.ts";
import { judgeRule, type RuleVerdict } from "../../hosts/rules.ts";
import { bareHost } from "../../model/full_host.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import type { Resource } from "../../model/resource.ts";
import { Collection } from "../../snapshot/collection.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { withEitherExport } from "../../snapshot/default_export.ts";
import {
  hostsOfSubsets,
  referencesOfResource,
  type ReferringSpec,
} from "../../snapshot/references.ts";
import { contentHash } from "../../wire/hash.ts";
import type { Claim, MergeSource } from "./claim.ts";
import type { RuleOwners } from "./rule_owners.ts";

/** A member's rule that the owner of its host lacks. */
export interface BlockedRule extends Claim {
  readonly kind: string;
  readonly host: string;
  readonly owner: MergeSource;
}

interface Summary {
  readonly hosts: readonly string[];
  readonly specHash: string;
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** The rules of one kind. Only those of the owners and members of shared hosts are decoded. */
export class MemberRules {
  readonly kind: string;
  readonly #owners: RuleOwners;
  readonly #sent = new Map<MergeSource, Collection>();
  /** Has only the sources with such rules. */
  readonly #blocked = new Map<MergeSource, readonly BlockedRule[]>();

  constructor(kind: string, owners: RuleOwners) {
    this.kind = kind;
    this.#owners = owners;
  }

  /** Records the rules of a source. Returns the sources that then need an {@link update}. */
  set(source: MergeSource, sent: Collection): MergeSource[] {
    const before = this.#sent.get(source) ?? EMPTY;
    if (sent.size === 0) this.#sent.delete(source);
    else this.#sent.set(source, sent);
    if (sent === before) return [];
    if (!this.#owners.hasMembers(source)) return [source];
    const edited = [...sent.diff(before).changed, ...before.diff(sent).changed];
    const hosts = new Set(edited.flatMap((rule) => this.#summarize(rule).hosts));
    return [source, ...hosts.values().flatMap((host) => this.#owners.membersOf(source, host))];
  }

  /** Judges the rules of a source again, and returns those that may be served. */
  update(source: MergeSource): Collection {
    const sent = this.#sent.get(source) ?? EMPTY;
    const aside: string[] = [];
    const blocked: BlockedRule[] = [];
    for (const resource of this.#owners.isMember(source) ? sent : []) {
      const splitHosts = hostsOfSubsets(referencesOfResource(this.kind, resource).needs);
      const verdict = this.judge({ source, resource }, splitHosts);
      if (verdict.is !== "own") aside.push(resource.name);
      if (verdict.is === "blocked") blocked.push({ ...verdict, kind: this.kind, source, resource });
    }
    if (blocked.length === 0) this.#blocked.delete(source);
    else this.#blocked.set(source, blocked);
    return aside.length === 0 ? sent : sent.patch([], aside);
  }

  /**
   * `splitHosts` are those whose subsets the rule uses. A prediction leaves them out, because a new
   * split must wait for its entry instead of entering the union with a conflict of its own.
   */
  judge({ source, resource }: Claim, splitHosts: readonly string[] = []): RuleVerdict<MergeSource> {
    if (!this.#owners.isMember(source)) return { is: "own" };
    const { hosts } = this.#summarize(resource);
    return judgeRule(
      hosts,
      (host) => this.#owners.ownerFor(source, host, splitHosts.includes(host)),
      (owner) => {
        const hashes = this.#specHashes(this.#sent.get(owner) ?? EMPTY);
        return withEitherExport(resource, (form) => hashes.has(this.#summarize(form).specHash));
      },
    );
  }

  blockedOf(source: MergeSource): readonly BlockedRule[] {
    return this.#blocked.get(source) ?? [];
  }

  allBlocked(): IteratorObject<BlockedRule> {
    return this.#blocked.values().flatMap((rules) => rules);
  }

  readonly #specHashes = cachedByIdentity((rules: Collection): ReadonlySet<string> => {
    return new Set(Array.from(rules, (rule) => this.#summarize(rule).specHash));
  });

  readonly #summarize = cachedByIdentity((resource: Resource): Summary => {
    const spec: ReferringSpec = decodeObject(this.kind, resource).spec;
    const hosts = (spec.hosts ?? [spec.host ?? ""]).map(bareHost);
    return { hosts, specHash: contentHash([canonicalJson(spec)]) };
  });
}
