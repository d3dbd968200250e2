/** Reduces the findings of a view to what is printed, for golden files. */
import type { ViewFinding } from "../../../lib/core/view/translator.ts";

export function printedFindings(findings: readonly ViewFinding[]): ViewFinding[] {
  return findings.map(({ key, rule, message }) => ({ key, rule, message }));
}
