/**
 * Checks what `ping` and `check` say of keys that reach no waypoint, against the condition that istiod
 * writes, and follows their remedies.
 *
 * @module
 */
import { assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import type { AmbientPod } from "../lib/ambient/pod.ts";
import type { Envoy } from "../lib/envoy.ts";
import { SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { until } from "../lib/wait.ts";
import { SECURE } from "./keys.ts";
import type { Service, World } from "./world.ts";

const NO_WAYPOINT = /-secure\b.*there is no waypoint.*`tls`.*requests are not encrypted/;

/** Returns the command's output once it has succeeded, as a warning changes no exit code. */
function check({ machine, edge }: World): Promise<string> {
  return machine.run(`pinnace check ${edge.config}`);
}

function pingAtEdge({ machine, edge }: World): Promise<string> {
  return machine.run(`pinnace ping edge-secure --config ${edge.config}`);
}

async function awaitCondition(
  { mesh, edge }: World,
  service: string,
  status: string,
): Promise<void> {
  await until(`the condition of ${service} is ${status}`, async () => {
    const entry = await mesh.kube.get(SERVICE_ENTRIES, edge.namespace, `edge-${service}`);
    const { conditions } = (entry as unknown as { status: { conditions: Condition[] } }).status;
    return conditions.find(({ type }) => type === "istio.io/WaypointBound")?.status === status;
  });
}

interface Condition {
  readonly type: string;
  readonly status: string;
}

async function awaitSuccess(pod: AmbientPod, host: string): Promise<void> {
  await until(`${host} answers`, async () => (await pod.request(host)).status === 200);
}

/** Call it while no namespace has a waypoint, and the services of `keys.ts` are published. */
export async function warnsAtReceiver({ machine }: World): Promise<void> {
  // Without a kubelet, `ping` cannot enter the replica to test the endpoint, and exits with 1.
  const { output } = await machine.attempt("pinnace ping fra-secure");
  assertMatch(output, NO_WAYPOINT);
  assertMatch(output, /istioctl waypoint apply --namespace shop /);
}

/** Gives the edge's namespace its waypoint, with the command that the warning prints. */
export async function followRemedy(world: World, pod: AmbientPod): Promise<Envoy> {
  const { mesh, edge } = world;
  const host = edge.hostOf("secure");
  await until("istiod has the service", () => mesh.ztunnel.backends(`depot/${host}`, 80)[0]);
  await assertRejects(() => pod.request(host), TypeError); // the provider hangs up on plaintext
  const [checked, pinged] = await Promise.all([check(world), pingAtEdge(world)]);
  assertMatch(checked, NO_WAYPOINT);
  assertMatch(pinged, NO_WAYPOINT);

  const [command] = /istioctl waypoint apply.*/.exec(pinged)!;
  const waypoint = await mesh.addWaypoint(edge.namespace, command);
  await awaitSuccess(pod, host);
  await awaitCondition(world, "secure", "True");
  for (const output of await Promise.all([check(world), pingAtEdge(world)])) {
    assertNotMatch(output, /waypoint/);
  }
  return waypoint;
}

/** Call it once `shop` has a waypoint too. */
export async function warnsOfWrongBindings(world: World, pod: AmbientPod): Promise<void> {
  const { mesh, edge } = world;
  const allowedRoutes = { namespaces: { from: "All" } };
  const listeners = [{ name: "mesh", port: 15008, protocol: "HBONE", allowedRoutes }];
  const gateway = "/apis/gateway.networking.k8s.io/v1/namespaces/shop/gateways/waypoint";
  await mesh.kube.request("PATCH", gateway, { spec: { listeners } });

  const inShop = { "istio.io/use-waypoint": "waypoint", "istio.io/use-waypoint-namespace": "shop" };
  const hidden: Service = { ...SECURE, name: "hidden", labels: inShop, exportTo: ["."] };
  const mistyped = { ...SECURE, name: "mistyped", labels: { "istio.io/use-waypoint": "waypiont" } };
  await edge.publish([hidden, mistyped]);
  await awaitCondition(world, "hidden", "True");
  await awaitCondition(world, "mistyped", "False");
  const checked = await check(world);
  assertMatch(checked, /edge-mistyped: istiod refuses the waypoint \(\w+: .*depot\/waypiont/);
  assertMatch(checked, /edge-hidden: `exportTo` omits .* shop\/waypoint.*not encrypted/);
  assertMatch(checked, /add shop to the service's `exportTo`/);
  const host = edge.hostOf("hidden");
  await until("the waypoint sends plaintext", async () => (await pod.request(host)).status === 503);

  await edge.publish([{ ...hidden, exportTo: [".", "shop"] }]);
  await awaitSuccess(pod, host);
}
