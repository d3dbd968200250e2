/** Output of `pinnace validate --format json`. It generates docs/api/validate.schema.json. */
import * as z from "zod";
import { findingSchema } from "../../admin/status_schema.ts";
import type { Finding } from "../../model/finding.ts";
import { ruleLink } from "./rule_docs.ts";

/** Schema of `pinnace validate --format json`. */
export const findingsReportSchema = z.object({
  files: z.int().describe("The number of files read."),
  services: z.int().describe("The number of services in effect."),
  manifests: z.int().describe("The number of manifest objects in effect."),
  errors: z.int(),
  warnings: z.int(),
  findings: z.array(findingSchema.extend({
    docs: z.string().describe(
      "A link to the rule's documentation, relative to the Pinnace repository.",
    ),
  })).describe("The findings, sorted by file, line and column."),
});

/** The result of validating a configuration. */
export type FindingsReport = z.infer<typeof findingsReportSchema>;

/** Builds the report, keeping the order of the findings. */
export function findingsReport(
  findings: readonly Finding[],
  { files, services, manifests }: {
    readonly files: number;
    readonly services: number;
    readonly manifests: number;
  },
): FindingsReport {
  const errors = findings.filter(({ severity }) => severity === "error").length;
  return {
    files,
    services,
    manifests,
    errors,
    warnings: findings.length - errors,
    findings: findings.map(({ position, path: _, ...rest }) => ({
      ...rest,
      ...position,
      docs: ruleLink(rest.rule),
    })),
  };
}
