/** Formats the findings in the status. Run-time findings are listed, because `validate` lacks them. */
import type { Status } from "../../admin/status.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { plural } from "../../../base/util/text.ts";
import { type Cell, cell, type Column } from "../output/text_table.ts";

type Findings = Status["findings"];

/** The run-time findings that are listed without `--verbose`. */
const MAX_LISTED = 5;

export const FINDING_COLUMNS: readonly Column[] = [
  { title: "SEVERITY" },
  { title: "RULE" },
  { title: "SUBJECT", minWidth: 16 },
  { title: "MESSAGE", minWidth: 80 },
];

/** Summarizes the findings of the configuration. `when` describes its last load, if known. */
export function configLine({ findings, config }: Status, when: string | undefined): Cell[] {
  const own = findings.filter(({ runtime }) => !runtime);
  if (own.length === 0) return when === undefined ? [] : [when, ": ", cell("OK", "good")];
  // An older instance does not report its path.
  const command = config && `run \`${plainCommand("validate", "--config", config)}\``;
  const advice = own.some(isError) ? `; ${command ?? "validate its files"}` : "";
  return [when ?? "findings", ": ", ...counts(own), advice];
}

/** Summarizes the run-time findings, if there are any. */
export function runtimeLine(findings: Findings, verbose: boolean): Cell[] {
  const all = findings.filter(({ runtime }) => runtime);
  if (all.length === 0) return [];
  const advice = verbose || all.length <= MAX_LISTED ? "" : "; --verbose lists all";
  return ["run-time findings: ", ...counts(all), advice];
}

/** Lists errors first. Within a severity, every rule gets a row before any gets a second one. */
export function findingRows(findings: Findings, verbose: boolean): Cell[][] {
  const byRule = Map.groupBy(
    findings.filter(({ runtime }) => runtime),
    ({ severity, rule }) => `${severity} ${rule}`,
  );
  const ranked = [...byRule.values()].flatMap((all) => all.map((one, rank) => ({ ...one, rank })))
    .sort((a, b) => Number(isError(b)) - Number(isError(a)) || a.rank - b.rank);
  return ranked.slice(0, verbose ? Infinity : MAX_LISTED).map((one) => [
    cell(one.severity, isError(one) ? "bad" : "warn"),
    one.rule,
    one.subject ?? one.file ?? "",
    one.hint === undefined ? one.message : `${one.message}; ${one.hint}`,
  ]);
}

function counts(findings: Findings): Cell[] {
  const errors = findings.filter(isError).length;
  const warnings = findings.length - errors;
  return [
    cell(plural(errors, "error"), errors > 0 ? "bad" : "plain"),
    ", ",
    cell(plural(warnings, "warning"), warnings > 0 ? "warn" : "plain"),
  ];
}

function isError({ severity }: Findings[number]): boolean {
  return severity === "error";
}
