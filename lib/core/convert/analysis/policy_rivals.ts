/** The rule for DestinationRules that take the place of the one generated from a service. */
import { quote } from "../rules/names.ts";
import type { RuleViolation } from "../rules/rule.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import type { AnalysedObject, Facts } from "./facts.ts";
import { haveSameExport } from "./merged_rules.ts";
import type { PolicyIndex } from "./policy_index.ts";

const rivals: AnalysisRule = {
  id: "pinnace/destination-rule-rivals",
  severity: "warning",
  reads: ["policy"],
  check: (objects, report) => {
    for (const { facts: generated } of objects.members) {
      if (generated.isManifest || generated.policy === undefined) continue;
      for (const rival of rivalsOf(generated, objects.precedence)) {
        const problem = checkNeighbour(generated, rival.facts);
        if (problem !== undefined) report(rival, () => problem);
      }
    }
  },
};

/** Returns the rules beside a generated one that apply to its host for some of its clients. */
function rivalsOf(generated: Facts, precedence: PolicyIndex): Set<AnalysedObject> {
  const host = generated.policy!.host.text;
  const rules = precedence.clientsOf(host, generated)
    .flatMap((client) => precedence.rulesFor(host, generated.namespace, client));
  return new Set(
    rules.filter(({ facts }) => facts !== generated && facts.namespace === generated.namespace),
  );
}

/** Checks a rule for the same host in the service's own namespace. */
function checkNeighbour(generated: Facts, rival: Facts): RuleViolation | undefined {
  if (!rival.isManifest || rival.policy!.isSelective) return undefined;
  const host = quote(generated.policy!.host.text);
  if (generated.policy!.traffic !== undefined && rival.policy!.traffic !== undefined) {
    return {
      path: ["trafficPolicy"],
      message: `the service for ${host} also generates a trafficPolicy; ` +
        "proxies use only one of the two",
      hint: "move these settings into the service's `trafficPolicy`, which combines them with " +
        "its other keys",
    };
  }
  if (haveSameExport(rival, generated)) return undefined;
  const exportEdit = generated.exportTo.length === 0
    ? "remove this rule's `exportTo`"
    : `write \`exportTo: ${JSON.stringify(generated.exportTo)}\` in this rule`;
  return {
    path: ["exportTo"],
    message: `Istio does not merge this rule with the one generated for ${host}, because their ` +
      "`exportTo` differs; sidecars use only one of the two",
    hint: rival.policy!.traffic === undefined
      ? exportEdit
      : `${exportEdit}, or move its \`trafficPolicy\` into the service`,
  };
}

export const POLICY_RIVAL_RULES: readonly AnalysisRule[] = [rivals];
