// timing: heavy
/**
 * Sends requests through waypoints that a real istiod configures in ambient mode, to the services of
 * an edge that writes to the cluster, and of invited sites with and without the tunnel.
 */
import { AMBIENT_PEERS } from "./lib/ambient/mesh.ts";
import { interopTest } from "./lib/binaries.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { HOSTS } from "./waypoint/world.ts";

interopTest(
  "waypoint: the keys of a service apply, and the guide's changes fail no request",
  [...AMBIENT_PEERS, "helm"],
  () => runInOwnNetwork(new URL("waypoint/main.ts", import.meta.url), HOSTS),
);
