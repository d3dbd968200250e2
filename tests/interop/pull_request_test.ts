// timing: none
/** Runs the steps of the example workflow for GitHub, and the staging recipe of docs/git.md. */
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS } from "./recipes/machine.ts";

interopTest(
  "pull_request: the workflow keeps one comment, and waits for the sites",
  [...KUBE_PEERS, "kube-controller-manager", "helm", "gh"],
  () => runInOwnNetwork(new URL("pull_request/main.ts", import.meta.url), HOSTS),
);
