/**
 * While an edit changes TLS, proxies may combine the entries of one version with the
 * DestinationRules of another. This file makes the rules of one version encrypt the calls of the
 * other too.
 */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { makesCallersEncrypt, type TlsRule } from "../../../base/model/rule_tls.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { decodeObject, NO_SPEC } from "../../snapshot/decode_object.ts";
import { callersOf, type Rule, ruleOf, RuleSet, type TlsCaller } from "../tls/rule_set.ts";
import { type LabelFilters, viewKeyOf } from "../tls/views.ts";
import { decodeEntries, entryHosts, type RuleSpec } from "./edit.ts";
import { encode } from "./encode.ts";
import { RULE, type StagedObject, temporaryName } from "./objects.ts";
import type { StageOptions } from "./running_stage.ts";
import { withTlsOfRule } from "./tls_policies.ts";

interface StagedRule extends Rule {
  readonly origin: RuleSpec;
}

type UnionOptions = Pick<StageOptions, "isFixedRule" | "filters">;

const readRule = cachedByIdentity((resource: Resource): readonly StagedRule[] => {
  const origin = { resource, ...decodeObject(RULE, resource) } as RuleSpec;
  if (origin.spec === NO_SPEC) return [];
  return [{ ...ruleOf(resource.name, origin.spec as TlsRule, origin.labels), origin }];
});

export function rulesIn(objects: readonly StagedObject[]): RuleSet<StagedRule> {
  return new RuleSet(
    objects.flatMap(({ kind, resource }) => kind === RULE ? readRule(resource) : []),
  );
}

export function isTlsRule({ kind, resource }: StagedObject): boolean {
  return kind === RULE && readRule(resource).some(({ hasTls }) => hasTls);
}

/**
 * Returns `objects` with rules that also encrypt every call that the rules among `others` do, or
 * `objects` itself if they do so already. No rule changes its `exportTo`, because Istio would then
 * stop merging it with the host's other rules, or its labels, which decide who has it. A fixed rule
 * stays as it is, and gets the encrypting rule beside it, as it has among `others`.
 */
export function withTlsOf(
  objects: readonly StagedObject[],
  others: readonly StagedObject[],
  options: UnionOptions,
): readonly StagedObject[] {
  const own = rulesIn(objects);
  const theirs = rulesIn(others);
  const before = new Set(own.all);
  const union = new Union(own, theirs, objects, options);
  const { filters = [] } = options;
  const inUse = declaredIn(others);
  const callers = [...new Set([...before, ...theirs.all].map(({ host }) => host))].flatMap(
    (host) => {
      const rules = [...own.covering(host), ...theirs.covering(host)];
      // A proxy may still have an entry that neither version has, in the namespace of any rule.
      return [...new Set(rules.map(({ namespace }) => namespace))]
        .flatMap((namespace) => callersOf(host, { namespace, exportTo: [] }, rules, filters));
    },
  );
  for (const caller of callers) {
    // A wildcard encrypts nothing for a host that has no entry beside it.
    const applied = theirs.appliedTo(caller)
      .filter(({ host }) => host === caller.host || inUse.has(caller.host));
    for (const rule of applied) if (rule.hasTls) union.include(rule, caller);
  }
  if (own.all.every((rule) => before.has(rule))) return objects;
  // A selective rule that has been added may hide one of this side's from other workloads.
  const original = new RuleSet(before);
  for (const caller of callers.filter((one) => own.appliedTo(one).length === 0)) {
    for (const rule of original.appliedTo(caller)) if (rule.hasTls) union.include(rule, caller);
  }
  const rules = own.all.map(({ origin: { resource } }) => ({ kind: RULE, resource }));
  return [...objects.filter(({ kind }) => kind !== RULE), ...rules];
}

/** Returns the hosts of the entries, and the wildcards that cover them. */
function declaredIn(objects: readonly StagedObject[]): Set<string> {
  const hosts = decodeEntries(objects).flatMap(entryHosts);
  return new Set(hosts.flatMap((host) => [...coveringHosts(host)]));
}

/**
 * Returns a copy of a rule for the workloads that a selective rule of their namespace hides it from.
 * With `exportTo: ["."]`, Istio could merge the copy into the selective rule.
 */
function besideSelective(
  { origin }: StagedRule,
  hiding: StagedRule,
  { host }: TlsCaller,
): StagedRule {
  const spec = { ...origin.spec, host, exportTo: [hiding.namespace] };
  const name = temporaryName(hiding.name, [host]);
  return readRule(encode(RULE, origin, spec, { name }).resource)[0]!;
}

class Union {
  readonly #own: RuleSet<StagedRule>;
  /** The versions of the other side's rules. */
  readonly #theirs: ReadonlySet<string>;
  readonly #names: Set<string>;
  readonly #declared: ReadonlySet<string>;
  readonly #isFixed: (name: string) => boolean;
  readonly #filters: LabelFilters;

  constructor(
    own: RuleSet<StagedRule>,
    theirs: RuleSet<StagedRule>,
    objects: readonly StagedObject[],
    { isFixedRule = () => false, filters = [] }: UnionOptions,
  ) {
    this.#isFixed = isFixedRule;
    this.#filters = filters;
    this.#own = own;
    this.#theirs = new Set(theirs.all.map(({ origin }) => origin.resource.version));
    this.#names = new Set(own.all.map(({ origin }) => origin.resource.name));
    this.#declared = declaredIn(objects);
  }

  /** Gives a caller the TLS that it gets from the other side's `rule`. */
  include(rule: StagedRule, caller: TlsCaller): void {
    const applied = this.#own.appliedTo(caller);
    if (applied.length > 0 && this.#lacking(rule, applied).length === 0) return;
    const [hiding] = applied.length === 0 ? this.#own.chosenFor(caller) : [];
    if (hiding && !rule.isSelective) return this.#add(besideSelective(rule, hiding, caller), []);
    const hasScope = (one: StagedRule): boolean =>
      one.namespace === rule.namespace && one.host === rule.host &&
      one.selector === rule.selector && isVisibleTo(one, caller.caller) &&
      caller.view(one.origin.labels);
    const isFree = ({ origin }: StagedRule): boolean => !this.#isFixed(origin.resource.name);
    const peers = this.#own.covering(rule.host).filter(hasScope);
    if (isFree(rule) ? !peers.some(isFree) : peers.length === 0) this.#add(rule, applied);
    for (const { origin } of this.#lacking(rule, this.#own.appliedTo(caller).filter(isFree))) {
      this.#put(encode(RULE, origin, withTlsOfRule(origin.spec, rule.origin.spec)));
    }
  }

  /**
   * Istio keeps only one policy of the rules that it merges, so each policy needs the TLS, and a rule
   * without one must not get one. A rule that both sides have beside an encrypting one is meant so.
   */
  #lacking(rule: StagedRule, applied: readonly StagedRule[]): StagedRule[] {
    const lacks = ({ origin: { spec } }: StagedRule) =>
      withTlsOfRule(spec, rule.origin.spec) !== spec;
    const withPolicy = applied.filter(({ trafficPolicy, hasTls }) => trafficPolicy || hasTls);
    const lacking = (withPolicy.length > 0 ? withPolicy : applied.slice(0, 1)).filter(lacks);
    if (applied.every(lacks)) return lacking;
    return lacking.filter(({ origin }) => !this.#theirs.has(origin.resource.version));
  }

  #add({ origin, host, exportTo }: StagedRule, hidden: readonly StagedRule[]): void {
    const { name: own } = origin.resource;
    const views = viewKeyOf(origin.labels, this.#filters);
    const scope = [host, ...exportTo, ...views === "" ? [] : [views]];
    let name = this.#names.has(own) ? temporaryName(own, scope) : own;
    while (this.#isFixed(name)) name = temporaryName(own, [name]);
    this.#names.add(name);
    const spec = this.#declared.has(host) ? this.#besideEntry(origin.spec, hidden) : origin.spec;
    this.#put(encode(RULE, origin, spec, { name }));
  }

  #put({ resource }: StagedObject): void {
    this.#own.put(readRule(resource)[0]!);
  }

  /** A rule for a host in use brings only its TLS. Its callers keep their subsets and settings. */
  #besideEntry(added: RuleSpec["spec"], hidden: readonly StagedRule[]): RuleSpec["spec"] {
    const { trafficPolicy: _, ...scope } = added;
    const host = added.host.toLowerCase();
    const peers = this.#own.covering(host).filter((one) => one.host === host && !one.isSelective);
    const present = [...hidden, ...peers].map(({ origin }) => origin.spec);
    const trafficPolicy = present.find((one) => one.trafficPolicy)?.trafficPolicy;
    const all = [
      ...added.subsets.filter((subset) => makesCallersEncrypt(subset as TlsRule)),
      ...present.flatMap(({ subsets }) => subsets),
    ];
    const subsets = [...new Map(all.map((one) => [one.name, one])).values()];
    return withTlsOfRule({ ...scope, ...(trafficPolicy && { trafficPolicy }), subsets }, added);
  }
}
