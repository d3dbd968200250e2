/**
 * Checks of all objects together, as `istioctl analyze` makes them, as far as they need no cluster.
 *
 * @module
 */
import type { Finding } from "../../model/finding.ts";
import type { Resource } from "../../model/resource.ts";
import type { KindName } from "../../wire/istio.ts";
import { andMore, FINDINGS_PER_RULE, type RuleInfo, toFinding } from "../rules/rule.ts";
import { type AnalysisRule, fullName, type Member, type World } from "./analysis_rule.ts";
import { DESTINATION_RULES } from "./destinations.ts";
import type { FactContext, Facts } from "./facts.ts";
import { factsOf } from "./read_facts.ts";
import { REFERENCE_RULES } from "./references.ts";
import { RIVAL_RULES } from "./rivals.ts";
import { worldOf } from "./world.ts";

/** An object to look at. */
export interface Analysed {
  readonly kind: KindName;
  readonly resource: Resource;
}

/** A finding about one of the objects that were looked at together. */
export interface AnalysisFinding {
  /** Index into the list given. */
  readonly object: number;
  /** Its path is relative to the spec. */
  readonly finding: Finding;
}

const RULES: readonly AnalysisRule[] = [...DESTINATION_RULES, ...RIVAL_RULES, ...REFERENCE_RULES];

/** Every rule of analysis. */
export const ANALYSIS_RULES: readonly RuleInfo[] = RULES;

/** Findings of one rule over all objects; what is beyond is counted in one more. */
const FINDINGS = 5 * FINDINGS_PER_RULE;

/** Revisions that are looked at apart, each at the cost of a whole run; more are looked at as one. */
const MAX_REVISIONS = 8;

/** Looks at objects together, again and again; what it read of one it keeps as long as that is there. */
export class Analysis {
  #facts = new WeakMap<Resource, Facts>();
  #domain = "";

  /**
   * Warnings about the objects. Time grows with what they write: hosts, ports, namespaces, labels and
   * destinations; not with how many objects have a host in common. Only different selectors of one
   * namespace are each held against its different labels.
   */
  run(objects: readonly Analysed[], context: FactContext): AnalysisFinding[] {
    // Hosts are kept whole: what was read for another domain does not hold any more.
    if (context.domain !== this.#domain) this.#facts = new WeakMap();
    this.#domain = context.domain;
    const facts = objects.map(({ kind, resource }) => this.#factsOf(kind, resource, context));
    const told = new Set<string>();
    return byRevision(facts).flatMap((indexes) => {
      const world = worldOf(indexes.map((index) => facts[index]!), context);
      const fresh = RULES.flatMap((rule) => findingsOf(rule, world))
        .map(({ object, finding }) => ({ object: indexes[object]!, finding }))
        .filter((one) => !told.has(JSON.stringify(one)));
      for (const one of fresh) told.add(JSON.stringify(one));
      return fresh;
    });
  }

  #factsOf(kind: KindName, resource: Resource, context: FactContext): Facts {
    const facts = this.#facts.get(resource) ?? factsOf(kind, resource, context);
    this.#facts.set(resource, facts);
    return facts;
  }
}

/** For each revision that is named, the indexes of the objects that its control planes get. */
function byRevision(facts: readonly Facts[]): number[][] {
  const all = [...facts.keys()];
  const named = new Set(facts.flatMap(({ revision }) => revision ?? []));
  if (named.size === 0 || named.size > MAX_REVISIONS) return [all];
  return [...named].map((one) => all.filter((index) => (facts[index]!.revision ?? one) === one));
}

function findingsOf(rule: AnalysisRule, world: World): AnalysisFinding[] {
  const findings: AnalysisFinding[] = [];
  let beyond = 0;
  let last: Member | undefined;
  rule.check(world, (member, problem) => {
    last = member;
    if (findings.length >= FINDINGS) beyond++;
    else {
      const finding = toFinding(rule, fullName(member.facts), [], problem());
      findings.push({ object: member.index, finding });
    }
  });
  if (last !== undefined && beyond > 0) {
    const finding = andMore(rule, fullName(last.facts), beyond);
    findings.push({ object: last.index, finding });
  }
  return findings;
}
