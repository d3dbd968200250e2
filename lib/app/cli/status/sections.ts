/** Fits the sections of the status into the height of the terminal. */
import { heightOf, linesWithin } from "../output/text_width.ts";

/** A titled table whose rows can be omitted to save space. */
export interface Section {
  readonly title: string;
  /** The header line. */
  readonly columns: string;
  /** The lines of each row. */
  readonly groups: readonly (readonly string[])[];
}

export interface SectionLayout {
  /** Number of lines available. Unlimited if absent. */
  readonly rows?: number;
  /** The terminal wraps a longer line, which then takes several. Unlimited if absent. */
  readonly width?: number;
  /** A counter that increases over time. Selects the first section if not all of them fit. */
  readonly rotation: number;
  /** Formats the title of a section with the number of omitted rows. */
  readonly titleLine: (title: string, more: number) => string;
}

/** Minimum height of a section: the title, the header and one row. */
const MIN_SECTION_LINES = 3;

/**
 * Returns the head followed by the sections. If they do not fit, the sections share the height
 * equally, and any space that one does not need goes to the others. If even their minimum heights
 * do not fit, the sections rotate.
 */
export function sectionLines(
  head: readonly string[],
  sections: readonly Section[],
  layout: SectionLayout,
): string[] {
  const { rows = Infinity, width, rotation, titleLine } = layout;
  const all = sections.flatMap(({ title, columns, groups }) => [
    ...["", titleLine(title, 0), columns],
    ...groups.flat(),
  ]);
  if (rows === Infinity || heightOf([...head, ...all], width) <= rows) return [...head, ...all];
  const top = truncateLines(
    head,
    Math.max(1, rows - (sections.length > 0 ? MIN_SECTION_LINES + 1 : 0)),
    width,
  );
  const left = rows - heightOf(top, width);
  const fitting = Math.floor(left / MIN_SECTION_LINES);
  const first = fitting < sections.length ? rotation % sections.length : 0;
  const rotated = [...sections.slice(first), ...sections.slice(0, first)];
  const shown = rotated.slice(0, Math.max(1, fitting));
  const shares = sharesOf(shown, left - 2 * shown.length, width);
  return [...top, ...shown.flatMap((one, at) => sharedLines(one, shares[at]!, layout))];
}

/** Returns the number of row lines allotted to each section. */
function sharesOf(sections: readonly Section[], lines: number, width?: number): number[] {
  const needs = sections.map(({ groups }) => heightOf(groups.flat(), width));
  const shares = needs.map(() => 0);
  let left = lines;
  // Allot the smallest section first, so that the others share what it does not use.
  const order = needs.map((_, at) => at).sort((a, b) => needs[a]! - needs[b]!);
  order.forEach((at, done) => {
    shares[at] = Math.min(needs[at]!, Math.floor(left / (order.length - done)));
    left -= shares[at]!;
  });
  return shares;
}

function sharedLines(
  { title, columns, groups }: Section,
  share: number,
  { titleLine, width }: SectionLayout,
): string[] {
  const lines: string[] = [];
  let shown = 0;
  while (heightOf(lines, width) < share && shown < groups.length) {
    lines.push(...linesWithin(groups[shown++]!, share - heightOf(lines, width), width));
  }
  return [titleLine(title, groups.length - shown), columns, ...lines];
}

/** Returns the lines that fit into `limit` rows of a terminal, and counts the others. */
export function truncateLines(
  lines: readonly string[],
  limit: number,
  width?: number,
): readonly string[] {
  if (heightOf(lines, width) <= limit) return lines;
  const shown = linesWithin(lines, Math.max(1, limit - 1), width);
  return [...shown, `… ${lines.length - shown.length} more lines`].slice(0, limit);
}
