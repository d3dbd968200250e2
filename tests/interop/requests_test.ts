// timing: light
/** Counts the requests that fail during the events of `requests/events.ts`, on a one-node cluster. */
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { NODE_PEERS } from "./lib/node_peers.ts";
import { runIsolated } from "./requests/isolated.ts";

const PEERS = [
  ...KUBE_PEERS,
  ...["kube-controller-manager", "helm", "istiod", "envoy"],
  ...[...NODE_PEERS.conda, ...NODE_PEERS.debian].map(({ binary }) => binary),
];

interopTest(
  "requests: each event fails only the requests that it may",
  PEERS,
  () => runIsolated(new URL("./requests/main.ts", import.meta.url)),
);
