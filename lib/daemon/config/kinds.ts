/**
 * Makes the registered sources and sinks known to the configuration schema.
 *
 * @module
 */
import { sourceKinds } from "../../config/settings/include.ts";
import { sinkKinds } from "../../config/settings/sinks.ts";
import * as sinks from "../../sinks/mod.ts";
import * as sources from "../../sources/mod.ts";

/** Call it before a thread first reads a configuration. */
export function registerKinds(): void {
  sinkKinds.register(sinks);
  sourceKinds.register(sources);
}
