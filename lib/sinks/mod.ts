/**
 * The kinds of sink, one line each. The exported name is the key that selects the kind in `sinks`.
 */
export { default as mcp } from "./mcp/mod.ts";
