/**
 * Follows "Call the cluster from a site" with a real API server, istiod and Envoy as the gateway.
 *
 * @module
 */
import { assertEquals, assertNotEquals } from "@std/assert";
import { binary } from "../lib/binaries.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { singleReceiverCommand } from "../lib/set_ups.ts";
import { HttpUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { Machine, recipe, tokenIn } from "./machine.ts";

const TITLE = "Call the cluster from a site";

/** Stands for the service in the cluster, which has no pods here. */
const BACKEND = `
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: api, namespace: backend }
spec:
  hosts: [api.backend.svc.cluster.local]
  ports: [{ number: 8080, name: http, protocol: HTTP }]
  resolution: STATIC
  endpoints: [{ address: 192.0.2.60 }]
`;

/** What Istio's gateway chart installs, so that istiod gives the gateway its Secret. */
const GATEWAY_ACCOUNT = `
kubectl -n istio-system create serviceaccount gateway
kubectl -n istio-system create role gateway --verb get,list,watch --resource secrets
kubectl -n istio-system create rolebinding gateway --role gateway --serviceaccount istio-system:gateway
kubectl -n istio-system run gateway --image none --labels istio=ingressgateway --overrides '{"spec":{"serviceAccountName":"gateway"}}'
kubectl -n istio-system create token gateway --audience istio-ca --bound-object-kind Pod --bound-object-name gateway > token
`;

const GATEWAY = {
  id: "router~10.9.9.9~gateway.istio-system~istio-system.svc.cluster.local",
  metadata: {
    NAMESPACE: "istio-system",
    SERVICE_ACCOUNT: "gateway",
    CLUSTER_ID: "Kubernetes",
    ISTIO_VERSION: "1.31.0",
    LABELS: { istio: "ingressgateway" },
  },
};

await using machine = await Machine.create();
await using kube = await Kube.start({ namespaces: ["istio-system", "backend"] });
await using _api = new HttpUpstream({ name: "api", hostname: "192.0.2.60", port: 8080 });
await Deno.symlink(binary("kubectl"), machine.folder.at("bin/kubectl"));
machine.env.KUBECONFIG = kube.kubeconfig;
machine.env.KUBECACHEDIR = machine.folder.at("cache");
await machine.setUp();
await machine.run(GATEWAY_ACCOUNT);

async function apply(manifests: string): Promise<void> {
  await machine.run(
    `kubectl apply --filename ${await machine.folder.write("all.yaml", manifests)}`,
  );
}

// `enrolment/new_cluster.ts` exports the CA of replicas.
const [_exportCa, storeSecret, call] = await recipe(TITLE, "sh");
const [manifests] = await recipe(TITLE, "yaml");
await machine.run(singleReceiverCommand("openssl x509"));
assertEquals((await machine.attempt("grep -c PRIVATE sites-ca.crt")).output, "0\n");
await machine.run(storeSecret!);
await apply(`${manifests}---${BACKEND}`);

// istiod has no certificate here, so the gateway sends its token in plaintext.
const env = { ...PLAIN_ENVOY.env, PILOT_ENABLE_AMBIENT: "false", XDS_AUTH_PLAINTEXT: "true" };
await using istiod = await Istiod.inCluster(kube.kubeconfig, PLAIN_ENVOY.mesh, env);
const token = (await Deno.readTextFile(machine.folder.at("token"))).trim();
await using gateway = await Envoy.run(
  bootstrapFor({ ads: istiod.xds, delta: true, token, ...GATEWAY }),
);

async function assertAnswered(command: string): Promise<void> {
  assertEquals(JSON.parse(await machine.run(`${command.trim()} --silent --show-error`)).who, "api");
}

await gateway.process.expect("the gateway answers", () => assertAnswered(call!).then(() => true));

// Another site of the same receiver is not on the list.
const invite = "pinnace invite ams --namespace shop --config receiver/pinnace.yaml";
await machine.run(`pinnace join ${tokenIn(await machine.run(invite))} --dir ams`);
const callFromAms = call!.replaceAll("fra/", "ams/");
assertNotEquals((await machine.attempt(callFromAms)).code, 0);

await machine.run("pinnace revoke fra --wait --config receiver/pinnace.yaml");
await assertAnswered(call!);

await apply(manifests!.replace("edge/fra", "edge/ams"));
await until("the gateway refuses fra", async () => (await machine.attempt(call!)).code !== 0);
await assertAnswered(callFromAms);
