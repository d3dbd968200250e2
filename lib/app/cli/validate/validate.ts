/**
 * `pinnace validate`: checks configurations and the files that they reference, and reports findings
 * by file and line.
 */
import { resolve } from "node:path";
import { EXIT } from "../exit.ts";
import { processEnvironment } from "../../../core/config/settings/expand.ts";
import { callersOf, type CheckedKind } from "./audiences.ts";
import { contentFindings } from "./content_findings.ts";
import { fileFindings, healthCheckFindings } from "./file_findings.ts";
import { type FindingsReport, findingsReport, type ReportedFinding } from "./findings_report.ts";
import {
  describeFindings,
  describeRemoteSources,
  readConfig,
  withShortPath,
} from "../read_config.ts";
import { rulesHint } from "./rule_docs.ts";
import { inputName } from "../input/paths.ts";
import { plural } from "../../../base/util/text.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { print, safeJson } from "../output/terminal.ts";

export interface ValidateOptions {
  /** Each is checked as a configuration of its own. */
  readonly configs: readonly string[];
  readonly format: "text" | "json" | "sarif";
  /** Whether warnings fail the command too. */
  readonly strict?: boolean;
  /** The kinds of client to check. By default, sidecars and those that the configuration names. */
  readonly as?: readonly CheckedKind[];
}

/** The result for one configuration. */
interface Checked {
  readonly name: string;
  readonly findings: readonly ReportedFinding[];
  readonly report: FindingsReport;
  /** Lines on what was not checked. */
  readonly remarks: string;
}

/** Prints the findings. Returns 1 if any is an error or, with `strict`, a warning; otherwise 0. */
export async function validate(
  { configs, format, strict = false, as }: ValidateOptions,
): Promise<number> {
  const all: Checked[] = [];
  for (const config of new Map(configs.map((one) => [resolve(inputName(one)), one])).values()) {
    all.push(await check(config, as));
  }
  const findings = distinctFindings(all);
  const sum = (key: "files" | "services" | "manifests") =>
    all.reduce((total, { report }) => total + report[key], 0);
  const totals = { files: sum("files"), services: sum("services"), manifests: sum("manifests") };
  const report = findingsReport(findings, totals);
  await print(await formatReport(findings, report, format), Deno.stdout);
  if (format === "text") await print(rulesHint(findings.map(({ rule }) => rule)), Deno.stderr);
  for (const { name, report, remarks } of all) {
    const prefix = all.length === 1 ? "" : `${escapeControls(name)}: `;
    await print(prefix + describeCounts(report, strict) + remarks, Deno.stderr);
  }
  const faults = report.errors + (strict ? report.warnings : 0);
  return faults === 0 ? EXIT.ok : EXIT.failure;
}

async function check(config: string, as: ValidateOptions["as"]): Promise<Checked> {
  const read = readConfig(config, processEnvironment, callersOf(as));
  const { result, written, folder } = read;
  const content = await contentFindings(read, as);
  const findings = read.withFindings<ReportedFinding>([
    ...await fileFindings(written, folder, { mayBeCheckout: true }),
    ...await healthCheckFindings(read),
    ...content.findings,
  ]).map(withShortPath);
  return {
    name: inputName(config),
    findings,
    report: findingsReport(findings, result.stats),
    remarks: content.remarks.map((line) => `${line}\n`).join("") +
      describeRemoteSources(read),
  };
}

/** Configurations may share an included file, whose findings are listed only for the first. */
function distinctFindings(all: readonly Checked[]): readonly ReportedFinding[] {
  const earlier = new Set<string>();
  const keyOf = (finding: ReportedFinding) => describeFindings([finding]);
  return all.flatMap(({ findings }) => {
    const added = findings.filter((one) => one.position === undefined || !earlier.has(keyOf(one)));
    for (const finding of added) earlier.add(keyOf(finding));
    return added;
  });
}

async function formatReport(
  findings: readonly ReportedFinding[],
  report: FindingsReport,
  format: ValidateOptions["format"],
): Promise<string> {
  switch (format) {
    case "text":
      return describeFindings(findings);
    case "json":
      return `${safeJson(report, 2)}\n`;
    case "sarif":
      return `${safeJson((await import("./sarif.ts")).sarifLog(findings), 2)}\n`;
  }
}

function describeCounts(report: FindingsReport, strict: boolean): string {
  const { files, services, manifests, errors, warnings, findings } = report;
  const refusal = strict && warnings > 0 ? ", which --strict does not allow" : "";
  const counts = `${plural(errors, "error")}, ${plural(warnings, "warning")}${refusal}`;
  const objects = manifests === 0 ? "" : ` and ${plural(manifests, "manifest object")}`;
  const what = `${plural(services, "service")}${objects} in ${plural(files, "file")}`;
  const notes = findings.length - errors - warnings;
  const direct = notes === 0 ? "" : `; ${plural(notes, "note")}`;
  return `${what}: ${errors + warnings === 0 ? "OK" : counts}${direct}\n`;
}
