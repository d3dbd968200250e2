// timing: heavy
/** Follows docs/recipes.md with its own names, addresses and ports. */
import { variantsOf } from "../scale.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS, VENDOR_HOSTS } from "./recipes/machine.ts";

for (const route of variantsOf("recipes: route", ["tunnelled", "direct"])) {
  interopTest(
    `recipes: after each recipe for a ${route} site, a sidecar reaches its services`,
    ["istiod", ENVOY],
    () => runInOwnNetwork(new URL("recipes/site_steps.ts", import.meta.url), HOSTS, [route]),
  );
}

interopTest(
  "recipes: a site calls the cluster through a gateway, also after `revoke`",
  ["istiod", ENVOY, ...KUBE_PEERS],
  () => runInOwnNetwork(new URL("recipes/gateway_steps.ts", import.meta.url), HOSTS),
);

interopTest("recipes: a sidecar calls providers", ["istiod", ENVOY], () => {
  const script = new URL("recipes/provider_steps.ts", import.meta.url);
  return runInOwnNetwork(script, { ...HOSTS, ...VENDOR_HOSTS });
});
