/** Formats a preview for a terminal, and as Markdown for a comment on a pull request. */
import { keyOf } from "../../../base/model/blocks.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import { headlineOf } from "../../admin/description/text.ts";
import { changedIn, type ObjectChanges } from "../diff/report.ts";
import { type Layout, objectLines, serviceLines, withoutExplained } from "../diff/text.ts";
import { createStyler, type Styler } from "../output/terminal.ts";
import type { PreviewedSite, PreviewProblem, PreviewReport } from "./report.ts";

const RESULTS: Readonly<Record<PreviewedSite["result"], string>> = {
  fails: "fails",
  changes: "would change",
  unconfirmed: "has not confirmed these files; no known service would change, " +
    "but settings such as a sink's address are not compared",
  unchanged: "no change",
};

/** GitHub refuses a comment of more than 65,536 characters. */
const MAX_COMMENT = 60_000;

/** The part of a comment for what is not known, in characters. */
const MAX_UNKNOWN = 4000;

/** The sites that are named for one such gap. */
const MAX_NAMED = 5;

export function previewText(report: PreviewReport, { colours, verbose }: Layout): string {
  const styled = createStyler(colours);
  const sites = report.sites.flatMap((site) => {
    const unknown = site.unknown.map((one) => styled(`? not known: ${escapeControls(one)}`, "dim"));
    const lines = [...siteLines(site, styled, verbose), ...unknown];
    return [styled(titleOf(site), "bold"), ...lines.map((line) => `  ${line}`)];
  });
  const headline = changesOf(report);
  return [...headline ? [headline, ""] : [], ...sites, "", totalsOf(report), ""].join("\n");
}

/** Whatever comes from a file is in a code block, where it can neither format nor mention anyone. */
export function previewMarkdown(report: PreviewReport, verbose: boolean): string {
  const shown = report.sites.filter(({ result, note }) => result !== "unchanged" || note);
  const changes = shown
    .flatMap((site) => ["", titleOf(site), ...siteLines(site, createStyler(false), verbose)]);
  const unknown = Map.groupBy(
    shown.flatMap(({ name, unknown }) => unknown.map((text) => ({ name, text }))),
    ({ text }) => text,
  );
  const doubts = Array.from(
    unknown,
    ([text, sites]) =>
      escapeControls(`${listFirst(sites.map(({ name }) => name), MAX_NAMED)}: ${text}`),
  );
  const parts = [
    `**Pinnace preview:** ${verdictOf(report)}`,
    ...codeBlock("diff", changes.slice(1), MAX_COMMENT - MAX_UNKNOWN),
    totalsOf(report),
    ...doubts.length === 0 ? [] : [
      "<details><summary>What the preview cannot know</summary>",
      ...codeBlock("text", doubts, MAX_UNKNOWN),
      "</details>",
    ],
  ];
  return `${parts.join("\n\n")}\n`;
}

/** A failing site's edits may be missing from the changes, so none does not mean "no change". */
function verdictOf(report: PreviewReport): string {
  const changes = changesOf(report);
  if (report.ok) return changes || "no service would change";
  return changes ? `**fails**; ${changes}` : "**fails**";
}

/** Returns paragraphs of about `room` characters at most. No line can end the block. */
function codeBlock(language: string, all: readonly string[], room: number): string[] {
  const longest = all.flatMap((line) => line.match(/`+/g) ?? [])
    .reduce((length, run) => Math.max(length, run.length), 2);
  const fence = "`".repeat(longest + 1);
  let left = room - 2 * fence.length;
  const lines = all.filter((line) => (left -= line.length + 1) >= 0);
  return [
    ...lines.length > 0 ? [[fence + language, ...lines, fence].join("\n")] : [],
    ...lines.length < all.length
      ? ["The rest is too long for a comment. Run the command without `--format markdown`."]
      : [],
  ];
}

function titleOf({ name, result }: PreviewedSite): string {
  return `${escapeControls(name)}: ${RESULTS[result]}`;
}

function siteLines(site: PreviewedSite, styled: Styler, verbose: boolean): string[] {
  const { problems, warnings, changes, note } = site;
  return [
    ...note === undefined ? [] : [styled(`note: ${note}`, "dim")],
    ...problems.flatMap((one) => problemLines(one, (text) => styled(`! ${text}`, "bad"))),
    ...serviceLines(changes, styled),
    ...objectsOf(site, verbose).flatMap((one) => objectLines(one, styled, false)),
    ...warnings.flatMap((one) =>
      problemLines(one, (text) => styled(`warning: ${text} [${one.code}]`, "warn"))
    ),
  ];
}

function objectsOf({ services, changes }: PreviewedSite, verbose: boolean): ObjectChanges[] {
  const all = services.flatMap(({ objects }) => objects);
  return verbose ? all : withoutExplained(all, changes);
}

function changesOf({ sites }: PreviewReport): string {
  const others = new Set(sites.flatMap((site) => changedIn(objectsOf(site, false)).map(keyOf)));
  return headlineOf(sites.flatMap(({ changes }) => changes), others.size);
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
