/** Runs checks across all objects, like those of `istioctl analyze` that need no cluster. */
import { isDeepStrictEqual } from "node:util";
import type { AnalysisFinding, ServiceTraits } from "../../../base/model/conversion.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { KindName } from "../../../base/wire/istio.ts";
import { countChanges, listEdit } from "../../../base/util/indexes/list_edit.ts";
import { MAX_FINDINGS_PER_RULE, overflowFinding, type RuleInfo, toFinding } from "../rules/rule.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { CALL_HAZARD_RULES } from "./call_hazards.ts";
import { HIDDEN_WILDCARD_RULE } from "./hidden_wildcards.ts";
import { DESTINATION_RULES } from "./destinations.ts";
import { type Facts, fullName } from "./facts.ts";
import { factsOf } from "./read_facts.ts";
import { REFERENCE_RULES } from "./references.ts";
import { GATEWAY_ROUTE_RULES } from "./gateway_routes.ts";
import { PLAINTEXT_RULE } from "./plaintext_rule.ts";
import { POLICY_RIVAL_RULES } from "./policy_rivals.ts";
import { TLS_RULES } from "./tls_ports.ts";
import { WILDCARD_ROUTE_RULE } from "./wildcard_routes.ts";
import { UNUSED_RULES } from "./unused_rules.ts";
import { OBJECT_CONFLICT_RULES } from "./object_conflicts.ts";
import { type AnalysisContext, AnalysisIndex } from "./analysis_index.ts";
import { UnmatchedSelectors } from "./unmatched_selectors.ts";

export interface AnalysisInput {
  readonly kind: KindName;
  readonly resource: Resource;
  /** The file of a manifest. A generated object has none. */
  readonly file?: string;
  readonly traits?: ServiceTraits;
}

const CALL_RULES: readonly AnalysisRule[] = [
  PLAINTEXT_RULE,
  ...TLS_RULES,
  ...CALL_HAZARD_RULES,
  HIDDEN_WILDCARD_RULE,
  WILDCARD_ROUTE_RULE,
];

const RULES: readonly AnalysisRule[] = [
  ...DESTINATION_RULES,
  ...OBJECT_CONFLICT_RULES,
  ...REFERENCE_RULES,
  ...UNUSED_RULES,
  ...CALL_RULES,
  ...GATEWAY_ROUTE_RULES,
  ...POLICY_RIVAL_RULES,
];

export const ANALYSIS_RULES: readonly RuleInfo[] = RULES;

/**
 * Maximum warnings per rule across all objects. One extra finding counts the rest. Errors have no
 * limit, because the loader refuses the cause of each.
 */
const MAX_FINDINGS = 5 * MAX_FINDINGS_PER_RULE;

/** Maximum revisions analysed separately, at a full run each. With more, one run covers all. */
const MAX_REVISIONS = 8;

/** A finding, and the object that it is about, possibly in an earlier state. */
interface Found {
  readonly facts: Facts;
  readonly finding: Finding;
}

/** Analyses a list of objects repeatedly. A rule runs again only if facts that it reads changed. */
export class Analysis {
  #context: AnalysisContext | undefined;
  #objects: readonly AnalysisInput[] = [];
  /** The facts of each object. */
  #facts: readonly Facts[] = [];
  /** The key `undefined` stands for one run that covers all objects. */
  #byRevision = new Map<string | undefined, RuleResults>();

  /**
   * Returns findings about the objects, which must differ in kind or name. A rule takes time
   * proportional to the number of hosts, ports, namespaces, labels and destinations, regardless of
   * how many objects share a host.
   */
  run(objects: readonly AnalysisInput[], context: AnalysisContext): AnalysisFinding[] {
    // Facts contain fully qualified hosts, so a new domain invalidates them.
    if (context.domain !== this.#context?.domain) [this.#objects, this.#facts] = [[], []];
    if (!isDeepStrictEqual(context, this.#context)) this.#byRevision.clear();
    this.#context = context;
    const all = this.#updateFacts(objects, context);
    this.#byRevision = new Map(
      revisionsOf(all).map((one) => [one, this.#byRevision.get(one) ?? new RuleResults()]),
    );
    const byRevision = Array.from(this.#byRevision, ([revision, results]) => {
      const isReceived = (facts: Facts) => (facts.revision ?? revision) === revision;
      return results.of(revision === undefined ? all : all.filter(isReceived), context);
    });
    return distinctFindings(byRevision, all);
  }

  #updateFacts(objects: readonly AnalysisInput[], context: AnalysisContext): readonly Facts[] {
    const { start, removed, added } = listEdit(this.#objects, objects);
    const known = new Map(
      this.#objects.slice(start, start + removed)
        .map(({ resource }, at) => [resource, this.#facts[start + at]!]),
    );
    const edited = added.map((object) => known.get(object.resource) ?? readFacts(object, context));
    this.#objects = objects;
    const [head, tail] = [this.#facts.slice(0, start), this.#facts.slice(start + removed)];
    return this.#facts = head.concat(edited, tail);
  }
}

function readFacts(object: AnalysisInput, context: AnalysisContext): Facts {
  const { kind, resource, file, traits } = object;
  const facts = factsOf(kind, resource, context, traits);
  return file === undefined ? facts : { ...facts, isManifest: true };
}

/** The findings of each rule about the objects that one revision receives. */
class RuleResults {
  #facts: readonly Facts[] = [];
  readonly #unmatched = new UnmatchedSelectors();
  readonly #found = new Map<AnalysisRule, readonly Found[]>();
  /** The facts that the last run of each rule has read. */
  readonly #reads = new Map<AnalysisRule, AnalysisRule["reads"]>();

  of(all: readonly Facts[], context: AnalysisContext): Found[] {
    const { start, removed, added } = listEdit(this.#facts, all);
    const replaced = this.#facts.slice(start, start + removed);
    this.#unmatched.update(countChanges(this.#facts, all));
    this.#facts = all;
    const index = new AnalysisIndex(all, context, this.#unmatched);
    return (context.onlyCalls ? CALL_RULES : RULES).flatMap((rule) => {
      if (differsIn(this.#reads.get(rule) ?? rule.reads, replaced, added)) {
        index.demanded.clear();
        this.#found.set(rule, findingsOf(rule, index));
        this.#reads.set(rule, [...rule.reads, ...index.demanded]);
      }
      return this.#found.get(rule) ?? [];
    });
  }
}

/** Whether the lists differ in what a rule reads, if only in its order. */
function differsIn(
  reads: AnalysisRule["reads"],
  before: readonly Facts[],
  after: readonly Facts[],
): boolean {
  const isRead = (facts: Facts) => reads.some((field) => facts[field] !== undefined);
  const [had, has] = [before.filter(isRead), after.filter(isRead)];
  const fields = ["kind", "namespace", "name", "exportTo", "isManifest", ...reads] as const;
  const differ = (one: Facts, other: Facts) =>
    one !== other && fields.some((field) => !isDeepStrictEqual(one[field], other[field]));
  return had.length !== has.length || had.some((facts, at) => differ(facts, has[at]!));
}

function revisionsOf(all: readonly Facts[]): (string | undefined)[] {
  const named = new Set<string>();
  for (const { revision } of all) if (revision !== undefined) named.add(revision);
  return named.size === 0 || named.size > MAX_REVISIONS ? [undefined] : [...named];
}

/** Refers to the objects by index, and drops what an earlier revision has reported. */
function distinctFindings(
  byRevision: readonly (readonly Found[])[],
  all: readonly Facts[],
): AnalysisFinding[] {
  const names = new Set(byRevision.flat().map(({ facts }) => facts.name));
  if (names.size === 0) return [];
  const idOf = (facts: Facts) => `${facts.kind} ${fullName(facts)}`;
  const indexes = new Map<string, number>();
  all.forEach((facts, index) => names.has(facts.name) && indexes.set(idOf(facts), index));
  const reported = new Set<string>();
  return byRevision.flatMap((found) => {
    const fresh = found.map(({ facts, finding }) => ({
      object: indexes.get(idOf(facts))!,
      finding,
    }))
      .filter((one) => !reported.has(JSON.stringify(one)));
    for (const one of fresh) reported.add(JSON.stringify(one));
    return fresh;
  });
}

function findingsOf(rule: AnalysisRule, index: AnalysisIndex): Found[] {
  const found: Found[] = [];
  let omitted = 0;
  let last: Facts | undefined;
  rule.check(index, ({ facts }, problem) => {
    last = facts;
    if (rule.severity !== "error" && found.length >= MAX_FINDINGS) omitted++;
    else found.push({ facts, finding: toFinding(rule, fullName(facts), [], problem()) });
  });
  if (last !== undefined && omitted > 0) {
    found.push({ facts: last, finding: overflowFinding(rule, fullName(last), omitted) });
  }
  return found;
}
