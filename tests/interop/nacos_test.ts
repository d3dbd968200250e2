/**
 * Follows a real Nacos server. It is a third party's build, so the scenario runs in a network
 * namespace without links.
 *
 * @module
 */
import { interopTest } from "./lib/binaries.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { MESH_PEERS } from "./lib/registry_mesh.ts";

interopTest(
  "nacos: Envoy follows instances through restarts, with expiring tokens",
  ["nacos", ...MESH_PEERS],
  () => runInOwnNetwork(new URL("./lib/nacos_steps.ts", import.meta.url), {}),
);
