// timing: none
/** Checks that requests reach the intended backends, with a real API server, istiod and Consul. */
import { INHERITED_HOSTS } from "./backends/inherited_hosts.ts";
import { MESHES } from "./backends/meshes.ts";
import { compareWithIstiod } from "./backends/oracle.ts";
import { changeShapeUnderLoad } from "./backends/requests.ts";
import { WORKLOADS } from "./backends/workloads.ts";
import { runScenarios } from "./kubernetes/scenario.ts";
import { interopTest } from "./lib/binaries.ts";
import { CONSUL, Consul } from "./lib/consul.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Istiod } from "./lib/istiod.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { SHARED_HOSTS } from "./backends/shared_hosts.ts";
import { SIBLING_ENTRIES } from "./backends/sibling_entries.ts";

const READ_SERVICES = { apiGroups: [""], resources: ["services"], verbs: ["list", "watch"] };

const SCENARIOS = {
  "generated services reach their backends, or have a remedy that works": compareWithIstiod,
  "a change of shape loses no request": changeShapeUnderLoad,
  ...SHARED_HOSTS,
  ...INHERITED_HOSTS,
  ...SIBLING_ENTRIES,
  ...WORKLOADS,
  ...MESHES,
};

interopTest("backends", [...KUBE_PEERS, "istiod", CONSUL, ENVOY], async (t) => {
  await using stack = new AsyncDisposableStack();
  const consul = stack.use(await Consul.start());
  let istiod;
  const withPeers = (run) => async (s) => {
    istiod ??= Istiod.inCluster(s.kube.kubeconfig).then((one) => stack.use(one));
    await s.kube.grant(s.name, [READ_SERVICES]);
    await run(s, { istiod: await istiod, consul });
  };
  const scenarios = Object.entries(SCENARIOS).map(([title, run]) => [title, withPeers(run)]);
  await runScenarios(t, Object.fromEntries(scenarios));
});
