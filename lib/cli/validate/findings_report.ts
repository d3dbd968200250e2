/**
 * Findings for programs: the shape of `pinnace validate --format json`. The schema is the source;
 * docs/api/validate.schema.json is made of it.
 *
 * @module
 */
import * as z from "zod";
import { findingSchema } from "../../admin/status_schema.ts";
import type { Finding } from "../../model/finding.ts";
import { ruleLink } from "./rule_docs.ts";

/** The schema of a report. */
export const findingsReportSchema = z.object({
  files: z.int().describe("files read"),
  services: z.int().describe("services in effect"),
  manifests: z.int().describe("objects of manifests in effect"),
  errors: z.int(),
  warnings: z.int(),
  findings: z.array(findingSchema.extend({
    docs: z.string().describe("paragraph on the rule, in the repository of Pinnace"),
  })).describe("by file, line and column"),
});

/** What there is to say of a configuration. */
export type FindingsReport = z.infer<typeof findingsReportSchema>;

/** The report of these findings, in their order. */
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
