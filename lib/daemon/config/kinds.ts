/** Registers the source and sink kinds with the configuration schema. */
import { sourceKinds } from "../../config/settings/include.ts";
import { sinkKinds } from "../../config/settings/sinks.ts";
import * as sinks from "../../sinks/mod.ts";
import * as sources from "../../sources/mod.ts";

/** Must be called in each thread before it first reads a configuration. */
export function registerKinds(): void {
  sinkKinds.register(sinks);
  sourceKinds.register(sources);
}
