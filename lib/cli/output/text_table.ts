/**
 * Lays out text tables and shrinks their columns to fit the terminal. Widths are in terminal cells.
 *
 * @module
 */
import { fit, widthOf } from "./text_width.ts";
import { paint, type Piece, type Style, visible } from "./terminal.ts";

export interface Column {
  readonly title: string;
  /** Minimum width when the table must shrink. If absent, the column never shrinks. */
  readonly least?: number;
}

/** A table cell: plain or styled text, not yet escaped. */
export type Cell = string | Piece;

export interface Layout {
  /** Maximum line width. Unlimited if absent. */
  readonly width?: number;
  readonly colours: boolean;
}

/** Creates a styled cell. The text may be untrusted, because it is escaped during layout. */
export function cell(text: string, style: Style): Piece {
  return { text, style };
}

/** Returns the text of a cell. */
export function textOf(one: Cell): string {
  return typeof one === "string" ? one : one.text;
}

/** Number of spaces between columns. */
const GAP = 2;

/** Returns the width of the table with every column shrunk to its minimum. */
export function leastWidth(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
): number {
  const { shown, natural } = measured(columns, rows.map((row) => row.map(pieceOf)));
  const least = shown.map((at, index) => Math.min(natural[index]!, columns[at]!.least ?? Infinity));
  return least.reduce((sum, one) => sum + one, 0) + GAP * Math.max(0, least.length - 1);
}

/** Returns the lines of a table, header first. Omits columns that are empty in every row. */
export function tableLines(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
  layout: Layout,
): string[] {
  const all = rows.map((row) => row.map(pieceOf));
  const { shown, natural } = measured(columns, all);
  const widths = narrowed(natural, shown.map((at) => columns[at]!.least), layout.width);
  const head = shown.map((at) => cell(columns[at]!.title, "dim"));
  const body = all.map((row) => shown.map((at) => row[at] ?? cell("", "plain")));
  return [head, ...body].map((row) => lineOf(row, widths, layout));
}

/** Joins cells into one line and truncates it to the layout's width. */
export function textLine(pieces: readonly Cell[], { width, colours }: Layout): string {
  let left = width ?? Infinity;
  const out: string[] = [];
  for (const piece of pieces.map(pieceOf)) {
    const text = fit(piece.text, left);
    left -= widthOf(text);
    out.push(paint({ text, style: piece.style }, colours));
    if (text !== piece.text) break;
  }
  return out.join("");
}

/** Returns the indexes and natural widths of the columns that have any content. */
function measured(columns: readonly Column[], rows: readonly (readonly Piece[])[]) {
  const shown = columns.map((_, at) => at).filter((at) => rows.some((row) => row[at]?.text !== ""));
  const natural = shown.map((at) =>
    rows.reduce(
      (most, row) => Math.max(most, widthOf(row[at]?.text ?? "")),
      widthOf(columns[at]!.title),
    )
  );
  return { shown, natural };
}

function pieceOf(one: Cell): Piece {
  return typeof one === "string"
    ? { text: visible(one), style: "plain" }
    : { text: visible(one.text), style: one.style };
}

function lineOf(row: readonly Piece[], widths: readonly number[], layout: Layout): string {
  const pieces: Piece[] = [];
  let space = 0; // Padding is deferred so that lines have no trailing spaces.
  row.forEach(({ text, style }, at) => {
    const shown = fit(text, widths[at]!);
    if (shown !== "") {
      pieces.push(cell(" ".repeat(space), "plain"), { text: shown, style });
      space = 0;
    }
    space += widths[at]! - widthOf(shown) + GAP;
  });
  return textLine(pieces, layout);
}

/** Shrinks the widest shrinkable column until the table fits or all are at their minimum. */
function narrowed(
  natural: readonly number[],
  least: readonly (number | undefined)[],
  width: number | undefined,
): number[] {
  const widths = [...natural];
  if (width === undefined || widths.length === 0) return widths;
  let over = widths.reduce((sum, one) => sum + one, 0) + GAP * (widths.length - 1) - width;
  while (over > 0) {
    let widest = -1;
    widths.forEach((one, at) => {
      if (one <= (least[at] ?? Infinity)) return;
      if (widest < 0 || one > widths[widest]!) widest = at;
    });
    if (widest < 0) break;
    widths[widest]!--;
    over--;
  }
  return widths;
}
