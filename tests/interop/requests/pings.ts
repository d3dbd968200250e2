/**
 * Breaks the README's path in several ways, and expects `pinnace ping` to name each cause. Most faults
 * are services of their own, so that one edit causes them all and the other traffic goes on.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { print } from "../../../scripts/script.ts";
import { runsInFull } from "../../scale.ts";
import { until } from "../lib/wait.ts";
import { PRIVATE, PUBLIC } from "../tunnel/network.ts";
import { hostOf } from "../tunnel/site.ts";
import { startCallingPod } from "./calling_pod.ts";
import { documented } from "./manual.ts";
import { kubectl, PATIENTLY } from "./node.ts";
import { HOME, KUBECONFIG, shell, write } from "./programs.ts";
import { now } from "./traffic.ts";
import { BACKENDS, HTTP, type World } from "./world.ts";

/** Nothing listens on it, at a site or on the node. */
const CLOSED_PORT = 9009;

const SERVICES = [
  { name: "orders", endpoints: [PRIVATE] },
  { name: "behind-nat", endpoints: [PRIVATE], tunnel: false },
  { name: "closed", endpoints: [`${PUBLIC}:${CLOSED_PORT}`], tunnel: false },
  { name: "loopback", endpoints: ["127.0.0.1"], tunnel: false },
  { name: "dead", endpoints: [`${PRIVATE}:${CLOSED_PORT}`] },
  // A Lease names five blocked objects, so only the site's replica knows of the last.
  ...["more-1", "more-2", "more-3", "more-4", "ungranted"]
    .map((name) => ({ name, endpoints: [PRIVATE], hosts: [hostOf(name)] })),
].map((service) => ({ ports: [HTTP], ...service }));

const DNS_CAPTURE = { defaultConfig: { proxyMetadata: { ISTIO_META_DNS_CAPTURE: "true" } } };

/** Throws at the first wrong answer. Leaves the sites as they were. */
export async function checkPings(world: World): Promise<void> {
  const { fra } = world;
  const start = now();
  await setMesh(DNS_CAPTURE);
  await fra.publish(SERVICES);
  const readme = documented("pinnace ping");
  const healthy = `ok +endpoint +fra, ${PRIVATE}:${BACKENDS.own} by tunnel.* in [\\d.]+ ms`;
  await expect(readme, "passed", new RegExp(healthy));

  await Promise.all([
    expect("pinnace ping ordres", "failed at site", /did you mean orders\?/),
    expect(`pinnace ping ${hostOf("ungranted")}`, "failed at delivery", /blocked.*--host/s),
    expect("pinnace ping loopback", "failed at delivery", /127\.0\.0\.1.*loopback/),
    expect("pinnace ping orders:81", "failed at delivery", /without the port 81/),
  ]);
  await expect(
    "pinnace ping behind-nat",
    "failed at endpoint",
    /cannot be reached.*turn on the tunnel/s,
  );
  await expect("pinnace ping closed", "failed at endpoint", /refuses this port/);
  await expect("pinnace ping dead", "failed at endpoint", /backend is dead.*connection refused/);

  // Without the right to exec, these need no time in a pod.
  const asViewer = `--kubeconfig ${await viewerKubeconfig()}`;
  const viewer = `${readme} ${asViewer}`;
  const denied = await expect(viewer, "not checked", /not tested: .*forbidden/i);
  await setMesh({});
  await expect(viewer, "not checked", /warning +mesh +DNS capture is off/);
  await setMesh({ ...DNS_CAPTURE, discoverySelectors: [{ matchLabels: { mesh: "on" } }] });
  await expect(viewer, "failed at mesh", /discoverySelectors .* omit the namespace shop/);
  await setMesh(DNS_CAPTURE);
  await checkCaller(world, asViewer);

  if (runsInFull("ping with the printed kubectl command, a shared host and a broken file")) {
    const printed = /run: kubectl --kubeconfig \S+ --context \S+ (.*)/.exec(denied)![1];
    await expect(`kubectl ${printed}`, "passed", new RegExp(healthy));
    const both = /(ok +endpoint +(fra|ams), .*HTTP 200.*\n *){2}/;
    await expect("pinnace ping shared --path /0", "passed", both);
    assertMatch(await fra.machine.shell("sudo pinnace ping orders"), /the way from the pods/);
    await fra.publish([...SERVICES, { name: "broken", ports: ["80/HTPT"] }]);
    await expect("pinnace ping broken", "failed at site", /pinnace.yaml:\d+.*unknown protocol/);
    await fra.publish(SERVICES);
  }
  await fra.stopEdge();
  await expect(readme, "failed at site", /fra declares it, but is disconnected/);
  await fra.startEdge();
  await fra.publish([]);
  await expect(readme, "failed at site", /the cluster has no service orders/);
  print(`ok ping names each cause, in ${Math.round(now() - start)} s`);
}

/** Compares `--from` with a pod's requests, for a host that two sites serve through their tunnels. */
async function checkCaller({ istiod }: World, asViewer: string): Promise<void> {
  await using pod = await startCallingPod(istiod);
  const host = hostOf("shared");
  const gets = (status: number): Promise<boolean> =>
    until(`the pod gets ${status}`, async () => await pod.request(host) === status, PATIENTLY);
  const ping = "pinnace ping shared --from web";
  await gets(200);
  await expect(ping, "passed", /ok +caller +web\/checkout/);
  await expect(`${ping} ${asViewer}`, "failed at caller", /pods\/portforward/);

  const rule = await write(`${HOME}/encrypt.json`, {
    apiVersion: "networking.istio.io/v1",
    kind: "DestinationRule",
    metadata: { namespace: "web", name: "encrypt" },
    spec: { host, trafficPolicy: { tls: { mode: "SIMPLE", insecureSkipVerify: true } } },
  });
  await kubectl("create", "--validate=false", "--filename", rule);
  await gets(503);
  await expect(ping, "failed at caller", /DestinationRule web\/encrypt/);
  await kubectl("delete", "--filename", rule);
  assertNotMatch(await shell("ps -e -o args"), /port-forward/);
}

/** Repeats a command until an edit has arrived, and returns its output. */
async function expect(command: string, verdict: string, cause: RegExp): Promise<string> {
  const output = await until(`${command} says: ${verdict}`, async () => {
    const text = await shell(`${command} 2>&1 && echo 0 || echo $?`);
    assertMatch(text, new RegExp(`^service .*: ${verdict}$`, "m"));
    assertMatch(text, cause);
    assertEquals(text.trim().split("\n").at(-1), verdict === "passed" ? "0" : "1");
    return text;
  }, PATIENTLY);
  if (Deno.env.has("EVENTS")) print(`${Math.round(now())} s: ${command}\n${output}`);
  return output;
}

/** Writes the ConfigMap that ping reads. The test's istiod has its settings from a file. */
async function setMesh(mesh: object): Promise<void> {
  const file = await write(`${HOME}/mesh.json`, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace: "istio-system", name: "istio" },
    data: { mesh: JSON.stringify(mesh) },
  });
  await kubectl("apply", "--server-side", "--validate=false", "--filename", file);
}

/** Returns the kubeconfig of an account that may read, but may not exec. */
async function viewerKubeconfig(): Promise<string> {
  const rules = "--verb=get,list --resource=" +
    "leases,serviceentries,workloadentries,destinationrules,configmaps,namespaces,deployments,pods";
  const token = await shell(`{
    kubectl create serviceaccount viewer
    kubectl create clusterrole viewer ${rules}
    kubectl create clusterrolebinding viewer --clusterrole=viewer --serviceaccount=default:viewer
  } >&2; kubectl create token viewer`);
  const config = JSON.parse(await kubectl("config", "view", "--raw", "-ojson"));
  config.users[0].user = { token: token.trim() };
  return await write(`${KUBECONFIG}.viewer`, config);
}
