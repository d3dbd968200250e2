/** Runs checks across all objects, like those of `istioctl analyze` that need no cluster. */
import type { AnalysisFinding } from "../../model/conversion.ts";
import type { Resource } from "../../model/resource.ts";
import type { KindName } from "../../wire/istio.ts";
import { MAX_FINDINGS_PER_RULE, overflowFinding, type RuleInfo, toFinding } from "../rules/rule.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { DESTINATION_RULES } from "./destinations.ts";
import { type FactContext, type Facts, fullName } from "./facts.ts";
import { factsOf } from "./read_facts.ts";
import { REFERENCE_RULES } from "./references.ts";
import { UNUSED_RULES } from "./unused_rules.ts";
import { OBJECT_CONFLICT_RULES } from "./object_conflicts.ts";
import {
  type AnalysedObject,
  type AnalysisContext,
  type AnalysisIndex,
  buildAnalysisIndex,
} from "./analysis_index.ts";

export interface AnalysisInput {
  readonly kind: KindName;
  readonly resource: Resource;
}

const RULES: readonly AnalysisRule[] = [
  ...DESTINATION_RULES,
  ...OBJECT_CONFLICT_RULES,
  ...REFERENCE_RULES,
  ...UNUSED_RULES,
];

export const ANALYSIS_RULES: readonly RuleInfo[] = RULES;

/** Maximum findings per rule across all objects. One extra finding counts the rest. */
const MAX_FINDINGS = 5 * MAX_FINDINGS_PER_RULE;

/** Maximum revisions analysed separately, at a full run each. With more, one run covers all. */
const MAX_REVISIONS = 8;

/** Analyses a set of objects repeatedly, caching the facts of each resource for its lifetime. */
export class Analysis {
  #facts = new WeakMap<Resource, Facts>();
  #domain = "";

  /**
   * Returns warnings about the objects. Time is proportional to the number of hosts, ports,
   * namespaces, labels and destinations, regardless of how many objects share a host. The exception
   * is selectors: each distinct one is compared with the distinct label sets in its namespace.
   */
  run(objects: readonly AnalysisInput[], context: AnalysisContext): AnalysisFinding[] {
    // Cached facts contain fully qualified hosts, so a new domain invalidates them.
    if (context.domain !== this.#domain) this.#facts = new WeakMap();
    this.#domain = context.domain;
    const facts = objects.map(({ kind, resource }) => this.#factsOf(kind, resource, context));
    const reported = new Set<string>();
    return byRevision(facts).flatMap((indexes) => {
      const analysisIndex = buildAnalysisIndex(indexes.map((index) => facts[index]!), context);
      const fresh = RULES.flatMap((rule) => findingsOf(rule, analysisIndex))
        .map(({ object, finding }) => ({ object: indexes[object]!, finding }))
        .filter((one) => !reported.has(JSON.stringify(one)));
      for (const one of fresh) reported.add(JSON.stringify(one));
      return fresh;
    });
  }

  #factsOf(kind: KindName, resource: Resource, context: FactContext): Facts {
    const facts = this.#facts.get(resource) ?? factsOf(kind, resource, context);
    this.#facts.set(resource, facts);
    return facts;
  }
}

/** Returns, for each revision in use, the indexes of objects that its control planes receive. */
function byRevision(facts: readonly Facts[]): number[][] {
  const all = [...facts.keys()];
  const named = new Set(facts.flatMap(({ revision }) => revision ?? []));
  if (named.size === 0 || named.size > MAX_REVISIONS) return [all];
  return [...named].map((one) => all.filter((index) => (facts[index]!.revision ?? one) === one));
}

function findingsOf(rule: AnalysisRule, analysisIndex: AnalysisIndex): AnalysisFinding[] {
  const findings: AnalysisFinding[] = [];
  let omitted = 0;
  let last: AnalysedObject | undefined;
  rule.check(analysisIndex, (member, problem) => {
    last = member;
    if (findings.length >= MAX_FINDINGS) omitted++;
    else {
      const finding = toFinding(rule, fullName(member.facts), [], problem());
      findings.push({ object: member.index, finding });
    }
  });
  if (last !== undefined && omitted > 0) {
    const finding = overflowFinding(rule, fullName(last.facts), omitted);
    findings.push({ object: last.index, finding });
  }
  return findings;
}
