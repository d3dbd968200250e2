// timing: none
/**
 * Follows docs/changes.md with its own names, addresses and ports. `recipes_test.ts` runs the
 * release and the providers.
 */
import { interopTest } from "./lib/binaries.ts";
import { CONSUL } from "./lib/consul.ts";
import { ENVOY } from "./lib/envoy.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS } from "./recipes/machine.ts";

interopTest(
  "changes: after each everyday change, a sidecar reaches the right backends",
  ["istiod", ENVOY, CONSUL],
  () => runInOwnNetwork(new URL("recipes/change_steps.ts", import.meta.url), HOSTS),
);
