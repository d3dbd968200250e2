// timing: light
/**
 * Connections follow the primary of a service with `healthCheck.primary`, on every route. The
 * servers are fakes; `databases_test.ts` has real ones.
 */
import { FULL } from "../scale.ts";
import { AMBIENT_PEERS } from "./lib/ambient/mesh.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { LAST_RELEASE, releasePeer } from "./lib/releases.ts";
import { HOSTS } from "./primary/database.ts";
import { HOSTS as CLUSTER_HOSTS } from "./waypoint/world.ts";

interopTest(
  "primary: connections follow it in a sidecar, through the tunnel and in Envoy",
  ["istiod", ENVOY, releasePeer(LAST_RELEASE)],
  () => runInOwnNetwork(new URL("primary/sidecar.ts", import.meta.url), HOSTS),
);

if (FULL) {
  interopTest(
    "primary: connections follow it at a waypoint, from replicas and from the Kubernetes sink",
    [...AMBIENT_PEERS, "helm"],
    () =>
      runInOwnNetwork(new URL("primary/waypoint.ts", import.meta.url), {
        ...HOSTS,
        ...CLUSTER_HOSTS,
      }),
  );
}
