/**
 * Compares the `istio/*` rules with Istio's own validation of an object.
 *
 * @module
 */
import type { Finding } from "../../../lib/base/model/finding.ts";
import { completeServiceEntry, completeWorkloadEntry } from "../../../lib/core/convert/messages.ts";
import { runRules } from "../../../lib/core/convert/rules/rule.ts";
import { SERVICE_ENTRY_RULES } from "../../../lib/core/convert/rules/service_entry_rules.ts";
import { WORKLOAD_ENTRY_RULES } from "../../../lib/core/convert/rules/workload_entry_rules.ts";
import type { Subject } from "./subjects.ts";

/** Istio stops validating after these errors, so the counts are not comparable. */
const FINAL = ["istio/dry-run-annotation", "istio/internal-annotation", "istio/selector-labels"];

/** The IDs of the rules that mirror Istio's validation. */
export const ISTIO_RULES: readonly string[] = [
  ...new Set([...SERVICE_ENTRY_RULES, ...WORKLOAD_ENTRY_RULES].map(({ id }) => id)),
].filter((id) => id.startsWith("istio/")).sort();

/** The number of problems that a validator reported. */
export interface Count {
  readonly errors: number;
  readonly warnings: number;
}

/** Returns all findings of the `istio/*` rules, without a limit. */
export function findingsOf({ kind, metadata, spec }: Subject): Finding[] {
  const options = { limit: Infinity };
  const findings = kind === "ServiceEntry"
    ? runRules(SERVICE_ENTRY_RULES, { metadata, spec: completeServiceEntry(spec) }, options)
    : runRules(WORKLOAD_ENTRY_RULES, { metadata, spec: completeWorkloadEntry(spec) }, options);
  return findings.filter(({ rule }) => rule.startsWith("istio/"));
}

/** Whether Istio's error and warning counts match the findings. */
export function agree(istio: Count, ours: readonly Finding[]): boolean {
  const errors = ours.filter(({ severity }) => severity === "error");
  if (errors.some(({ rule }) => FINAL.includes(rule))) return istio.errors > 0;
  return istio.errors === errors.length && istio.warnings === ours.length - errors.length;
}

/** Formats the object and both results for a failure message. */
export function describe(subject: Subject, istio: unknown, ours: readonly Finding[]): string {
  return [
    `${subject.title}: ${JSON.stringify({ ...subject, title: undefined })}`,
    `  Istio: ${JSON.stringify(istio)}`,
    `  Pinnace: ${JSON.stringify(ours.map(({ rule, message }) => `${rule}: ${message}`))}`,
  ].join("\n");
}

/** Encodes counts as space-separated `errors,warnings` pairs. Zero warnings are omitted. */
export function writeCounts(counts: readonly Count[]): string {
  return counts.map(({ errors, warnings }) =>
    warnings === 0 ? `${errors}` : `${errors},${warnings}`
  ).join(" ");
}

/** Parses the output of {@link writeCounts}. */
export function readCounts(text: string): Count[] {
  return text.trim().split(/\s+/).map((count) => {
    const [errors, warnings] = count.split(",").map(Number);
    return { errors: errors!, warnings: warnings ?? 0 };
  });
}
