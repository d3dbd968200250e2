/** Formats findings as SARIF 2.1.0, for code scanning services and editors. */
import { isAbsolute, sep } from "node:path";
import { pathToFileURL } from "node:url";
import type { ReportedFinding } from "./findings_report.ts";
import { RULE_DOCS } from "../rules/catalog.ts";
import { plainText, withoutLinks } from "../rules/markdown.ts";
import { VERSION } from "../../../base/util/version.ts";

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

/** The help is embedded, because `helpUri` must be absolute and the manual has no address. */
function ruleDescriptor(id: string) {
  const rule = RULE_DOCS.get(id);
  if (rule === undefined) return { id };
  const text = plainText(rule.markdown);
  return {
    id,
    shortDescription: { text: `${rule.summary}.` },
    fullDescription: { text: text.split("\n\n", 1)[0] },
    help: { text, markdown: withoutLinks(rule.markdown) },
    defaultConfiguration: { level: rule.severity },
  };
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
  const path = file.toWellFormed();
  if (!isAbsolute(path)) return path.split(sep).join("/").replace(/[^/]+/g, encodeURIComponent);
  // URLs may contain characters such as `[` and `|`, which RFC 3986 does not allow in a path.
  return pathToFileURL(path).href.replace(/[^\w\-.~!$&'()*+,;=:@/%]/g, encodeURIComponent);
}
