/**
 * What the log says of a load of the configuration.
 *
 * @module
 */
import type { LoadResult } from "../../config/worker/messages.ts";
import type { Log } from "../../log/log.ts";
import type { ReloadState } from "../config/reloader.ts";

/** Says how a load went; `serving`: whether anything is published. */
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
  const held = kept.length === 0 ? {} : { kept: kept.join(" ") };
  logger.warn(`loaded with errors; ${consequence(result, serving)}`, { ...fields, ...held });
}

/** Logs which files are not used yet because they may still be being written. */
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
  if (usable && kept.length > 0) return "the last good content of these files stays";
  if (usable) return "what is refused is not served";
  return serving ? "what is published stays" : "nothing of it can be used";
}
