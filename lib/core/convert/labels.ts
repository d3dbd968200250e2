/**
 * Drops labels and annotations that a sink would reject, with a warning for each. One invalid label
 * should not prevent a service from being served.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import type { StringMap } from "../../base/wire/messages.ts";
import { LABEL_KEY_HINT } from "./rules/labels.ts";
import {
  isIstioTagKey,
  isIstioTagValue,
  isLabelValue,
  isQualifiedName,
  quote,
  suggestLabelValue,
} from "./rules/names.ts";
import type { Path } from "../../base/util/value_path.ts";
import {
  MAX_FINDINGS_PER_RULE,
  overflowFinding,
  type RuleInfo,
  type RuleViolation,
  toFinding,
} from "./rules/rule.ts";

/** An invalid service or endpoint label was dropped. */
export const LABEL_RULE: RuleInfo = { id: "pinnace/label", severity: "warning" };

/** An invalid service annotation was dropped. */
export const ANNOTATION_RULE: RuleInfo = { id: "pinnace/annotation", severity: "warning" };

/**
 * Returns the service without its invalid labels and annotations, and findings for those dropped.
 * Returns the same service object if all are valid.
 */
export function dropLabels(service: Service): { service: Service; findings: readonly Finding[] } {
  const dropped = new LabelFilter(`${service.namespace}/${service.name}`);
  const labels = dropped.labels(service.labels, ["labels"], KUBERNETES);
  const annotations = dropped.annotations(service.annotations);
  const endpoints = service.endpoints.map((endpoint, index): Endpoint => {
    const kept = dropped.labels(endpoint.labels, ["endpoints", index, "labels"], ISTIO);
    return kept === endpoint.labels ? endpoint : { ...endpoint, labels: kept };
  });
  if (dropped.count === 0) return { service, findings: [] };
  return { service: { ...service, labels, annotations, endpoints }, findings: dropped.findings };
}

interface LabelSyntax {
  readonly isKey: (key: string) => boolean;
  readonly isValue: (value: string) => boolean;
}

/** Kubernetes API syntax, for object labels. */
const KUBERNETES: LabelSyntax = { isKey: isQualifiedName, isValue: isLabelValue };

/** Istio's syntax, for endpoint labels. */
const ISTIO: LabelSyntax = { isKey: isIstioTagKey, isValue: isIstioTagValue };

/** Filters labels and annotations, and collects findings for the dropped ones. */
class LabelFilter {
  count = 0;
  readonly #subject: string;
  readonly #findings: Finding[] = [];

  constructor(subject: string) {
    this.#subject = subject;
  }

  get findings(): readonly Finding[] {
    const more = this.count - MAX_FINDINGS_PER_RULE;
    return more > 0
      ? [...this.#findings, overflowFinding(LABEL_RULE, this.#subject, more)]
      : this.#findings;
  }

  labels(labels: StringMap, path: Path, { isKey, isValue }: LabelSyntax): StringMap {
    return this.#filter(labels, (key) => {
      const value = labels[key]!;
      if (isKey(key) && isValue(value)) return true;
      this.#add(LABEL_RULE, labelProblem(key, value, isKey(key), [...path, key]));
      return false;
    });
  }

  annotations(annotations: StringMap): StringMap {
    return this.#filter(annotations, (key) => {
      if (isQualifiedName(key.toLowerCase())) return true;
      const path = ["annotations", key];
      const message = `dropping annotation with invalid key ${quote(key)}`;
      this.#add(ANNOTATION_RULE, { path, message, hint: LABEL_KEY_HINT });
      return false;
    });
  }

  #filter(map: StringMap, keep: (key: string) => boolean): StringMap {
    let bad: Set<string> | undefined;
    for (const key in map) if (!keep(key)) (bad ??= new Set()).add(key);
    return bad === undefined
      ? map
      : Object.fromEntries(Object.entries(map).filter(([key]) => !bad.has(key)));
  }

  #add(rule: RuleInfo, problem: RuleViolation): void {
    if (++this.count <= MAX_FINDINGS_PER_RULE) {
      this.#findings.push(toFinding(rule, this.#subject, [], problem));
    }
  }
}

function labelProblem(key: string, value: string, goodKey: boolean, path: Path): RuleViolation {
  if (!goodKey) {
    const message = `dropping label with invalid key ${quote(key)}`;
    return { path, message, hint: LABEL_KEY_HINT };
  }
  const suggestion = suggestLabelValue(value);
  return {
    path,
    message: `dropping label with invalid value ${quote(value)}`,
    hint: suggestion === undefined ? VALUE_HINT : `use ${suggestion} (${VALUE_HINT})`,
  };
}

const VALUE_HINT = "at most 63 letters, digits, '-', '_' and '.'";
