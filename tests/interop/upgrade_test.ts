// timing: heavy
/** Upgrades the last release to this checkout under traffic, with the files of that release's guide. */
import { variantsOf } from "../scale.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { LAST_RELEASE, releasePeer } from "./lib/releases.ts";
import { HOSTS, VENDOR_HOSTS } from "./recipes/machine.ts";
import type { SetUpName } from "./upgrade/set_ups.ts";

const MAIN = new URL("upgrade/main.ts", import.meta.url);

const FURTHER_PEERS: Readonly<Record<SetUpName, readonly string[]>> = {
  "two replicas": KUBE_PEERS,
  "a single receiver over xds://": [],
  "an edge with a Kubernetes sink": KUBE_PEERS,
  "an edge over xds://": [],
};

for (const setUp of variantsOf("upgrade", Object.keys(FURTHER_PEERS))) {
  interopTest(
    `upgrade: no direct request fails and no connection is cut, with ${setUp}`,
    [ENVOY, "istiod", releasePeer(LAST_RELEASE), ...FURTHER_PEERS[setUp]],
    () => runInOwnNetwork(MAIN, { ...HOSTS, ...VENDOR_HOSTS }, [setUp]),
  );
}
