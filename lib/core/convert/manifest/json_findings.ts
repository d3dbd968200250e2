/** Converts the problems of reading Istio's JSON to findings. */
import type { Finding } from "../../../base/model/finding.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { JsonProblem } from "../../../base/wire/istio_json.ts";
import { type RuleInfo, toFinding } from "../rules/rule.ts";

export const JSON_RULES: Readonly<Record<JsonProblem["kind"], RuleInfo>> = {
  /** Istio would ignore the field. */
  "unknown-field": { id: "pinnace/unknown-field", severity: "error" },
  /** Mutually exclusive fields are set, and Istio would use only one. */
  conflict: { id: "pinnace/fields-conflict", severity: "error" },
  /** Istio would fail to parse a value. */
  value: { id: "istio/value", severity: "error" },
};

/** `root` is the path of the value that was read. */
export function jsonFinding(problem: JsonProblem, subject: string, root: Path): Finding {
  return toFinding(JSON_RULES[problem.kind], subject, root, problem);
}
