/** Asks the loader whether a site's edge would refuse valid files as an edit of those that it runs. */
import { keyOf } from "../../../base/model/blocks.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { FileSummary } from "../../../base/model/fleet.ts";
import type { ShownObject } from "../../../base/model/preview.ts";
import { SummarizedFiles } from "../../../core/config/file_summary.ts";
import { processEnvironment } from "../../../core/config/settings/expand.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { mappings } from "../../../kubernetes/sink/live/spec_summary.ts";
import { FILE_REMEDIES } from "../../../sites/fleet/remedies.ts";
import { readConfig } from "../read_config.ts";
import { lostBy } from "./pushes.ts";

export interface EditRefusals {
  readonly certain: readonly Finding[];
  /** The refusals that depend on a file for which the edge has reported no summary. */
  readonly possible: readonly Finding[];
}

/** `files` is the result of the main file at `path`, and `served` has the site's objects. */
export function refusalsOf(
  path: string,
  files: Snapshot,
  served: readonly ShownObject[],
  summaries: readonly FileSummary[] | undefined,
): EditRefusals {
  // A site that has never connected has no files to compare with.
  if (summaries === undefined && served.length === 0) return { certain: [], possible: [] };
  const endpoints = new Map(served.map((one) => [keyOf(one), mappings(one.spec.endpoints).length]));
  const earlier = new SummarizedFiles(summaries, {
    lostKinds: new Set(lostBy(files, served).map(({ kind }) => kind)),
    endpointsOf: (key) => endpoints.get(key),
  });
  const { findings } = readConfig(path, processEnvironment, [], earlier);
  const { certain = [], possible = [] } = Object.groupBy(
    findings.filter(({ hint = "" }) => FILE_REMEDIES.includes(hint)),
    ({ position }) => earlier.unknown.has(position!.file) ? "possible" : "certain",
  );
  return { certain, possible };
}
