// timing: heavy
/** Moves services into a cluster and out again, under requests by HTTP, gRPC and TCP. */
import { runsInFull } from "../scale.ts";
import { AMBIENT_PEERS } from "./lib/ambient/mesh.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { runInOwnNetwork } from "./lib/own_network.ts";
import { LAST_RELEASE, releasePeer } from "./lib/releases.ts";
import { HOSTS } from "./recipes/machine.ts";

const MAIN = new URL("cluster_move/main.ts", import.meta.url);

const SIDECAR = [...KUBE_PEERS, "istiod", ENVOY];

interopTest(
  "cluster_move: no request of a sidecar fails, directly or through the tunnel",
  SIDECAR,
  () => runInOwnNetwork(MAIN, HOSTS, ["sidecar"]),
);

if (runsInFull("cluster_move at a waypoint, and with a receiver of the last release")) {
  interopTest(
    "cluster_move: the shares need a waypoint in ambient mode, and no request fails there",
    AMBIENT_PEERS,
    () => runInOwnNetwork(MAIN, HOSTS, ["ambient"]),
  );

  interopTest(
    "cluster_move: no request fails at a receiver of the last release",
    [...SIDECAR, releasePeer(LAST_RELEASE)],
    () => runInOwnNetwork(MAIN, HOSTS, ["old receiver"]),
  );
}
