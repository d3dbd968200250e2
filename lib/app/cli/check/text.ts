/** The text output of `pinnace check`. */
import { plural } from "../../../base/util/text.ts";
import type { CheckStep } from "../../../core/plugin/diagnosis/step.ts";
import { createStyler, type Style } from "../output/terminal.ts";
import { type EntryReport, passes } from "./report.ts";

type Label = readonly [text: string, style: Style];

const STATUSES: Readonly<Record<CheckStep["status"], Label>> = {
  ok: ["ok", "good"],
  failed: ["FAILED", "bad"],
  warning: ["warning", "warn"],
  unverified: ["unverified", "warn"],
};

const REMEDY_LABELS: Readonly<Partial<Record<CheckStep["status"], string>>> = {
  ok: "Hint",
  unverified: "To verify",
};

type Verdict = EntryReport["result"] | "warned";

const RESULTS: Readonly<Record<Verdict, Label>> = {
  passed: ["passed", "good"],
  warned: ["in doubt", "warn"],
  failed: ["failed", "bad"],
  unchecked: ["not checked", "warn"],
};

const ACRONYMS: ReadonlyMap<string, string> = new Map([
  ["dns", "DNS"],
  ["tcp", "TCP"],
  ["tls", "TLS"],
  ["crds", "CRDs"],
]);

const [STATUS_WIDTH, STEP_WIDTH] = ["unverified".length, "authentication".length];

/** Says "passed" only of an entry without a warning that also allows the exit code 0. */
export function verdictOf(report: EntryReport, strict: boolean): Verdict {
  if (report.result !== "passed") return report.result;
  if (!passes(report, strict)) return "failed";
  return report.steps.some(({ status }) => status === "warning") ? "warned" : "passed";
}

/** Returns the block of one sink or source, followed by an empty line. */
export function describeEntry(
  report: Omit<EntryReport, "role"> & { readonly role: string },
  colours: boolean,
  result: Verdict = report.result,
): string {
  const { role, name, kind, address = kind, advice = [] } = report;
  const steps = [...report.steps, ...advice];
  const style = createStyler(colours);
  const failure = steps.find(({ status }) => status === "failed");
  const [verdict, verdictStyle] = RESULTS[result];
  const isInName = name.endsWith(address) || name.startsWith(`${address}://`);
  const lines = [
    `${style(`${role} ${name}${isInName ? "" : ` (${address})`}`, "bold")}: ` +
    style(failure ? `${verdict} at ${nameOf(failure)}` : verdict, verdictStyle),
  ];
  steps.forEach((step, at) => {
    if (step.address !== undefined && step.address !== steps[at - 1]?.address) {
      lines.push(`  ${style(`${step.address}:`, "bold")}`);
    }
    if (step === advice[0]) lines.push(`  ${style("Advice, which changes no result:", "bold")}`);
    const [status, statusStyle] = STATUSES[step.status];
    const rest = `${nameOf(step).padEnd(STEP_WIDTH)}  ${step.detail}`;
    lines.push(`  ${style(status.padEnd(STATUS_WIDTH), statusStyle)}  ${style(rest, "plain")}`);
    if (step.remedy === undefined) return;
    const label = REMEDY_LABELS[step.status] ?? "Remedy";
    lines.push(`  ${" ".repeat(STATUS_WIDTH)}  ${style(`${label}: ${step.remedy}`, "bold")}`);
  });
  return `${lines.join("\n")}\n\n`;
}

/** Returns the last line. `errors` counts those of the configuration. */
export function describeTotals(
  reports: readonly EntryReport[],
  errors: number,
  strict: boolean,
): string {
  const broken = errors > 0 ? [`the configuration has ${plural(errors, "error")}`] : [];
  if (reports.length === 0) {
    const none = "the configuration has no sinks or remote sources" +
      (strict ? ", which --strict does not allow" : "");
    return `nothing was checked: ${broken[0] ?? none}\n`;
  }
  const results = Object.entries(RESULTS).flatMap(([result, [label]]) => {
    const { length } = reports.filter((report) => verdictOf(report, strict) === result);
    return length === 0 ? [] : [`${length} ${label}`];
  });
  const count = (status: CheckStep["status"]) =>
    reports.flatMap(({ steps }) => steps).filter((step) => step.status === status).length;
  const doubts = [
    ...(count("warning") > 0 ? [plural(count("warning"), "warning")] : []),
    ...(count("unverified") > 0 ? [`${plural(count("unverified"), "step")} unverified`] : []),
  ].join(", ");
  const note = doubts === "" ? [] : [strict ? `${doubts}, which --strict does not allow` : doubts];
  return `${[results.join(", "), ...note, ...broken].join("; ")}\n`;
}

function nameOf({ step }: CheckStep): string {
  return ACRONYMS.get(step) ?? step;
}
