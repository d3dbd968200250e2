/** The text form of an edge's report, on the wire and in storage. */
import { escapeControls } from "../../base/util/display.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import { truncate } from "../../base/util/text.ts";
import { PROBLEM_KINDS, type SiteProblem, type SiteReport } from "../../base/model/fleet.ts";
import type { PrimaryKnowledge } from "../../base/model/primary.ts";
import { readBox } from "../../base/model/tunnel.ts";
import { readFailure } from "./failure_class.ts";
import { readEdition, readFiles } from "./reported_files.ts";
import { fitKeys, readKeys } from "./reported_keys.ts";
import { fitNames, readCount, readHealth, withoutNames } from "./reported_services.ts";

export const MAX_REPORT_BYTES = 8192;
export const MAX_PROBLEMS = 20;

/** In UTF-16 code units. */
export const MAX_MESSAGE = 400;
const MAX_NAME = 200;
/** Longer lists of unhealthy addresses would crowd out other problems. */
const MAX_UNHEALTHY = 5;

const MAX_COUNT = 1_000_000_000;
/** The version becomes a metric label and a filter. */
const VERSION_SYNTAX = /^\w[\w.+-]{0,39}$/;

/**
 * Returns undefined unless the text is a report. Unknown fields are dropped, and a problem of an
 * unknown kind becomes an alert. The result is as {@link boundReport} returns it.
 */
export function parseReport(text: string): SiteReport | undefined {
  if (text.length > MAX_REPORT_BYTES || sizeOf(text) > MAX_REPORT_BYTES) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!isMapping(value)) return undefined;
  const { version, services, counts, problems, omitted, certificateExpires, reach } = value;
  if (typeof version !== "string" || !VERSION_SYNTAX.test(version)) return undefined;
  if (!isMapping(counts) || !Array.isArray(problems)) return undefined;
  const expires = readTime(certificateExpires);
  const box = readBox(value["box"]);
  const health = readHealth(value["health"]);
  const files = readFiles(value["files"]);
  const edition = readEdition(value["edition"]);
  const primaries = readPrimaries(value["primaries"]);
  const keys = readKeys(value["keys"]);
  return boundReport({
    version,
    services: readCount(services),
    ...(expires && { certificateExpires: expires }),
    ...(value["usesTunnel"] === true && { usesTunnel: true }),
    ...(box && { box }),
    ...((reach === "doubtful" || reach === "none") && { reach }),
    ...(value["isActiveElsewhere"] === true && { isActiveElsewhere: true }),
    ...(edition && { edition }),
    counts: {
      configErrors: readCount(counts["configErrors"]),
      blockedObjects: readCount(counts["blockedObjects"]),
      unhealthyEndpoints: readCount(counts["unhealthyEndpoints"]),
      registryOutages: readCount(counts["registryOutages"]),
      alerts: readCount(counts["alerts"]),
    },
    problems,
    omitted: readCount(omitted),
    ...(health && { health }),
    ...(files && { files }),
    ...(primaries && { primaries }),
    ...(keys && { keys }),
  });
}

function readPrimaries(value: unknown): PrimaryKnowledge | undefined {
  if (!isMapping(value)) return undefined;
  return {
    total: readCount(value["total"]),
    confirmed: readCount(value["confirmed"]),
    lacking: readCount(value["lacking"]),
  };
}

/**
 * Returns a report whose JSON fits {@link MAX_REPORT_BYTES}, with errors first and control
 * characters escaped. Problems that are malformed or do not fit are counted in `omitted`. The names
 * of services get the room that the problems leave, and `keys` the rest.
 */
export function boundReport(
  { keys, ...report }: Omit<SiteReport, "problems"> & { readonly problems: readonly unknown[] },
): SiteReport {
  const readable = report.problems.flatMap((problem) => readProblem(problem) ?? []);
  const problems: SiteProblem[] = [];
  const health = report.health && withoutNames(report.health);
  let room = MAX_REPORT_BYTES -
    sizeOf(JSON.stringify({ ...report, problems, omitted: MAX_COUNT, health }));
  for (const problem of errorsFirst(readable).slice(0, MAX_PROBLEMS)) {
    const size = sizeOf(JSON.stringify(problem)) + ",".length;
    if (size > room) break;
    room -= size;
    problems.push(problem);
  }
  const omitted = readCount(report.omitted + report.problems.length - problems.length);
  const named = report.health && { health: fitNames(report.health, room) };
  const bounded = { ...report, problems, omitted, ...named };
  const kept = keys &&
    fitKeys(keys, MAX_REPORT_BYTES - sizeOf(JSON.stringify(bounded)) - ',"keys":'.length);
  return kept ? { ...bounded, keys: kept } : bounded;
}

/** Keeps the order otherwise, except that a failing service goes before any refused object. */
export function errorsFirst(problems: readonly SiteProblem[]): SiteProblem[] {
  const errors = problems.filter(({ severity }) => severity === "error");
  const warnings = problems.filter(({ severity }) => severity !== "error");
  const firstRefusal = errors.findIndex(({ kind }) => kind === "blocked");
  const later = firstRefusal < 0 ? [] : errors.splice(firstRefusal);
  const failing = later.filter(({ kind }) => kind === "health");
  const others = later.filter(({ kind }) => kind !== "health");
  return [...errors, ...failing, ...others, ...warnings];
}

/** Returns a time in the form of `toISOString`, which sorts as text, or undefined if it is none. */
export function readTime(value: unknown): string | undefined {
  const time = typeof value === "string" && /^\d{4}-/.test(value) ? Date.parse(value) : NaN;
  return Number.isNaN(time) ? undefined : new Date(time).toISOString();
}

export function readProblem(value: unknown): SiteProblem | undefined {
  if (!isMapping(value)) return undefined;
  const message = readText(value["message"], MAX_MESSAGE);
  if (message === "") return undefined;
  const subject = readText(value["subject"], MAX_NAME);
  const file = readText(value["file"], MAX_NAME);
  const line = readCount(value["line"]);
  const column = readCount(value["column"]);
  const remedy = readText(value["remedy"], MAX_MESSAGE);
  const failure = readFailure(value["failure"]);
  const unhealthy = [value["unhealthy"]].flat().slice(0, MAX_UNHEALTHY)
    .flatMap((one) => readText(one, MAX_NAME) || []);
  return {
    kind: PROBLEM_KINDS.find((kind) => kind === value["kind"]) ?? "alert",
    severity: value["severity"] === "error" ? "error" : "warning",
    message,
    ...(subject && { subject }),
    ...(file && { file }),
    ...(line > 0 && { line }),
    ...(column > 0 && { column }),
    ...(remedy && { remedy }),
    ...(value["nonePasses"] === true && { nonePasses: true }),
    ...(value["machinesStandIn"] === true && { machinesStandIn: true }),
    ...(failure && { failure }),
    ...(unhealthy.length > 0 && { unhealthy }),
  };
}

export function readText(value: unknown, maxLength: number): string {
  return typeof value === "string" ? truncate(escapeControls(value), maxLength).toWellFormed() : "";
}

function sizeOf(text: string): number {
  return new TextEncoder().encode(text).length;
}
