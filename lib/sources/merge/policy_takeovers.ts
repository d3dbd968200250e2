/**
 * When a source removes an AuthorizationPolicy, another source's policy of that name takes over.
 * While a `DENY` policy of that source has lost its own name, this file merges the `ALLOW` policy
 * without its rules. That holds whether or not the source is connected. See
 * `core/safety/closed_policies.ts`.
 */
import type { BlockedObject, ObjectName } from "../../base/model/blocks.ts";
import { AUTHORIZATION_POLICY, MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import {
  closedCause,
  findDenials,
  type Policy,
  withoutRules,
} from "../../core/safety/closed_policies.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import { isCopy, type MergeSource } from "./claim.ts";
import type { KindUnion } from "./kind_union.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** By name, the policies that have taken over, each with the policy that keeps it closed, if any. */
type Takeovers = Map<string, ObjectName | undefined>;

export class PolicyTakeovers {
  readonly #kinds: ReadonlyMap<string, KindUnion>;
  readonly #union: KindUnion;
  readonly #onChange: (source: MergeSource) => void;
  /** The non-empty collections of AuthorizationPolicies. */
  readonly #sent = new Map<MergeSource, Collection>();
  /** A takeover ends once its policy is served with its rules. */
  readonly #unfinished = new Map<MergeSource, Takeovers>();
  /** The policies that were served before a restart, until every source has been restored. */
  #restored: Collection | undefined;

  /** `onChange` is called with each source whose {@link blocksOf} may have changed. */
  constructor(
    kinds: ReadonlyMap<string, KindUnion>,
    onChange: (source: MergeSource) => void,
    restored: Collection | undefined,
  ) {
    this.#kinds = kinds;
    this.#union = kinds.get(AUTHORIZATION_POLICY)!;
    this.#onChange = onChange;
    this.#restored = restored;
  }

  /** Like {@link KindUnion.set}. The source's other kinds of policy must have been set. */
  set(source: MergeSource, next: Collection, deciding: Collection | undefined): void {
    const { changed, removed } = next.diff(this.#sentBy(source));
    const freed = removed.filter((name) => this.#union.owner(name) === source);
    if (next.size === 0) this.#sent.delete(source);
    else this.#sent.set(source, next);
    this.#merge(source, deciding);
    for (const name of freed) this.#start(name);
    for (const { name, version } of changed) {
      // A policy that was served in another version before a restart may have been closed.
      const isResumed = (this.#restored?.get(name)?.version ?? version) !== version;
      if (isResumed && this.#union.owner(name) === source) this.#start(name);
    }
    this.#reviewAll();
  }

  /** Until every source is restored, a DENY policy may yet be added or lose its name. */
  finishRestore(): void {
    this.#restored = undefined;
    this.#reviewAll();
  }

  /** Returns the policy that keeps a source's policy closed, if it is. */
  denialOf(source: MergeSource, name: string): ObjectName | undefined {
    return this.#unfinished.get(source)?.get(name);
  }

  blocksOf(source: MergeSource): BlockedObject[] {
    return [...this.#unfinished.get(source) ?? []].flatMap(([name, denial]) =>
      denial ? [{ kind: AUTHORIZATION_POLICY, name, ...closedCause(denial) }] : []
    );
  }

  #start(name: string): void {
    const heir = this.#union.owner(name);
    if (heir === undefined) return;
    const takeovers: Takeovers = this.#unfinished.get(heir) ?? new Map();
    this.#unfinished.set(heir, takeovers.set(name, undefined));
  }

  #reviewAll(): void {
    for (const heir of [...this.#unfinished.keys()]) this.#review(heir);
  }

  #review(heir: MergeSource): void {
    const before = this.blocksOf(heir);
    const policies = [...this.#unfinished.get(heir)!.keys()]
      .filter((name) => this.#union.owner(name) === heir)
      .map((name) => ({
        kind: AUTHORIZATION_POLICY,
        name,
        resource: this.#sentBy(heir).get(name)!,
      }));
    const denials = findDenials(policies, this.#lostPoliciesOf(heir));
    const unfinished = policies.filter((one) => denials.has(one) || this.#restored !== undefined);
    if (unfinished.length === 0) this.#unfinished.delete(heir);
    else this.#unfinished.set(heir, new Map(unfinished.map((one) => [one.name, denials.get(one)])));
    if (JSON.stringify(before) === JSON.stringify(this.blocksOf(heir))) return;
    this.#merge(heir, undefined);
    this.#onChange(heir);
  }

  #merge(source: MergeSource, deciding: Collection | undefined): void {
    const sent = this.#sentBy(source);
    const closed = this.blocksOf(source).flatMap(({ name }) => sent.get(name) ?? []);
    const merged = closed.length === 0 ? sent : sent.patch(closed.map(withoutRules), []);
    this.#union.set(source, merged, deciding);
  }

  #sentBy(source: MergeSource): Collection {
    return this.#sent.get(source) ?? EMPTY;
  }

  #lostPoliciesOf({ name: source }: MergeSource): Policy[] {
    return [...this.#kinds].flatMap(([kind, { lost }]) =>
      (isPolicy({ kind }) ? [...lost.of(source)] : []).filter((one) => !isCopy(one))
        .map(({ claim: { resource } }) => ({ kind, name: resource.name, resource }))
    );
  }
}
