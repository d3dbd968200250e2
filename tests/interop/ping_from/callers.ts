/**
 * The two pods that send requests: one with a sidecar, and one in ambient mode behind a waypoint.
 *
 * @module
 */
import http from "node:http";
import net from "node:net";
import { text } from "node:stream/consumers";
import { sidecarBootstrap } from "../envoy_meaning/agent.ts";
import { redirect, SOURCE } from "../envoy_meaning/network.ts";
import type { AmbientMesh } from "../lib/ambient/mesh.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import type { PortForwards } from "../lib/port_forward.ts";
import type { Subject } from "./subject.ts";

export type ProxyKind = "sidecar" | "waypoint";

export interface Reply {
  readonly status: number;
  readonly body: string;
}

export interface Caller {
  readonly kind: ProxyKind;
  /** The value of `--from`. */
  readonly from: string;
  /** Sends one request on a new connection. */
  request(subject: Subject, port: number, path: string): Promise<Reply>;
}

/** The ports that the cases use. */
const PORTS = [80, 81, 9000];

/** What DNS answers for a host without a virtual IP. Nothing listens there. */
const ANY_ADDRESS = "198.18.0.250";

const SIDECAR = {
  id: "sidecar~10.9.9.9~checkout.web~web.svc.cluster.local",
  locality: "here",
  // istiod ignores the priorities of `failover` for a pod without labels.
  metadata: { NAMESPACE: "web", ISTIO_VERSION: "1.31.0", LABELS: { app: "checkout" } },
};

/** A pod in `web`, whose connections are redirected to its proxy. `--from` has to pick it. */
export async function startSidecar(
  { istiod }: AmbientMesh,
  forwards: PortForwards,
  stack: AsyncDisposableStack,
): Promise<Caller> {
  await redirect(PORTS);
  const bootstrap = sidecarBootstrap(bootstrapFor({ ads: istiod.xds, delta: true, ...SIDECAR }));
  await forwards.addPod("web", "checkout", stack.use(await Envoy.run(bootstrap, "warning")));
  return {
    kind: "sidecar",
    from: "web",
    request({ host, keys }, port, path) {
      const address = keys.addresses?.[0] ?? ANY_ADDRESS;
      return send({ host: address, port, localAddress: SOURCE.istiod }, host, path);
    },
  };
}

/** A pod in `app`. The waypoint serves the namespace `shop`. */
export async function startAmbientPod(mesh: AmbientMesh, forwards: PortForwards): Promise<Caller> {
  await forwards.connect("waypoint", await mesh.addWaypoint("shop"));
  await forwards.addPod("app", "basket");
  const pod = await mesh.pod("app", "basket");
  return {
    kind: "waypoint",
    from: "app/basket",
    async request({ host }, port, path) {
      const entrance = new URL(`http://${await pod.entrance(host, port)}`);
      return await send({ host: entrance.hostname, port: Number(entrance.port) }, host, path);
    },
  };
}

/** A connection that ends without a response gives the status 0. */
async function send(to: net.TcpNetConnectOpts, host: string, path: string): Promise<Reply> {
  const socket = net.connect(to);
  socket.setTimeout(15_000, () => socket.destroy(new Error("no answer")));
  try {
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      const options = { createConnection: () => socket, path, headers: { host } };
      http.get(options, resolve).on("error", reject);
    });
    return { status: response.statusCode!, body: await text(response) };
  } catch (error) {
    return { status: 0, body: String(error) };
  } finally {
    socket.destroy();
  }
}
