/**
 * Finds the DestinationRules that a caller's proxy applies to a host. Istio searches the caller's
 * namespace, then the service's, then the root namespace. The first with a rule for the host or a
 * wildcard decides, and within it the most specific host. No I/O.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
 */
import {
  audienceOf,
  type Exported,
  isVisibleTo,
  ROOT_NAMESPACE,
} from "../../../base/model/audience.ts";
import { coveringHosts } from "./visibility_index.ts";

/** Stands for every namespace that no rule is in or is exported to by name. */
export const ANY_OTHER_NAMESPACE = "";

/** The fields of a DestinationRule that decide which callers can get it. */
export interface RuleScope extends Exported {
  /** Set if the rule has a `workloadSelector`. */
  readonly isSelective: boolean;
}

export interface ScopedRule extends RuleScope {
  /** In full, and perhaps a wildcard. */
  readonly host: string;
}

export interface Call {
  readonly host: string;
  /** The namespace of the host's ServiceEntry. */
  readonly service: string;
  /** The namespace of the proxy. */
  readonly caller: string;
}

export interface RuleLookup<Rule> {
  /** Returns the rules of a namespace that have exactly this host, which may be a wildcard. */
  readonly rulesIn: (namespace: string, host: string) => readonly Rule[];
  readonly scopeOf: (rule: Rule) => RuleScope;
}

/** Returns the namespaces that Istio searches, in its order. */
export function searchedNamespaces({ caller, service }: Omit<Call, "host">): string[] {
  return [caller, service, ROOT_NAMESPACE];
}

/**
 * Returns rules of one namespace and host. If there are several, Istio merges them or chooses by
 * their selectors and age.
 */
export function appliedRules<Rule>(call: Call, lookup: RuleLookup<Rule>): Rule[] {
  return chosenRules(call, lookup).applied;
}

/** The rules of the namespace and host that Istio chooses for a call. */
export interface ChosenRules<Rule> {
  readonly applied: Rule[];
  /** The rules that are exported only to other callers. Istio may merge an applied rule into one. */
  readonly forOthers: Rule[];
}

/**
 * In another namespace than the caller's, Istio chooses the host before it reads `exportTo`. So a
 * rule that is exported to some callers hides that namespace's wildcards from all others.
 */
export function chosenRules<Rule>(
  call: Call,
  { rulesIn, scopeOf }: RuleLookup<Rule>,
): ChosenRules<Rule> {
  const { host, caller } = call;
  // The public rules of the root namespace are defaults, also for its own callers.
  const isLocal = (rule: RuleScope): boolean =>
    isPrivate(rule) || (caller !== ROOT_NAMESPACE && isVisibleTo(rule, caller));
  for (const [index, namespace] of searchedNamespaces(call).entries()) {
    const isListed = (rule: RuleScope): boolean => index === 0 ? isLocal(rule) : !isPrivate(rule);
    const applies = (rule: Rule): boolean => index === 0 || isExportedTo(scopeOf(rule), caller);
    for (const pattern of coveringHosts(host)) {
      const rules = rulesIn(namespace, pattern).filter((rule) => isListed(scopeOf(rule)));
      if (rules.length === 0) continue;
      const applied = rules.filter(applies);
      if (applied.length === 0) break;
      return { applied, forOthers: rules.filter((rule) => !applies(rule)) };
    }
  }
  return { applied: [], forOthers: [] };
}

/** Istio does not expand `.` among exported rules, which matters to the root namespace's callers. */
function isExportedTo({ exportTo }: RuleScope, caller: string): boolean {
  return exportTo.length === 0 || exportTo.includes("*") || exportTo.includes(caller);
}

/** Like {@link appliedRules}, for a short list of rules. */
export function appliedAmong<Rule extends ScopedRule>(call: Call, rules: readonly Rule[]): Rule[] {
  return appliedRules(call, {
    rulesIn: (namespace, host) =>
      rules.filter((rule) => rule.namespace === namespace && rule.host === host),
    scopeOf: (rule) => rule,
  });
}

/** Returns a namespace for each group of a service's callers that these rules can tell apart. */
export function distinctCallers(service: Exported, rules: readonly RuleScope[]): string[] {
  const audience = audienceOf(service);
  if (audience !== "*") return [...audience];
  const named = rules.flatMap((rule) => {
    const callers = audienceOf(rule);
    return callers === "*" ? [rule.namespace] : [rule.namespace, ...callers];
  });
  return [...new Set([service.namespace, ...named, ANY_OTHER_NAMESPACE])];
}

/** Returns the rules that Istio applies to a host for at least one caller that can see its service. */
export function appliedToAnyCaller<Rule extends ScopedRule>(
  host: string,
  service: Exported,
  rules: readonly Rule[],
): Rule[] {
  const applied = distinctCallers(service, rules)
    .flatMap((caller) => appliedAmong({ host, service: service.namespace, caller }, rules));
  return [...new Set(applied)];
}

/** Whether only the callers in a rule's own namespace can get it. A selector is never exported. */
export function isPrivate(rule: RuleScope): boolean {
  if (rule.isSelective) return true;
  const audience = audienceOf(rule);
  return audience !== "*" && audience.length === 1 && audience[0] === rule.namespace;
}
