/** Reads the settings of a configuration, at a cost that hardly grows with its services. */
import type { Settings } from "../../base/model/settings.ts";
import { findInputs } from "./inputs.ts";
import { MAIN_FILE_LIMIT } from "./load.ts";
import { normaliseSettings } from "./settings/settings.ts";
import { type ReadContext, SourceFile } from "./source_file.ts";

/**
 * Returns the settings of the file or folder at the absolute `path`, or undefined if they have an
 * error. Services, manifests and included files are not checked, so a load may still reject them.
 */
export function readSettings(path: string, context: ReadContext): Settings | undefined {
  const root = findInputs([path], context, MAIN_FILE_LIMIT);
  if ("severity" in root) return undefined;
  const heads = root.files.map((file) => {
    const source = new SourceFile(file, true, { ...context, skipsServices: true });
    source.refresh({ file: MAIN_FILE_LIMIT, left: MAIN_FILE_LIMIT });
    return source.head();
  });
  if (!heads.every(({ ok }) => ok)) return undefined;
  const keys = heads.flatMap(({ settings }) => Object.keys(settings));
  if (new Set(keys).size < keys.length) return undefined;
  const written = Object.assign({}, ...heads.map(({ settings }) => settings));
  return normaliseSettings(written, { hostName: Deno.hostname() });
}
