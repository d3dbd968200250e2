/**
 * Draws docs/reference/performance.svg: latency and memory as services and clients are added.
 *
 * @module
 */
import { type Figure, FIGURES } from "./figures.ts";
import type { Results } from "./report.ts";
import { GROWTH, PINNACE } from "./workloads.ts";

/** The heading of each row of panels. */
const ROWS: Readonly<Record<keyof typeof GROWTH, string>> = {
  services: "Services, with 10 clients",
  streams: "Clients, with 100 services",
};
const COLUMNS: readonly Figure[] = ["file", "cold", "peak"];

/** Sizes in pixels. `bar` is the length of the longest bar of a panel. */
const SIZE = { label: 190, panel: 210, bar: 140, line: 24, gap: 20 };

/** Returns the chart as SVG. Every size in {@link GROWTH} must have a result. */
export function growthChart(results: Results): string {
  const shapes: string[] = [];
  let y = SIZE.line;
  const left = (column: number) => SIZE.label + column * SIZE.panel;
  for (const of of Object.keys(ROWS) as (keyof typeof ROWS)[]) {
    shapes.push(text(10, y, ROWS[of], "heading"));
    shapes.push(...COLUMNS.map((one, at) => text(left(at), y, FIGURES[one].join(", "), "heading")));
    const medianOf = (size: number, figure: Figure) =>
      results[`${of}-${size}`]!.measured[PINNACE]![figure]!.median;
    for (const size of GROWTH[of]) {
      y += SIZE.line;
      shapes.push(text(SIZE.label - 20, y, size.toLocaleString("en"), "size"));
      for (const [at, figure] of COLUMNS.entries()) {
        const most = Math.max(...GROWTH[of].map((one) => medianOf(one, figure)));
        const width = Math.ceil(SIZE.bar * medianOf(size, figure) / most);
        shapes.push(`<rect x="${left(at)}" y="${y - 12}" width="${width}" height="15"/>`);
        shapes.push(
          text(left(at) + width + 6, y, String(Math.round(medianOf(size, figure))), "value"),
        );
      }
    }
    y += SIZE.line + SIZE.gap;
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${left(COLUMNS.length)} ${
      y - SIZE.line
    }">`,
    "<title>Latency and memory by the number of services and clients</title>",
    "<style>text { font: 13px sans-serif; fill: #1f2328 } rect { fill: #2f6fb5 }",
    ".heading { font-weight: bold } .size { text-anchor: end }</style>",
    '<rect width="100%" height="100%" style="fill: white"/>',
    ...shapes,
    "</svg>\n",
  ].join("\n");
}

function text(x: number, y: number, content: string, kind: "heading" | "size" | "value"): string {
  return `<text x="${x}" y="${y}" class="${kind}">${content}</text>`;
}
