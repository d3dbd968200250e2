/** Formats findings as SARIF 2.1.0, for code scanning services and editors. */
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import type { ReportedFinding } from "./findings_report.ts";
import { ruleLink, ruleSummary } from "./rule_docs.ts";
import { VERSION } from "../../base/version.ts";

const SCHEMA =
  "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";

/**
 * Returns a SARIF log with one run, keeping the order of the findings. Relative file paths stay
 * relative, and absolute paths become `file:` URLs.
 */
export function sarifLog(findings: readonly ReportedFinding[]): object {
  const rules = [...new Set(findings.map(({ rule }) => rule))].sort();
  return {
    $schema: SCHEMA,
    version: "2.1.0",
    runs: [{
      tool: {
        driver: { name: "Pinnace", semanticVersion: VERSION, rules: rules.map(ruleDescriptor) },
      },
      columnKind: "utf16CodeUnits",
      results: findings.map((finding) => ({
        ruleId: finding.rule,
        ruleIndex: rules.indexOf(finding.rule),
        level: finding.severity,
        message: { text: textOf(finding) },
        ...locationsOf(finding),
      })),
    }],
  };
}

function ruleDescriptor(id: string) {
  const text = ruleSummary(id);
  return { id, shortDescription: { text: `${text}.` }, helpUri: ruleLink(id) };
}

function textOf({ subject, message, hint }: ReportedFinding): string {
  return (subject === undefined ? "" : `${subject}: `) + message +
    (hint === undefined ? "" : `; ${hint}`);
}

function locationsOf({ position, subject }: ReportedFinding) {
  if (position === undefined) return {};
  const { file, line: startLine, column: startColumn } = position;
  const region = startLine === undefined
    ? {}
    : { region: { startLine, ...(startColumn === undefined ? {} : { startColumn }) } };
  const named = subject === undefined
    ? {}
    : { logicalLocations: [{ fullyQualifiedName: subject }] };
  return {
    locations: [{
      physicalLocation: { artifactLocation: { uri: uriOf(file) }, ...region },
      ...named,
    }],
  };
}

/** Converts a file path to a percent-encoded URI reference. */
function uriOf(file: string): string {
  return isAbsolute(file)
    ? pathToFileURL(file).href
    : file.split("/").map(encodeURIComponent).join("/");
}
