/**
 * Follows "Leave Pinnace, and keep the services" from the guide's set-up: the chart's receiver with
 * its tunnel, and an invited site. Before that, Prometheus scrapes the receiver as the guide says.
 *
 * @module
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { dump, load, loadAll } from "js-yaml";
import { documentedValues } from "../../helm_manual.ts";
import { binary } from "../lib/binaries.ts";
import { helm, type Values } from "../lib/chart.ts";
import { Envoy } from "../lib/envoy.ts";
import { blocks, section } from "../lib/guide.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { Pod } from "../lib/kube_pod.ts";
import { Load, respondingUpstreams } from "../lib/load.ts";
import { startPrometheusJobs } from "../lib/monitoring.ts";
import { HttpUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { HOSTS, Machine, tokenIn } from "./machine.ts";

const POD_IP = HOSTS["receiver.example.org"];

/** istiod gives such a sidecar listeners on 127.0.0.1, so it needs no redirection. */
const SIDECAR = {
  id: "sidecar~10.9.9.9~web-1.shop~shop.svc.cluster.local",
  metadata: { NAMESPACE: "shop", ISTIO_VERSION: "1.31.0", INTERCEPTION_MODE: "NONE" },
};

/** `orders` has traffic rules. The endpoints of `cart` share an address, so they are WorkloadEntries. */
const SERVICES = `services:
  - name: orders
    ports: ["80:8080/HTTP"]
    subsets: { blue: { version: blue }, green: { version: green } }
    split: { blue: 100%, green: 0% }
    endpoints:
      - { address: 192.0.2.10, labels: { version: blue } }
      - { address: 192.0.2.11, labels: { version: green } }
  - { name: cart, ports: ["80/HTTP"], endpoints: ["192.0.2.12:8080", "192.0.2.12:8081"] }
`;

const ANSWERS = { orders: "blue", cart: "one two" };

const WAIT = "pinnace status --config fra/pinnace.yaml --wait";

await using machine = await Machine.create();
await using kube = await Kube.start({ namespaces: ["istio-system"] });
await using stack = new AsyncDisposableStack();
for (const name of ["kubectl", "helm"]) {
  await Deno.symlink(binary(name), machine.folder.at(`bin/${name}`));
}
machine.env.KUBECONFIG = kube.kubeconfig;
machine.env.KUBECACHEDIR = machine.folder.at("cache");
stack.use(new HttpUpstream({ name: "blue", hostname: "192.0.2.10", port: 8080 }));
stack.use(new HttpUpstream({ name: "green", hostname: "192.0.2.11", port: 8080 }));
stack.use(new HttpUpstream({ name: "one", hostname: "192.0.2.12", port: 8080 }));
stack.use(new HttpUpstream({ name: "two", hostname: "192.0.2.12", port: 8081 }));

function target(service: string) {
  return { url: "http://127.0.0.1:80/", host: `${service}.shop.svc.cluster.local` };
}

async function assertAnswers(answers: Readonly<Record<string, string>>): Promise<void> {
  for (const [service, backends] of Object.entries(answers)) {
    await until(`${backends} answer for ${service}`, async () => {
      assertEquals(await respondingUpstreams(target(service)), backends);
      return true;
    });
  }
}

/** Installs the chart with the tunnel, and with the token for metrics that its README describes. */
async function startReceiver(): Promise<Pod> {
  await machine.run(`
    pinnace init cluster --host receiver.example.org --namespace shop --image me/pinnace
    openssl rand -hex 20 > token
    kubectl --namespace pinnace create secret generic metrics-token --from-file token`);
  const values = load(await machine.run("cat receiver.yaml")) as { config: { admin: Values } };
  const { config, ...volumes } = documentedValues().find((one) => /prometheus/.test(dump(one)))!;
  Object.assign(values.config.admin, (config as { admin: Values }).admin);
  const release = ["pinnace", "--kubeconfig", kube.kubeconfig, "--namespace", "pinnace"];
  // The pod shares this machine's ports with the edge.
  const more = { tunnel: { enabled: true }, ports: { admin: 15114 } };
  await helm(["install", ...release], { ...values, ...volumes, ...more });
  // The sidecar would otherwise open the receiver's port too.
  await machine.run("kubectl -n pinnace annotate service pinnace networking.istio.io/exportTo=.");
  return await Pod.start(kube, "pinnace", "pinnace", { address: POD_IP, prefix: [] });
}

/** Debian's Prometheus cannot discover pods, so it gets the target that discovery would give. */
async function scrape(pod: Pod): Promise<void> {
  await machine.run("cp ca/ca.crt .");
  const [, printed] = blocks(await section("operations.md", "Get alerts"), "yaml");
  const discovered = JSON.stringify([{
    targets: [`${POD_IP}:${pod.port("admin")}`],
    labels: { __meta_kubernetes_pod_container_port_name: "admin" },
  }]);
  const config = printed!.replace(/kubernetes_sd_configs: .*/, `static_configs: ${discovered}`);
  const { scrape_configs: jobs } = load(config) as { scrape_configs: object[] };
  await using prometheus = await startPrometheusJobs(machine.folder.path, 9090, jobs);
  await prometheus.expect("it has the replica's metrics", async () => {
    const query = "http://127.0.0.1:9090/api/v1/query?query=pinnace_source_connected";
    assertMatch(await (await fetch(query)).text(), /edge\/fra/);
    return true;
  });
}

/** No controller runs here, so this does what they would, and kubectl must not wait for them. */
async function removeReceiver(commands: string, pod: Pod): Promise<void> {
  const [uninstall, deleteNamespace] = commands.split("\n");
  // Helm deletes the replicas' permissions while they stop. The hook's Job runs after that.
  await machine.run(`${uninstall} --no-hooks`);
  pod.process.signal("SIGTERM");
  await pod.process.end();
  await machine.run(`
    pinnace cluster release-tunnels --receiver-namespace pinnace --kubeconfig $KUBECONFIG
    ${deleteNamespace} --wait=false
    kubectl --namespace pinnace delete leases,configmaps,secrets --all`);
}

function generations(): Promise<string> {
  const columns = ":.kind,:.metadata.name,:.metadata.uid,:.metadata.generation";
  return machine.run(`kubectl get istio-io --all-namespaces --output custom-columns=${columns}`);
}

const pod = stack.use(await startReceiver());
const invitation = await machine.run("pinnace invite fra --namespace shop --tunnel");
await machine.run(`pinnace join ${tokenIn(invitation)} --dir fra`);
await machine.edit("fra/pinnace.yaml", /^services:.*/ms, SERVICES);
const edge = await machine.serve("pinnace --config fra/pinnace.yaml");
const env = { ...PLAIN_ENVOY.env, PILOT_ENABLE_AMBIENT: "false" };
const istiod = stack.use(await Istiod.inCluster(kube.kubeconfig, PLAIN_ENVOY.mesh, env));
stack.use(await Envoy.start({ ads: istiod.xds, delta: true, ...SIDECAR }));
await machine.run(WAIT);
await assertAnswers(ANSWERS);
assertNotMatch(await machine.run("kubectl get istio-io -A -o yaml"), /192\.0\.2\.1[012]/);
await scrape(pod);

const loads = Object.keys(ANSWERS).map((name) => stack.use(new Load(target(name), { rate: 25 })));
const recipe = await section("recipes.md", "Leave Pinnace, and keep the services");
const [remove, unmark, adopt] = blocks(recipe, "sh");
await machine.edit("fra/pinnace.yaml", /^ +tunnel: true.*\n/m, "");
await machine.run(WAIT);
assertMatch(await machine.run("pinnace fleet --kubeconfig $KUBECONFIG"), /^fra .* ok /m);

const before = await generations();
for (const kind of ["ServiceEntry", "WorkloadEntry", "DestinationRule", "VirtualService"]) {
  assertMatch(before, new RegExp(`^${kind} `, "m"));
}
await removeReceiver(remove!, pod);
await machine.run(unmark!);
await machine.run(adopt!);
edge.signal("SIGTERM");
await edge.end();
assertEquals(await generations(), before);
const saved = loadAll(await machine.run("cat services.yaml"));
assertEquals(saved.length, before.trim().split("\n").length);
assertNotMatch(await machine.run("cat services.yaml"), /pinnace\/|managed-by|resourceVersion|uid/);
assertNotMatch(await machine.run("kubectl get istio-io -A -o yaml"), /pinnace\//);
await assertAnswers(ANSWERS);

// The saved file is now the source of the services.
await machine.run("sed -i s/192.0.2.10/192.0.2.11/ services.yaml; kubectl apply -f services.yaml");
await assertAnswers({ orders: "green" });
for (const load of loads) {
  assertEquals(Object.fromEntries((await load.stop()).failures), {});
  assert(load.answered > 50, `only ${load.answered} requests were sent`);
}
