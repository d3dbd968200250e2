// timing: light
/** Tests receivers that write to a real Kubernetes API server, alone or as replicas. */
import { CHECK } from "./kubernetes/check.ts";
import { CONFLICTS } from "./kubernetes/conflicts.ts";
import { DELIVERY } from "./kubernetes/delivery.ts";
import { EMPTY_START } from "./kubernetes/empty_start.ts";
import { FAILOVER } from "./kubernetes/failover.ts";
import { runScenarios } from "./kubernetes/scenario.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { TUNNELS } from "./kubernetes/tunnels.ts";
import { PLANNED_STOPS } from "./kubernetes/planned_stops.ts";
import { DETOURS } from "./kubernetes/detours.ts";
import { SINGLE_TUNNEL } from "./kubernetes/single_tunnel.ts";
import { NAMED_ENDPOINTS } from "./kubernetes/named_endpoints.ts";
import { UNINSTALL } from "./kubernetes/uninstall.ts";

interopTest(
  "kubernetes receiver",
  [...KUBE_PEERS, "mcp-source", "istiod", "helm"],
  (t) =>
    runScenarios(t, {
      ...SINGLE_TUNNEL,
      ...TUNNELS,
      ...PLANNED_STOPS,
      ...DETOURS,
      ...NAMED_ENDPOINTS,
      ...UNINSTALL,
      ...FAILOVER,
      ...EMPTY_START,
      ...DELIVERY,
      ...CONFLICTS,
      ...CHECK,
    }, {
      crds: ["ServiceEntry", "WorkloadEntry"],
    }),
);
