/**
 * `pinnace validate`: checks a configuration and the files that it references, and reports findings
 * by file and line.
 */
import { resolve } from "node:path";
import type { ClientKind } from "../../model/settings.ts";
import { EXIT } from "../exit.ts";
import { clientFindings } from "./client_findings.ts";
import { fileFindings } from "./file_findings.ts";
import { type FindingsReport, findingsReport, type ReportedFinding } from "./findings_report.ts";
import {
  describeFindings,
  describeRemoteSources,
  readConfig,
  withShortPath,
} from "../read_config.ts";
import { ruleLink } from "./rule_docs.ts";
import { sarifLog } from "./sarif.ts";
import { folderOf } from "../../daemon/config/store_path.ts";
import { plural } from "../../base/text.ts";
import { print, safeJson } from "../output/terminal.ts";

export interface ValidateOptions {
  readonly config: string;
  readonly format: "text" | "json" | "sarif";
  /** The kinds of client to check. By default, all that the configuration can serve. */
  readonly as?: readonly ClientKind[];
}

/** Prints the findings. Returns 1 if any is an error, otherwise 0. */
export async function validate({ config, format, as }: ValidateOptions): Promise<number> {
  const read = readConfig(config);
  const { result, written } = read;
  const folder = folderOf(resolve(config));
  const clients = clientFindings(read, folder, as);
  const all = read.withFindings<ReportedFinding>([
    ...await fileFindings(written, folder),
    ...clients.findings,
  ]);
  const findings = all.map(withShortPath);
  const report = findingsReport(findings, result.stats);
  await print(formatReport(findings, report, format), Deno.stdout);
  if (format === "text") await print(describeRules(findings), Deno.stderr);
  await print(describeCounts(report), Deno.stderr);
  await print(clients.remarks.map((line) => `${line}\n`).join(""), Deno.stderr);
  await print(describeRemoteSources(read), Deno.stderr);
  return report.errors === 0 ? EXIT.ok : EXIT.failure;
}

function formatReport(
  findings: readonly ReportedFinding[],
  report: FindingsReport,
  format: ValidateOptions["format"],
): string {
  switch (format) {
    case "text":
      return describeFindings(findings);
    case "json":
      return `${safeJson(report, 2)}\n`;
    case "sarif":
      return `${safeJson(sarifLog(findings), 2)}\n`;
  }
}

/** Lists the documentation link of each rule that has a finding. */
function describeRules(findings: readonly ReportedFinding[]): string {
  const rules = [...new Set(findings.map(({ rule }) => rule))].sort();
  const width = Math.max(...rules.map(({ length }) => length));
  return rules.map((rule) => `[${rule}]`.padEnd(width + 4) + `${ruleLink(rule)}\n`).join("");
}

function describeCounts(report: FindingsReport): string {
  const { files, services, manifests, errors, warnings, findings } = report;
  const counts = `${plural(errors, "error")}, ${plural(warnings, "warning")}`;
  const objects = manifests === 0 ? "" : ` and ${plural(manifests, "manifest object")}`;
  const what = `${plural(services, "service")}${objects} in ${plural(files, "file")}`;
  const notes = findings.length - errors - warnings;
  const direct = notes === 0 ? "" : `; ${plural(notes, "note")}`;
  return `${what}: ${errors + warnings === 0 ? "OK" : counts}${direct}\n`;
}
