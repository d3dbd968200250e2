/** Validation rule types, and functions that run rules and turn their problems into findings. */
import type { Path } from "../../../base/util/value_path.ts";
import { type Finding, type Quotes, type Severity } from "../../../base/model/finding.ts";
import type { Metadata } from "../../../base/wire/encode_resource.ts";

/** A rule violation: its location, a description and an optional remedy. */
export interface RuleViolation {
  /** Relative to the spec, or to the metadata for a metadata rule. */
  readonly path: Path;
  readonly message: string;
  readonly hint?: string;
  readonly quotes?: Quotes | undefined;
}

/** Callback through which a rule reports a problem. */
export type Report = (problem: RuleViolation) => void;

/** The object being validated. */
export interface Subject<Spec> {
  readonly metadata: Metadata;
  readonly spec: Spec;
}

/** Identifies a rule in findings and in the documentation. */
export interface RuleInfo {
  /** `istio/…` rules mirror Istio's validation; `pinnace/…` rules are additional checks. */
  readonly id: string;
  readonly severity: Severity;
}

/** A single check on an object. */
export interface Rule<Spec> extends RuleInfo {
  /** Makes problem paths relative to the metadata instead of the spec. */
  readonly of?: "metadata";
  /** The id of a less specific rule for the same problem. See {@link withoutReplaced}. */
  readonly replaces?: string;
  /** Selects the findings of earlier rules that make one of this rule at the same path redundant. */
  readonly coveredBy?: (finding: Finding) => boolean;
  readonly check: (subject: Subject<Spec>, report: Report) => void;
}

/** Paths of the spec and the metadata in the object's source document. */
export interface Roots {
  readonly spec: Path;
  readonly metadata: Path;
}

/** In Pinnace's service format, spec and metadata fields are both at the root of the service. */
const SERVICE_ROOTS: Roots = { spec: [], metadata: [] };

/** Maximum findings per rule and object. One extra finding counts the rest. */
export const MAX_FINDINGS_PER_RULE = 20;

/** Runs rules on an object. `limit` caps the findings of each rule. */
export function runRules<Spec>(
  rules: readonly Rule<Spec>[],
  subject: Subject<Spec>,
  { roots = SERVICE_ROOTS, limit = MAX_FINDINGS_PER_RULE }: { roots?: Roots; limit?: number } = {},
): Finding[] {
  const findings: Finding[] = [];
  const subjectName = `${subject.metadata.namespace}/${subject.metadata.name}`;
  let rule: Rule<Spec>;
  let count = 0;
  // Share one closure across rules: there are many, and most report nothing.
  const report: Report = (problem) => {
    const root = rule.of === "metadata" ? roots.metadata : roots.spec;
    if (rule.coveredBy !== undefined) {
      const at = [...root, ...problem.path].join();
      if (findings.filter(rule.coveredBy).some(({ path }) => path?.join() === at)) return;
    }
    if (++count > limit) return;
    findings.push(toFinding(rule, subjectName, root, problem));
  };
  for (rule of rules) {
    count = 0;
    rule.check(subject, report);
    if (count > limit) findings.push(overflowFinding(rule, subjectName, count - limit));
  }
  return findings;
}

/** Drops the findings of each rule that is replaced by another rule that also has findings. */
export function withoutReplaced<Spec>(
  rules: readonly Rule<Spec>[],
  findings: readonly Finding[],
): readonly Finding[] {
  if (findings.length < 2) return findings;
  const found = new Set(findings.map(({ rule }) => rule));
  const replaced = new Set(rules.filter(({ id }) => found.has(id)).map((rule) => rule.replaces));
  return findings.filter(({ rule }) => !replaced.has(rule));
}

/** Converts a problem to a finding, prefixing its path with `root`. */
export function toFinding(
  rule: RuleInfo,
  subject: string,
  root: Path,
  problem: RuleViolation,
): Finding {
  const { path, message, hint, quotes } = problem;
  const at = root.length === 0 ? path : [...root, ...path];
  const finding = { severity: rule.severity, rule: rule.id, message, subject, path: at };
  return { ...finding, ...(hint !== undefined && { hint }), ...(quotes && { quotes }) };
}

/** Converts problems to findings, up to the limit. One extra finding counts the rest. */
export function toFindings(
  rule: RuleInfo,
  subject: string,
  root: Path,
  problems: readonly RuleViolation[],
): Finding[] {
  const found = problems.slice(0, MAX_FINDINGS_PER_RULE);
  const findings = found.map((problem) => toFinding(rule, subject, root, problem));
  const omitted = problems.length - found.length;
  return omitted === 0 ? findings : [...findings, overflowFinding(rule, subject, omitted)];
}

/** Returns the finding that summarizes the `count` findings over the limit. */
export function overflowFinding(rule: RuleInfo, subject: string, count: number): Finding {
  const message = `${count} more from this rule`;
  return { severity: rule.severity, rule: rule.id, message, subject, path: [] };
}

/** Returns the anchor of a rule's heading in `docs/reference/rules.md`. */
export function docAnchor(rule: Pick<RuleInfo, "id">): string {
  return rule.id.replaceAll("/", "");
}
