// timing: light
/** Tests the Kubernetes sink of an edge against a real API server. */
import { KINDS } from "../../lib/base/model/kind.ts";
import { ACCESS } from "./kubernetes/access.ts";
import { CREDENTIAL_PLUGINS } from "./kubernetes/credential_plugins.ts";
import { LATE_KIND, OBJECTS } from "./kubernetes/objects.ts";
import { PRUNING } from "./kubernetes/pruning.ts";
import { ROLLOUT } from "./kubernetes/rollout.ts";
import { runScenarios } from "./kubernetes/scenario.ts";
import { TRANSPORT } from "./kubernetes/transport.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { ADMISSION } from "./kubernetes/admission.ts";
import { RIVAL_RULES, WAYPOINTS } from "./kubernetes/rival_rules.ts";

interopTest(
  "kubernetes sink",
  KUBE_PEERS,
  (t) =>
    runScenarios(t, {
      ...TRANSPORT,
      ...ADMISSION,
      ...ACCESS,
      ...CREDENTIAL_PLUGINS,
      ...OBJECTS,
      ...ROLLOUT,
      ...PRUNING,
      ...RIVAL_RULES,
    }, {
      crds: KINDS.map(({ kind }) => kind).filter((kind) => kind !== LATE_KIND),
    }),
);

interopTest("kubernetes sink, with a waypoint", KUBE_PEERS, (t) => runScenarios(t, WAYPOINTS));
