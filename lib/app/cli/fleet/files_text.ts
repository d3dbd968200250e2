/** The text output of `pinnace fleet --files`. */
import { listFirst } from "../../../base/util/text.ts";
import type { FileComparison } from "../../../sites/fleet/file_comparison.ts";
import { MESSAGE_WIDTH, paragraphLines } from "../output/paragraph.ts";
import type { Style } from "../output/terminal.ts";
import {
  type Cell,
  cell,
  type Column,
  type TableLayout,
  tableLines,
  textLine,
} from "../output/text_table.ts";
import type { ComparedFleet, Lack } from "./files.ts";
import { stateCell, versionCell } from "./text.ts";

const COLUMNS: readonly Column[] = [
  { title: "SITE", minWidth: 20 },
  { title: "VERSION", minWidth: 9 },
  { title: "STATE" },
  { title: "FILES" },
];

const STYLES: Readonly<Record<FileComparison["state"], Style>> = {
  "current": "good",
  "differ": "bad",
  "not known": "warn",
  "no folder": "dim",
};

/** The sites that a line of progress names. */
const MAX_NAMED = 3;

export function filesLines(
  { sites, foldersWithoutSite }: Pick<ComparedFleet, "sites" | "foldersWithoutSite">,
  layout: TableLayout,
): string[] {
  const rows: Cell[][] = [
    ...foldersWithoutSite.map((name) => [
      name,
      "-",
      cell("no such site", "bad"),
      filesCell("not known"),
    ]),
    ...sites.map((site) => [
      site.name,
      versionCell(site),
      stateCell(site),
      filesCell(site.files.state),
    ]),
  ];
  return rows.length === 0 ? ["No site matches."] : tableLines(COLUMNS, rows, layout);
}

/** Gives each cause one paragraph, after the names of all sites that have it. */
export function lackLines(waitingFor: readonly Lack[], indent = ""): string[] {
  const byCause = Map.groupBy(waitingFor, ({ lacks }) => lacks);
  return [...byCause].flatMap(([lacks, alike]) => {
    const names = alike.map(({ name }) => name).join(", ");
    return paragraphLines(`${names}: ${lacks}`, MESSAGE_WIDTH, indent);
  });
}

/** Returns a warning for the sites that have loaded their files, but do not apply all of them. */
export function restartLines(sites: ComparedFleet["sites"]): string[] {
  const waiting = sites.flatMap(({ name, files: { needsRestart } }) => {
    const keys = needsRestart?.map((key) => `\`${key}\``).join(", ");
    return keys ? [{ name, lacks: `restart the edge to apply the change of ${keys}` }] : [];
  });
  if (waiting.length === 0) return [];
  return ["warning: some settings are loaded, but not in effect:", ...lackLines(waiting, "  ")];
}

export function noteLines(sites: ComparedFleet["sites"]): string[] {
  const noted = sites.flatMap(({ name, files: { note } }) => note ? [{ name, lacks: note }] : []);
  return noted.length === 0
    ? []
    : ["note: some sites are not waited for:", ...lackLines(noted, "  ")];
}

export function progressLine(waitingFor: readonly Lack[]): string {
  const { lacks } = waitingFor[0]!;
  const names = waitingFor.filter((one) => one.lacks === lacks).map(({ name }) => name);
  const others = waitingFor.length - names.length;
  const more = others > 0 ? ` (and ${others} more)` : "";
  const line = `waiting: ${listFirst(names, MAX_NAMED)}: ${lacks.split("; ")[0]}${more}`;
  return textLine([line], { colours: false, width: MESSAGE_WIDTH });
}

function filesCell(state: FileComparison["state"]): Cell {
  return cell(state, STYLES[state]);
}
