/** Registers the source and sink kinds with the configuration schema. */
import { sourceKinds } from "../../../core/config/settings/include.ts";
import { sinkKinds } from "../../../core/config/settings/sinks.ts";
import * as sinks from "../../kinds/sinks.ts";
import * as sources from "../../kinds/sources.ts";

/** Must be called in each thread before it first reads a configuration. */
export function registerKinds(): void {
  sinkKinds.register(sinks);
  sourceKinds.register(sources);
}
