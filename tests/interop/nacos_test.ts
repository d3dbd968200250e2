// timing: light
/**
 * Follows a real Nacos server. It is a third party's build, so the scenario runs in a network
 * namespace without links.
 *
 * @module
 */
import { runsInFull } from "../scale.ts";
import { interopTest } from "./lib/binaries.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { MESH_PEERS } from "./lib/registry_mesh.ts";

interopTest(
  "nacos: Envoy follows instances through restarts, with expiring tokens",
  ["nacos", ...MESH_PEERS],
  () => runInOwnNetwork(new URL("./lib/nacos_steps.ts", import.meta.url), {}),
);

if (runsInFull("the comparison with a Dubbo consumer")) {
  interopTest(
    "nacos: Dubbo's providers get the shares that a Dubbo consumer gives them",
    ["nacos", "dubbo-3.3"],
    () =>
      runInOwnNetwork(new URL("./lib/nacos_dubbo_steps.ts", import.meta.url), {
        providers: "192.0.2.1",
      }),
  );
}
