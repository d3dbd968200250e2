/**
 * Loads a config once, without a worker.
 *
 * @module
 */
import type { Finding } from "../../../../lib/base/model/finding.ts";
import type { ServiceRecord } from "../../../../lib/base/model/service.ts";
import type { Settings } from "../../../../lib/base/model/settings.ts";
import type { GeneratedResource } from "../../../../lib/base/model/conversion.ts";
import { ConfigReader, type ReaderOptions } from "../../../../lib/core/config/load.ts";
import type { LoadResult } from "../../../../lib/core/config/worker/messages.ts";

export interface Loaded {
  /** The raw result, for `ok`, `usable`, `watch` and `stats`. */
  readonly result: LoadResult;
  /** Every finding, with its line and column. */
  readonly findings: readonly Finding[];
  /** Absent if the config is unusable. */
  readonly settings?: Settings;
  /** The generated resources, in service order. */
  readonly resources: readonly GeneratedResource[];
  readonly services: readonly ServiceRecord[];
}

/** Loads the config at the absolute path `config`. Blocks the thread. */
export function loadOnce(config: string, options: ReaderOptions): Loaded {
  const reader = new ConfigReader(config, options);
  const result = reader.load();
  return {
    result,
    findings: reader.locate(),
    ...(result.settings === undefined ? {} : { settings: result.settings }),
    resources: reader.services.flatMap(({ resources }) => resources),
    services: reader.services.map(({ file, service }) => ({ file, service })),
  };
}
