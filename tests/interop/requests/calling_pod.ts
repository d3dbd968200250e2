/**
 * A pod with a sidecar, for `ping --from` to read through the kubelet's port-forward. There is no
 * image of Envoy, so the node's Envoy joins the pod's network namespace.
 *
 * @module
 */
import net from "node:net";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import type { Istiod } from "../lib/istiod.ts";
import { POD_MARKS } from "../lib/port_forward.ts";
import { SIDECAR } from "../lib/registry_mesh.ts";
import { until } from "../lib/wait.ts";
import { PORTS } from "../tunnel/backends.ts";
import { PUBLIC } from "../tunnel/network.ts";
import { PAUSE_IMAGE } from "./image.ts";
import { kubectl, PATIENTLY } from "./node.ts";
import { execute, HOME, launch, write } from "./programs.ts";
import { pidOf } from "./receiver.ts";

export interface CallingPod extends AsyncDisposable {
  /** Sends a request through the sidecar, and returns the status. */
  request(host: string): Promise<number>;
}

const POD = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "checkout", namespace: "web", ...POD_MARKS.sidecar },
  spec: {
    containers: [{ name: "istio-proxy", image: PAUSE_IMAGE }],
    terminationGracePeriodSeconds: 0,
  },
};

const NODE = {
  id: "sidecar~127.0.0.1~checkout.web~web.svc.cluster.local",
  metadata: { ...SIDECAR.metadata, NAMESPACE: "web" },
};

/** As in Istio's bootstrap, only the pod itself reaches it. */
const ADMIN = { address: { socket_address: { address: "127.0.0.1", port_value: 15_000 } } };

/** Starts the pod `web/checkout`. */
export async function startCallingPod(istiod: Istiod): Promise<CallingPod> {
  await using stack = new AsyncDisposableStack();
  await kubectl("create", "namespace", "web");
  const manifest = await write(`${HOME}/checkout.json`, POD);
  await until("web has a service account", () => kubectl("create", "-f", manifest), PATIENTLY);
  stack.defer(async () => void await kubectl("delete", "-f", manifest));
  await kubectl("wait", "--for=condition=Ready", "--timeout=3m", "-f", manifest);
  const pid = await pidOf(JSON.parse(await kubectl("get", "-f", manifest, "-ojson")));
  const inPod = ["nsenter", `--target=${pid}`, "--net"];

  const ads = await offerToPods(istiod.xds, stack);
  const bootstrap = { ...bootstrapFor({ ...NODE, ads, delta: true }), admin: ADMIN };
  const file = await write(`${HOME}/checkout-envoy.json`, bootstrap);
  const envoy = ["envoy", "--config-path", file, "--disable-hot-restart", "--concurrency", "1"];
  stack.use(launch("checkout-envoy", ...inPod, ...envoy));

  const parts = stack.move();
  return {
    async request(host) {
      const curl = ["curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}"];
      const target = ["--header", `Host: ${host}`, `http://127.0.0.1:${PORTS.web}/0`];
      return Number(await execute(...inPod, ...curl, ...target));
    },
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}

/** Returns an address on the node that leads to one on its loopback. */
async function offerToPods(address: string, stack: AsyncDisposableStack): Promise<string> {
  const { hostname, port } = new URL(`tcp://${address}`);
  const server = net.createServer((client) => {
    const upstream = net.connect(Number(port), hostname);
    upstream.on("error", () => client.destroy());
    client.on("error", () => upstream.destroy());
    client.pipe(upstream).pipe(client);
  });
  stack.defer(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, PUBLIC, resolve));
  return `${PUBLIC}:${(server.address() as net.AddressInfo).port}`;
}
