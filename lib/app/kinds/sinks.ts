/** The kinds of sink, one line each. The exported name is the kind's key in `sinks`. */
export { default as kubernetes } from "../../kubernetes/sink/mod.ts";
export { default as mcp } from "./mcp/mod.ts";
