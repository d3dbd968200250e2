/**
 * Fills the generated sections of the documentation, between `<!-- NAME -->` and `<!-- /NAME -->`.
 *
 * @module
 */
import {
  allFigures,
  baselineTable,
  comparisonTable,
  fleetTable,
  machineNote,
  medianTable,
  type Notes,
  type Results,
  type Selection,
  targetTable,
} from "./report.ts";
import { BARE_RELAY, DENO } from "./workloads.ts";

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
  "ready-1000": ["envoyReady", "envoyRestarted", "peak", "resting"],
  "ready-10000": ["envoyReady", "envoyRestarted", "peak", "resting"],
  sotw: ["publish", "cold", "peak"],
  delta: ["publish"],
  connections: ["publish", "cold"],
  mtls: ["publish", "connect", "cold", "reconnect", "reconnectAcked"],
  envoy: ["publish", "cold"],
  grpc: ["cold"],
  named: ["publish", "cold", "restarted"],
  kubernetes: ["first", "edit"],
};

const STORED = "Pinnace stored its translation; istiod parses and translates";
const TRANSLATED = "Pinnace translates all services; the peer's are translated beforehand";
const CHANGE_TRANSLATED = "Pinnace translates the change; the peer's is translated beforehand";
const RENDERED = "Pinnace converts its files; kubectl's manifests are rendered beforehand";

/** The rows of {@link COMPARED} in which one side does work that the other does not. */
const UNEQUAL_WORK: Notes = {
  "ready-1000": { envoyRestarted: STORED },
  "ready-10000": { envoyRestarted: STORED },
  sotw: { peak: "Pinnace parses YAML; the peer loads protobuf" },
  envoy: { publish: CHANGE_TRANSLATED, cold: TRANSLATED },
  grpc: { cold: TRANSLATED },
  named: {
    publish: CHANGE_TRANSLATED,
    cold: TRANSLATED,
    restarted: "Both have loaded translated services beforehand",
  },
  kubernetes: { first: RENDERED, edit: `${RENDERED}, and it applies all again` },
};

const STARTS: Selection = {
  "ready-1000": [
    "envoyAlone",
    "envoyReady",
    "uncachedReady",
    "startCpu",
    "uncachedCpu",
    "peak",
    "uncachedPeak",
  ],
};

const LIMITS: Selection = { idle: ["memory"], mtls: ["connect", "reconnect"], named: ["cold"] };

const TUNNEL: Selection = {
  tunnel: ["roundTrip", "newConnection", "download", "upload", "bulkCpu", "hubMemory", "longLink"],
};

const BULK: Selection = { tunnel: ["download", "upload", "bulkCpu"] };

/** The pages with generated sections, by their path in the repository. */
export const PAGES: Readonly<Record<string, Sections>> = {
  "docs/performance.md": {
    machines: machineNote,
    alone: (results) => medianTable(results, ALONE),
    compared: (results) => comparisonTable(results, COMPARED, UNEQUAL_WORK),
    limits: (results) => baselineTable(results, LIMITS, DENO),
    starts: (results) => medianTable(results, STARTS),
    tunnel: (results) => comparisonTable(results, TUNNEL),
    relay: (results) => baselineTable(results, BULK, BARE_RELAY),
    fleet: fleetTable,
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
