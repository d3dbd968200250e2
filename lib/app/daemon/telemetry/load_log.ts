/** Logs configuration loads. */
import type { LoadResult } from "../../../core/config/worker/messages.ts";
import type { Log } from "../../../base/log/log.ts";
import type { ReloadState } from "../config/reloader.ts";

/** Logs the outcome of a load. `serving` is whether anything is published. */
export function logLoad(log: Log, result: LoadResult, state: ReloadState, serving: boolean): void {
  const logger = log.logger("config");
  const { files, filesParsed, services, manifests } = result.stats;
  const fields = {
    files,
    filesParsed,
    services,
    ...(manifests === 0 ? {} : { manifests }),
    ms: Math.round(state.durationMs),
  };
  if (result.ok) return logger.info("loaded", fields);
  const { kept, unfinished, findings } = result;
  if (unfinished && !findings.some(({ severity }) => severity === "error")) return;
  const keptField = kept.length === 0 ? {} : { kept: kept.join(" ") };
  logger.warn(`loaded with errors; ${consequence(result, serving)}`, { ...fields, ...keptField });
}

/** Logs the files that are not used yet because they may still be being written. */
export function logUnfinished(
  log: Log,
  { files, wait }: NonNullable<LoadResult["unfinished"]>,
): void {
  log.logger("config").info("waiting for files that may still be being written or replaced", {
    files: files.join(" "),
    ms: wait,
  });
}

function consequence({ usable, kept }: LoadResult, serving: boolean): string {
  if (usable && kept.length > 0) return "keeping the last good content of these files";
  if (usable) return "rejected entries are not served";
  return serving ? "keeping the published snapshot" : "the configuration is unusable";
}
