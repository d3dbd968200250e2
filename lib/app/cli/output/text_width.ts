/**
 * Measures and truncates text in terminal cells. This is separate from `terminal.ts`, which
 * `pinnace run` can load, so that the daemon does not load `string-width`.
 */
import stringWidth from "string-width";
import { sliceOutsideCommand } from "../../../base/util/text.ts";

const GRAPHEMES = new Intl.Segmenter();

/** Returns the number of terminal cells that the text occupies. */
export function widthOf(text: string): number {
  return stringWidth(text);
}

/** Truncates the text to at most `cells` cells, between graphemes, and marks the cut with `…`. */
export function truncateToWidth(text: string, cells: number): string {
  if (widthOf(text) <= cells) return text;
  if (cells <= 0) return "";
  let out = "";
  let width = 0;
  for (const { segment } of GRAPHEMES.segment(text)) {
    width += widthOf(segment);
    if (width > cells - 1) break;
    out += segment;
  }
  return `${sliceOutsideCommand(text, out.length)}…`;
}

/** Returns the number of rows that the lines take on a terminal that wraps them at `width`. */
export function heightOf(lines: readonly string[], width = Infinity): number {
  const rowsOf = (line: string): number => Math.max(1, Math.ceil(widthOf(line) / width));
  return lines.reduce((sum, line) => sum + rowsOf(line), 0);
}

/** Returns the first lines that fit whole into `rows` rows of a terminal. */
export function linesWithin(lines: readonly string[], rows: number, width?: number): string[] {
  let left = rows;
  const end = lines.findIndex((line) => (left -= heightOf([line], width)) < 0);
  return lines.slice(0, end < 0 ? undefined : end);
}
