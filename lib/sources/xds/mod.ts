/** The `xds` source, which subscribes to the Istio resources of an MCP-over-xDS server. */
import type { XdsSourceSettings } from "../../base/model/settings.ts";
import type { Source } from "../plugin/source.ts";

const source: Source<XdsSourceSettings> = {
  run: async (...args) => await (await import("./link.ts")).run(...args),
  diagnose: async (...args) => await (await import("./diagnose.ts")).diagnose(...args),
};

export default source;
