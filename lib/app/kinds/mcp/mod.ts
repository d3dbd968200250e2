/** MCP dial-out: pushes to a remote ResourceSink. This is the default kind of sink. */
import type { McpSinkSettings } from "../../../base/model/settings.ts";
import type { Sink } from "../../../core/plugin/sink.ts";

const sink: Sink<McpSinkSettings> = {
  streaming: true,
  run: async (...args) => await (await import("./run.ts")).run(...args),
  diagnose: async (...args) => await (await import("./diagnose.ts")).diagnose(...args),
};

export default sink;
