/** Finds the rules by which an owner makes the callers of an entry use TLS. No I/O. */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { appliedToAnyCaller } from "../../../core/convert/analysis/applied_rules.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import {
  allPoliciesAt,
  originates,
  type RulePolicies,
  scoped,
} from "../../../core/safety/rule_policies.ts";
import { outlineOfEntry, outlineOfLive, outlineOfRule } from "../keys/outlines.ts";
import { liveRulesFor, spellingsOf } from "../keys/tls_threats.ts";
import { type LiveObject, summarizeDesired } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";

type Refusals = NonNullable<PlanInput["refused"]>;

const refusedRulesByHost = cachedByIdentity((refused: Refusals): Multimap<Resource> => {
  const byHost = new Multimap<Resource>();
  for (const { resource } of refused.values().filter(({ kind }) => kind === RULE)) {
    for (const host of summarizeDesired(resource).ruledHosts ?? []) byHost.add(host, resource);
  }
  return byHost;
});

/**
 * Returns the rules of the entry's namespace that encrypt one of its ports for a caller. The mesh's own
 * mutual TLS needs no waypoint. Once the entry has a `placeholder`, its rules in the cluster count
 * too, because their change may be blocked, or the source may not have sent them again yet.
 */
export function tlsRulesFor(
  entry: Resource,
  placeholder: LiveObject | undefined,
  input: PlanInput,
): RulePolicies[] {
  const { desired, refused, clusterDomain } = input;
  const rules = desired.get(RULE);
  if (!rules?.size && !refused?.size && placeholder === undefined) return [];
  const namespace = namespaceOf(entry.name);
  const isLocal = ({ name }: Resource): boolean => namespaceOf(name) === namespace;
  const rulesFor = (pattern: string): RulePolicies[] => {
    const spellings = spellingsOf(pattern, namespace, clusterDomain);
    const sent = spellings.flatMap((host) => [
      ...rules ? findByHost(RULE, rules, host) : [],
      ...refused ? refusedRulesByHost(refused).get(host) : [],
    ]);
    const kept = placeholder === undefined
      ? []
      : liveRulesFor(RULE, namespace, pattern, input).filter((one) =>
        one.owner === placeholder.owner
      );
    const readable = sent.filter((one) => isLocal(one) && !summarizeDesired(one).problem);
    return [...readable.map(outlineOfRule), ...kept.map(outlineOfLive)];
  };
  const appliedTo = (host: string): RulePolicies[] => {
    const covering = [...coveringHosts(host)]
      .flatMap((pattern) => rulesFor(pattern).map((one) => scoped(one, entry.name, pattern)));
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
