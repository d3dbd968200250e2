/** Builds the parts of a {@link LoadResult} that do not depend on earlier loads. */
import type { Finding } from "../../base/model/finding.ts";
import type { Decision } from "./decide.ts";
import { hashOf } from "./files/digest.ts";
import type { FileEndings } from "./files/endings.ts";
import { CUT_OFF } from "./truncation.ts";
import type { LoadResult, LoadStats } from "./worker/messages.ts";

/** Returns the result of a load that produced no configuration. */
export function unusableResult(
  id: number,
  findings: readonly Finding[],
  watch: readonly string[],
  { files = 0, filesParsed = 0, totalMs = 0 }: Partial<LoadStats> = {},
): LoadResult {
  return {
    kind: "loaded",
    id,
    ok: false,
    usable: false,
    full: false,
    findings,
    kept: [],
    changes: [],
    causes: [],
    watch,
    stats: { files, filesParsed, services: 0, manifests: 0, parseMs: totalMs, totalMs },
  };
}

export function unfinishedOf({ unfinished }: Decision): Pick<LoadResult, "unfinished"> {
  if (unfinished.size === 0) return {};
  const files = Array.from(unfinished.keys(), ({ name }) => name);
  return { unfinished: { files, wait: Math.ceil(Math.min(...unfinished.values())) } };
}

/** Lists the inputs that failed to load and have no last good content. */
export function lackingOf({ refused, includeFailed }: Decision): Pick<LoadResult, "lacking"> {
  const files = refused.filter(({ effective }) => effective === undefined).map(({ name }) => name);
  const lacking = includeFailed ? [...files, "`include`"] : files;
  return lacking.length === 0 ? {} : { lacking };
}

/** Call it after the decision has been committed. */
export function endingsOf({ present, refused, findings }: Decision): FileEndings {
  const unended = present.filter(({ hadNewline }) => !hadNewline);
  const refusals = findings.filter(({ rule }) => rule === CUT_OFF);
  const paths = new Set(refusals.map(({ position }) => position?.file));
  const cutOff = refused.filter(({ path }) => paths.has(path));
  return {
    unended: unended.map(({ name }) => name),
    refused: cutOff.map(({ name, bytes }) => ({ name, hash: hashOf(bytes!) })),
  };
}
