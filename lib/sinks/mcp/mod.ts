/**
 * MCP dial-out: pushes to a remote ResourceSink. It is the kind of an entry that names no other.
 *
 * @module
 */
import type { McpSinkSettings } from "../../model/settings.ts";
import type { Sink } from "../../plugin/sink.ts";

const sink: Sink<McpSinkSettings> = {
  streaming: true,
  run: async (...args) => await (await import("./dialer.ts")).run(...args),
};

export default sink;
