// timing: heavy
/** Leaves Pinnace as docs/recipes.md says, while a sidecar sends requests. */
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS } from "./recipes/machine.ts";

interopTest(
  "leaving: the services outlast Pinnace, and no request fails",
  ["istiod", ENVOY, "helm", ...KUBE_PEERS],
  () => runInOwnNetwork(new URL("recipes/leaving_steps.ts", import.meta.url), HOSTS),
);
