/**
 * The kinds of source, one line each. The exported name is the key that selects the kind in
 * `include`. The receiver is not a kind: it owns a port and accepts many sources.
 */
export { default as consul } from "../../sources/registries/consul/mod.ts";
export { default as nacos } from "../../sources/registries/nacos/mod.ts";
export { default as xds } from "../../sources/xds/mod.ts";
