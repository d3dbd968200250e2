/**
 * Only the owner of a host decides its DestinationRules and VirtualServices. This file removes the
 * other sources' rules for that host before the merge, and records a removed rule as blocked if the
 * owner has no equal rule. It also sets aside a route to a subset that no longer exists, because
 * the source's DestinationRule has lost its name to another source's.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { judgeRule, type RuleVerdict } from "../hosts/rules.ts";
import { hostsOfRuleSpec } from "../../base/model/full_host.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { routingWithoutSwitches } from "../../core/convert/switch_route.ts";
import { ROUTE } from "../../core/safety/stages/objects.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { withEitherExport } from "../../core/snapshot/default_export.ts";
import { findByHost } from "../../core/safety/resolve/host_index.ts";
import {
  routedSubsets,
  type SubsetName,
  type TrafficSpec,
} from "../../core/safety/resolve/needs.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { isCopy, type MergeClaim, type MergeSource } from "./claim.ts";
import type { LostClaims } from "./lost_claims.ts";
import type { RuleOwners } from "./rule_owners.ts";

/** A member's rule that the owner of its host lacks, or a route to a subset that its source has lost. */
export interface BlockedRule extends MergeClaim {
  readonly kind: string;
  readonly host: string;
  readonly owner: MergeSource;
  /** Set if the DestinationRule of `owner` has won its name from the source, and lacks this subset. */
  readonly subset?: string;
}

interface Summary {
  readonly routed: readonly SubsetName[];
  readonly defined: readonly SubsetName[];
  readonly hosts: readonly string[];
  readonly specHash: string;
}

export interface LostSubset extends SubsetName {
  /** The source of the DestinationRule that lacks it. */
  readonly owner: MergeSource;
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** The rules of one kind. Only those of the owners and members of contested hosts are decoded. */
export class MemberRules {
  readonly kind: string;
  readonly #owners: RuleOwners;
  readonly #lost: LostClaims;
  readonly #sent = new Map<MergeSource, Collection>();
  /** Has only the sources with such rules. */
  readonly #blocked = new Map<MergeSource, readonly BlockedRule[]>();

  /** `lost` has the rules of this kind that have lost their name. */
  constructor(kind: string, owners: RuleOwners, lost: LostClaims) {
    this.kind = kind;
    this.#owners = owners;
    this.#lost = lost;
  }

  /** Records the rules of a source. Returns the sources that then need an {@link update}. */
  set(source: MergeSource, sent: Collection): MergeSource[] {
    const before = this.sentBy(source);
    if (sent.size === 0) this.#sent.delete(source);
    else this.#sent.set(source, sent);
    if (sent === before) return [];
    if (!this.#owners.hasMembers(source)) return [source];
    const edited = [...sent.diff(before).changed, ...before.diff(sent).changed];
    const hosts = new Set(edited.flatMap((rule) => this.#summarize(rule).hosts));
    return [source, ...hosts.values().flatMap((host) => this.#owners.membersOf(source, host))];
  }

  /** Judges the rules of a source again, and returns those that may be served. */
  update(source: MergeSource, lostSubsets: readonly LostSubset[]): Collection {
    const sent = this.sentBy(source);
    if (!this.#owners.isMember(source) && lostSubsets.length === 0) {
      this.#blocked.delete(source);
      return sent;
    }
    const aside: string[] = [];
    const blocked: BlockedRule[] = [];
    for (const resource of sent) {
      const verdict = this.judge({ source, resource });
      const lost = verdict.is === "own"
        ? lostSubsets.find((one) => this.#routesTo(resource, one))
        : undefined;
      const cause = verdict.is === "blocked" ? verdict : lost;
      if (verdict.is !== "own" || lost !== undefined) aside.push(resource.name);
      if (cause !== undefined) blocked.push({ ...cause, kind: this.kind, source, resource });
    }
    if (blocked.length === 0) this.#blocked.delete(source);
    else this.#blocked.set(source, blocked);
    return aside.length === 0 ? sent : sent.patch([], aside);
  }

  /** `winnerOf` gives the owners of further hosts that the source has lost. */
  judge(
    { source, resource }: MergeClaim,
    winnerOf?: (host: string) => MergeSource | undefined,
  ): RuleVerdict<MergeSource> {
    if (!this.#owners.isMember(source) && winnerOf === undefined) return { is: "own" };
    const { hosts } = this.#summarize(resource);
    return judgeRule(
      { kind: this.kind, resource, hosts },
      (host) => this.#owners.ownerFor(source, host) ?? winnerOf?.(host),
      (owner) =>
        withEitherExport(resource, (form) => this.#isServedFor(owner, { source, resource: form })),
    );
  }

  /** Returns the source's rule of that name, or else for that host, which only equals the owner's. */
  findEqual(source: MergeSource, name: string, host: string): Resource | undefined {
    const sent = this.sentBy(source);
    return [sent.get(name), ...findByHost(this.kind, sent, host)]
      .find((resource) => resource && this.judge({ source, resource }).is === "equal");
  }

  /** Returns the rules of other sources that are set aside because they equal an owner's. */
  equalsOf({ source: owner, resource }: MergeClaim): MergeClaim[] {
    const { hosts, specHash } = this.#summarize(resource);
    const isEqual = (rule: Resource): boolean =>
      withEitherExport(rule, (form) => this.#summarize(form).specHash === specHash);
    return hosts.flatMap((host) =>
      this.#owners.membersOf(owner, host).flatMap((source) =>
        this.sentFor(source, host).filter(isEqual).map((rule) => ({ source, resource: rule }))
      )
    );
  }

  sentBy(source: MergeSource): Collection {
    return this.#sent.get(source) ?? EMPTY;
  }

  /** Returns the source's rules for a host, whether or not they are served. */
  sentFor(source: MergeSource, host: string): Resource[] {
    return findByHost(this.kind, this.sentBy(source), host);
  }

  blockedOf(source: MergeSource): readonly BlockedRule[] {
    return this.#blocked.get(source) ?? [];
  }

  allBlocked(): IteratorObject<BlockedRule> {
    return this.#blocked.values().flatMap((rules) => rules);
  }

  /**
   * Returns the subsets of a source's lost DestinationRules that neither the winner of the name nor
   * another rule of the source defines. The winner may be for another host.
   */
  lostSubsetsOf(source: MergeSource): LostSubset[] {
    const differing = [...this.#lost.of(source.name)].filter((one) => !isCopy(one));
    if (differing.length === 0) return [];
    const lostNames = new Set(differing.map(({ claim }) => claim.resource.name));
    const others = [...this.#sent.get(source) ?? []].filter(({ name }) => !lostNames.has(name));
    const keysOf = (rule: Resource): string[] => this.#summarize(rule).defined.map(keyOfSubset);
    const defined = new Set(others.flatMap(keysOf));
    return differing.flatMap(({ claim, rival }) => {
      const ofWinner = keysOf(rival.resource);
      return this.#summarize(claim.resource).defined
        .filter((one) => !defined.has(keyOfSubset(one)) && !ofWinner.includes(keyOfSubset(one)))
        .map((one) => ({ ...one, owner: rival.source }));
    });
  }

  /**
   * Whether an owner has a rule that equals a member's, and has not given way to another source's.
   * A loss to the member's own previous version does not count, because that version gives up the
   * name with this change.
   */
  #isServedFor(owner: MergeSource, { source, resource: rule }: MergeClaim): boolean {
    const { specHash } = this.#summarize(rule);
    const equal = this.#bySpecHash(this.#sent.get(owner) ?? EMPTY).get(specHash);
    if (equal === undefined) return false;
    const lost = [...this.#lost.of(owner.name)].filter((one) => !isCopy(one));
    const unserved = [
      ...lost.map(({ claim, rival }) => ({ resource: claim.resource, owner: rival.source })),
      ...this.blockedOf(owner),
    ].filter((one) => one.owner !== source || one.resource.name !== rule.name);
    return equal.some(({ name }) => !unserved.some(({ resource }) => resource.name === name));
  }

  #routesTo(route: Resource, subset: SubsetName): boolean {
    return this.#summarize(route).routed.some((one) => keyOfSubset(one) === keyOfSubset(subset));
  }

  readonly #bySpecHash = cachedByIdentity((rules: Collection): ReadonlyMap<string, Resource[]> => {
    return Map.groupBy(rules, (rule) => this.#summarize(rule).specHash);
  });

  readonly #summarize = cachedByIdentity((resource: Resource): Summary => {
    const spec: TrafficSpec = decodeObject(this.kind, resource).spec;
    const hosts = hostsOfRuleSpec(spec);
    const defined = spec.subsets?.map(({ name = "" }) => ({ host: hosts[0]!, subset: name })) ?? [];
    const specHash = contentHash([
      this.kind === ROUTE ? routingWithoutSwitches(spec) : canonicalJson(spec),
    ]);
    return { hosts, routed: routedSubsets(spec), defined, specHash };
  });
}

function keyOfSubset({ host, subset }: SubsetName): string {
  return `${host} ${subset}`;
}
