/**
 * Fills the generated sections of the documentation, between `<!-- NAME -->` and `<!-- /NAME -->`.
 *
 * @module
 */
import {
  allFigures,
  comparisonTable,
  machineNote,
  medianTable,
  type Results,
  type Selection,
  targetTable,
} from "./report.ts";

/** The renderer of each section of a page, by the name in its markers. */
type Sections = Readonly<Record<string, (results: Results) => string>>;

const ALONE: Selection = {
  edit: ["acked"],
  idle: ["memory"],
  start: ["start"],
  wan: ["syncBytes", "resumeTenfold"],
  "idle-files": ["core"],
  checks: ["core"],
  nacos: ["joined"],
  consul: ["joined"],
};

const COMPARED: Selection = {
  "ready-1000": ["envoyReady", "envoyRestarted", "peak"],
  "ready-10000": ["envoyReady", "envoyRestarted", "peak"],
  sotw: ["publish", "cold", "peak", "unasked"],
  delta: ["publish"],
  connections: ["publish", "cold"],
  mtls: ["publish", "connect", "cold"],
  envoy: ["publish", "cold"],
  grpc: ["cold"],
  named: ["publish", "cold", "restarted"],
  kubernetes: ["first", "edit"],
};

const TUNNEL: Selection = {
  tunnel: ["roundTrip", "newConnection", "download", "upload", "bulkCpu", "hubMemory", "longLink"],
};

/** The pages with generated sections, by their path in the repository. */
export const PAGES: Readonly<Record<string, Sections>> = {
  "docs/performance.md": {
    machines: machineNote,
    alone: (results) => medianTable(results, ALONE),
    compared: (results) => comparisonTable(results, COMPARED),
    tunnel: (results) => comparisonTable(results, TUNNEL),
  },
  "docs/contributing/benchmarks.md": { targets: targetTable, figures: allFigures },
};

/** Regenerates the sections in the text of one of {@link PAGES}. Throws if a marker is missing. */
export function withTables(page: string, text: string, results: Results): string {
  for (const [name, render] of Object.entries(PAGES[page]!)) {
    const section = new RegExp(`(?<=<!-- ${name} -->).*?(?=<!-- /${name} -->)`, "s");
    if (!section.test(text)) throw new Error(`${page} lacks the markers of the section "${name}"`);
    text = text.replace(section, () => `\n\n${render(results)}\n\n`);
  }
  return text;
}
