/** Formats a preview for a terminal, and as Markdown for a comment on a pull request. */
import { escapeControls } from "../../../base/util/display.ts";
import { plural } from "../../../base/util/text.ts";
import { objectLines } from "../diff/text.ts";
import { createStyler, type Styler } from "../output/terminal.ts";
import type { PreviewedSite, PreviewProblem, PreviewReport } from "./report.ts";

const RESULTS: Readonly<Record<PreviewedSite["result"], string>> = {
  fails: "fails",
  changes: "would change",
  unconfirmed: "has not confirmed these files, but no known object would change",
  unchanged: "no change",
};

/** GitHub refuses a comment of more than 65,536 characters. */
const MAX_COMMENT = 60_000;

export function previewText(report: PreviewReport, colours: boolean): string {
  const styled = createStyler(colours);
  const sites = report.sites.flatMap((site) => [
    styled(`${escapeControls(site.name)}: ${RESULTS[site.result]}`, "bold"),
    ...siteLines(site, styled).map((line) => `  ${line}`),
  ]);
  return [...sites, "", totalsOf(report), ""].join("\n");
}

/** Whatever comes from a file is in a code block, where it can neither format nor mention anyone. */
export function previewMarkdown(report: PreviewReport): string {
  const parts = [`**Pinnace preview:** ${totalsOf(report)}`];
  let room = MAX_COMMENT;
  for (const site of report.sites.filter(({ result, note }) => result !== "unchanged" || note)) {
    const all = [
      `${escapeControls(site.name)}: ${RESULTS[site.result]}`,
      ...siteLines(site, createStyler(false)).map((line) => `  ${line}`),
    ];
    const longest = all.flatMap((line) => line.match(/`+/g) ?? [])
      .reduce((length, run) => Math.max(length, run.length), 2);
    const fence = "`".repeat(longest + 1);
    room -= 2 * fence.length + "text\n\n\n".length;
    const lines = all.filter((line) => (room -= line.length + 1) >= 0);
    if (lines.length > 0) parts.push([`${fence}text`, ...lines, fence].join("\n"));
    if (room >= 0) continue;
    parts.push("The rest is too long for a comment. Run the command without `--format markdown`.");
    break;
  }
  return `${parts.join("\n\n")}\n`;
}

function siteLines(site: PreviewedSite, styled: Styler): string[] {
  const { problems, warnings, services, unknown, note } = site;
  return [
    ...note === undefined ? [] : [styled(`note: ${note}`, "dim")],
    ...problems.flatMap((one) => problemLines(one, (text) => styled(`! ${text}`, "bad"))),
    ...warnings.flatMap((one) =>
      problemLines(one, (text) => styled(`warning: ${text} [${one.code}]`, "warn"))
    ),
    ...services.flatMap(({ name, objects }) => [
      name === undefined ? "other objects" : `service ${escapeControls(name)}`,
      ...objects.flatMap((one) => objectLines(one, styled, false)).map((line) => `  ${line}`),
    ]),
    ...unknown.map((one) => styled(`? not known: ${escapeControls(one)}`, "dim")),
  ];
}

function problemLines(
  { file, line, column, object, message, remedy }: PreviewProblem,
  headline: (text: string) => string,
): string[] {
  const place = [file, line, column].filter(Boolean).join(":");
  const text = [place, object, message].filter(Boolean).join(": ");
  return [
    headline(escapeControls(text)),
    ...remedy === undefined ? [] : [`    ${escapeControls(remedy)}`],
  ];
}

function totalsOf({ ok, sites }: PreviewReport): string {
  const count = (result: PreviewedSite["result"]): number =>
    sites.filter((one) => one.result === result).length;
  const totals = `${plural(sites.length, "site")}: ${count("fails")} failing, ` +
    `${count("changes") + count("unconfirmed")} to change, ${count("unchanged")} unchanged`;
  if (ok || count("fails") > 0) return totals;
  const hasWarning = sites.some(({ warnings }) => warnings.length > 0);
  return `${totals}; --strict fails on ${
    hasWarning ? "warnings" : "what is not known of the services"
  }`;
}
