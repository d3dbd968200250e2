/** Output of `pinnace validate --format json`. It generates docs/api/validate.schema.json. */
import * as z from "zod";
import { findingSchema } from "../../admin/status_schema.ts";
import { type Finding, type FlatFinding, flattenFinding } from "../../../base/model/finding.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import { ruleLink } from "./rule_docs.ts";

/** A finding of `validate`. */
export interface ReportedFinding extends Finding {
  /** The kinds of directly served client that it affects. */
  readonly clients?: readonly ViewKind[];
}

/** Schema of `pinnace validate --format json`. */
export const findingsReportSchema = z.object({
  files: z.int().describe("The number of files read."),
  services: z.int().describe("The number of services in effect."),
  manifests: z.int().describe("The number of manifest objects in effect."),
  errors: z.int(),
  warnings: z.int(),
  findings: z.array(findingSchema.extend({
    severity: z.enum(["error", "warning", "note"]).describe(
      "A note is about skipped objects, possible clients, or the keys that a checkout lacks.",
    ),
    clients: z.array(z.enum(["envoy", "grpc", "dubbo"])).readonly().optional().describe(
      "The kinds of directly served client that the finding affects.",
    ),
    docs: z.string().describe(
      "A link to the rule's documentation, relative to the Pinnace repository.",
    ),
  })).describe("The findings, sorted by file, line and column."),
});

/** The result of validating a configuration. */
export type FindingsReport = z.infer<typeof findingsReportSchema>;

/** Builds the report, keeping the order of the findings. */
export function findingsReport(
  findings: readonly ReportedFinding[],
  { files, services, manifests }: {
    readonly files: number;
    readonly services: number;
    readonly manifests: number;
  },
): FindingsReport {
  const count = (wanted: string) => findings.filter(({ severity }) => severity === wanted).length;
  return {
    files,
    services,
    manifests,
    errors: count("error"),
    warnings: count("warning"),
    findings: findings.map(findingJson),
  };
}

/** Flattens a finding's position and adds the link to its rule. */
export function findingJson<Found extends ReportedFinding>(
  finding: Found,
): FlatFinding<Found> & { readonly docs: string } {
  return { ...flattenFinding(finding), docs: ruleLink(finding.rule) };
}
