/** The `nacos` source: the services of a Nacos registry, over its gRPC API. */
import { hostPatterns } from "../common/host_template.ts";
import type { Source } from "../../plugin/source.ts";
import { check, hints, keys, type NacosConfig } from "./keys.ts";

const source: Source<NacosConfig> = {
  keys,
  hints,
  check,

  hosts: ({ host, services, groups, nacosNamespaces }) =>
    hostPatterns(host, { service: services, group: groups, namespace: nacosNamespaces }),

  async run(config, context, signal) {
    const { runRegistry } = await import("../common/run.ts");
    const { nacosClient } = await import("./client.ts");
    await runRegistry(config, context, nacosClient(config, context), signal);
  },

  diagnose: async (config, context) => (await import("./diagnose.ts")).diagnose(config, context),
};

export default source;
