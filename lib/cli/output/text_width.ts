/**
 * Measures and truncates text in terminal cells. This is separate from `terminal.ts`, which
 * `pinnace run` can load, so that the daemon does not load `string-width`.
 */
import stringWidth from "string-width";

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
  return `${out}…`;
}
