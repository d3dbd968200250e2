/** Finds the rules by which an owner makes the callers of an entry use TLS. No I/O. */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import {
  appliedToAnyCaller,
  isPrivate,
  type ScopedRule,
} from "../../../core/convert/analysis/applied_rules.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { ROUTE, RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import {
  allPoliciesAt,
  originates,
  type RulePolicies,
  scoped,
} from "../../../core/safety/rule_policies.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { outlineOfEntry, outlineOfLive, outlineOfRule } from "../keys/outlines.ts";
import { spellingsOf } from "../keys/tls_threats.ts";
import { ruledHostKey, ruleKey } from "../live/index_keys.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import { list } from "../live/spec_summary.ts";
import type { PlanInput } from "../plan/plan.ts";

type Refusals = NonNullable<PlanInput["refused"]>;

const refusedRulesByHost = cachedByIdentity((refused: Refusals): Multimap<Resource> => {
  const byHost = new Multimap<Resource>();
  for (const { resource } of refused.values().filter(({ kind }) => kind === RULE)) {
    for (const host of summarizeDesired(resource).ruledHosts ?? []) byHost.add(host, resource);
  }
  return byHost;
});

const hostsBehindGateways = cachedByIdentity((routes: Collection): Set<string> => {
  const atGateways = Iterator.from(routes).filter((route) =>
    summarizeDesired(route).problem === undefined &&
    list(renderResource(route).spec?.gateways).some((name) => name !== "mesh")
  );
  return new Set(atGateways.flatMap((route) => summarizeDesired(route).routedHosts ?? []));
});

type TlsRule = RulePolicies & ScopedRule;

/**
 * Returns the owner's rules, in any namespace, that encrypt one of an entry's ports for a caller. The
 * mesh's own mutual TLS needs no waypoint. Once the entry has a `placeholder`, its rules in the cluster
 * count too, because their change may be blocked, or the source may not have sent them again yet.
 */
export function tlsRulesFor(
  entry: Resource,
  placeholder: LiveObject | undefined,
  input: PlanInput,
): TlsRule[] {
  const { desired, refused, objects, clusterDomain } = input;
  const rules = desired.get(RULE);
  if (!rules?.size && !refused?.size && placeholder === undefined) return [];
  const namespace = namespaceOf(entry.name);
  const rulesSpelled = (host: string, pattern: string): TlsRule[] => {
    const sent = [
      ...rules ? findByHost(RULE, rules, host) : [],
      ...refused ? refusedRulesByHost(refused).get(host) : [],
    ].filter((one) => !summarizeDesired(one).problem);
    // Only the key with a namespace ignores the case of a host.
    const keys = placeholder ? [ruleKey(host), ruledHostKey(RULE, namespace, host)] : [];
    const kept = [...new Set(keys.flatMap((key) => [...objects.find(key)]))]
      .filter((one) => one.owner === placeholder!.owner && !isGone(one));
    return [
      ...sent.map((one) => scoped(outlineOfRule(one), one.name, pattern)),
      ...kept.map((one) => scoped(outlineOfLive(one), one.name, pattern)),
    ];
  };
  const rulesFor = (pattern: string): TlsRule[] => {
    // A short name stands for a host only in the namespace that is part of that host.
    const [, home = ""] = pattern.split(".", 2);
    return spellingsOf(pattern, home, clusterDomain).flatMap((host) =>
      rulesSpelled(host, pattern).filter((one) => host === pattern || one.namespace === home)
    );
  };
  const routes = desired.get(ROUTE);
  // A gateway encrypts by itself.
  const isForGateway = (rule: TlsRule, host: string): boolean =>
    rule.namespace !== namespace && isPrivate(rule) &&
    (rule.isSelective || (routes !== undefined && hostsBehindGateways(routes).has(host)));
  const appliedTo = (host: string): TlsRule[] => {
    const covering = [...coveringHosts(host)].flatMap(rulesFor)
      .filter((rule) => !isForGateway(rule, host));
    if (covering.length === 0) return [];
    return appliedToAnyCaller(
      host,
      { namespace, exportTo: outlineOfEntry(entry).exportTo },
      covering,
    );
  };
  return summarizeDesired(entry).hosts.flatMap(appliedTo).filter((rule) =>
    outlineOfEntry(entry).plainPorts.some((port) => allPoliciesAt(rule, port).some(originates))
  );
}
