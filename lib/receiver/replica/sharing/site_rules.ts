/** Applies the owners' rules for shared hosts to those of one site. Does no I/O. */
import { judgeRule } from "../../../hosts/rules.ts";
import { keyOf } from "../../../model/blocks.ts";
import type { Resource } from "../../../model/resource.ts";
import { RULE_KINDS } from "../../../model/shared_hosts.ts";
import { liveClaims } from "../../../sinks/kubernetes/confinement.ts";
import type { Problem } from "../../../sinks/kubernetes/findings.ts";
import { ruleContentKey } from "../../../sinks/kubernetes/index_keys.ts";
import {
  type LiveObject,
  ownerLabel,
  summarizeDesired,
} from "../../../sinks/kubernetes/objects.ts";
import type { PlanInput } from "../../../sinks/kubernetes/plan.ts";
import { withEitherExport } from "../../../snapshot/default_export.ts";
import { claimsOfResource } from "../../../snapshot/grants/claims.ts";
import { differentRule } from "./findings.ts";

export interface RulePlan {
  /** The keys of the rules that are in force already. */
  readonly satisfied: ReadonlySet<string>;
  /** The site's earlier versions of those rules, which are for other hosts. */
  readonly outdated: readonly LiveObject[];
  readonly refusals: readonly Problem[];
  /** Maps each rule that the site wrote before it joined to the other owner's entry. */
  readonly evictedBy: ReadonlyMap<LiveObject, LiveObject>;
}

/** `ruleOwners` are the entries of other sites whose rules replace this site's. */
export function planRules(input: PlanInput, ruleOwners: readonly LiveObject[]): RulePlan {
  const { objects, desired, refused, owner, clusterDomain } = input;
  const byHost = new Map(
    ruleOwners.flatMap((entry) =>
      liveClaims(entry, clusterDomain).hosts.map((host) => [host, entry])
    ),
  );
  const ownerOf = (host: string): LiveObject | undefined => byHost.get(host);
  const hasRule = (site: string, rule: Resource): boolean =>
    [summarizeDesired(rule).digest, rule.version]
      .some((mark) => objects.find(ruleContentKey(site, mark)).size > 0);
  const satisfied = new Set<string>();
  const refusals: Problem[] = [];
  for (const kind of RULE_KINDS) {
    for (const resource of desired.get(kind) ?? []) {
      const rule = claimsOfResource(kind, resource, clusterDomain);
      if (refused?.has(keyOf(rule))) continue;
      const verdict = judgeRule(
        rule.hosts,
        ownerOf,
        (entry) => withEitherExport(resource, (form) => hasRule(entry.owner!, form)),
      );
      if (verdict.is === "equal") satisfied.add(keyOf(rule));
      if (verdict.is === "blocked") refusals.push(differentRule(rule, verdict.owner));
    }
  }
  const evictedBy = new Map<LiveObject, LiveObject>();
  const outdated: LiveObject[] = [];
  for (const live of objects.ownedBy(ownerLabel(owner))) {
    if (!RULE_KINDS.includes(live.kind) || !live.isWritten) continue;
    const entry = liveClaims(live, clusterDomain).hosts.map(ownerOf).find(Boolean);
    if (entry !== undefined) evictedBy.set(live, entry);
    else if (satisfied.has(keyOf(live)) && !live.isTerminating) outdated.push(live);
  }
  return { satisfied, outdated, refusals, evictedBy };
}
