/**
 * Reads the policy that a DestinationRule gives a port, and how Istio combines two rules. It takes a
 * decoded message or Istio's JSON, and trusts no field's type. No I/O.
 */
import { audienceOf, audiencesOverlap } from "../../base/model/audience.ts";
import { makesCallersEncrypt } from "../../base/model/rule_tls.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import type { ScopedRule } from "../convert/analysis/applied_rules.ts";

export type Fields = Readonly<Record<string, unknown>>;

export interface RulePolicies {
  readonly exportTo: readonly string[];
  /** Whether a DestinationRule applies only to the callers that its `workloadSelector` selects. */
  readonly isSelective: boolean;
  readonly trafficPolicy: Fields | undefined;
  readonly subsets: readonly Fields[];
}

export function policiesOf(spec: object): RulePolicies {
  const { exportTo, workloadSelector, trafficPolicy, subsets } = spec as Fields;
  return {
    exportTo: Array.isArray(exportTo) ? exportTo.map(String) : [],
    isSelective: isMapping(workloadSelector),
    trafficPolicy: isMapping(trafficPolicy) ? trafficPolicy : undefined,
    subsets: Array.isArray(subsets) ? subsets.filter(isMapping) : [],
  };
}

/** Adds to a rule what `applied_rules.ts` reads. `name` is `namespace/name`. */
export function scoped<Rule extends Pick<RulePolicies, "exportTo" | "isSelective">>(
  rule: Rule,
  name: string,
  host: string,
): Rule & ScopedRule {
  return { ...rule, namespace: namespaceOf(name), host };
}

/**
 * Istio merges the DestinationRules of one host only if their `exportTo` is equal as written, and
 * then keeps one `trafficPolicy`, and one subset of each name. Otherwise a caller gets only one rule.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#split-virtual-services
 */
export function areMerged(own: RulePolicies, other: RulePolicies): boolean {
  const differences = new Set(own.exportTo).symmetricDifference(new Set(other.exportTo));
  return differences.size === 0 && !other.isSelective;
}

/** Returns the namespaces whose callers can get a rule of `namespace`. */
export function callersOf(namespace: string, rule: RulePolicies): "*" | readonly string[] {
  // A rule with a workload selector is never exported.
  return rule.isSelective ? [namespace] : audienceOf({ namespace, exportTo: rule.exportTo });
}

export function haveCommonCallers(
  namespace: string,
  one: RulePolicies,
  other: RulePolicies,
): boolean {
  return audiencesOverlap(callersOf(namespace, one), callersOf(namespace, other));
}

/**
 * Returns a rule's policy for a port. A port's own settings inherit nothing:
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#TrafficPolicy
 */
export function policyAt({ trafficPolicy = {} }: RulePolicies, port: number): Fields {
  const { port: _port, portLevelSettings: _ports, ...policy } =
    settingsOfPort(trafficPolicy, port) ?? trafficPolicy;
  return policy;
}

/** Returns the policy of each subset for a port, given the host's policy for it. */
export function subsetPoliciesAt(
  { subsets }: RulePolicies,
  port: number,
  ofHost: Fields,
): Fields[] {
  return subsets.map(({ trafficPolicy }) => {
    if (!isMapping(trafficPolicy)) return ofHost;
    return settingsOfPort(trafficPolicy, port) ?? { ...ofHost, ...trafficPolicy };
  });
}

/** Returns the policies of a port: that of the whole host, and then those of the subsets. */
export function allPoliciesAt(rule: RulePolicies, port: number): Fields[] {
  const ofHost = policyAt(rule, port);
  return [ofHost, ...subsetPoliciesAt(rule, port, ofHost)];
}

/** Whether a policy turns on TLS in any mode. */
export function encrypts({ tls }: Fields): boolean {
  return isMapping(tls) && makesCallersEncrypt({ trafficPolicy: { tls } });
}

/** Whether a policy makes an ordinary TLS client. The mesh's own mutual TLS does not count. */
export function originates({ tls }: Fields): boolean {
  return isMapping(tls) && (tls.mode === "SIMPLE" || tls.mode === "MUTUAL");
}

function settingsOfPort({ portLevelSettings }: Fields, number: number): Fields | undefined {
  if (!Array.isArray(portLevelSettings)) return undefined;
  return portLevelSettings.filter(isMapping)
    .find(({ port }) => isMapping(port) && port.number === number);
}
