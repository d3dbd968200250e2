/** Does the work of the EndpointSlice controller in the namespace `shop`. */
import type { World } from "./world.ts";

export const SLICES = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices";

/** Gives a Service one pod. Its slice has each name that the tests give a port, unless `more` differs. */
export async function setPod(
  { cluster }: World,
  service: string,
  ready: boolean,
  more: object = {},
): Promise<void> {
  const metadata = { name: service, labels: { "kubernetes.io/service-name": service } };
  const ports = ["", "web", "http"].map((name) => ({ name, port: 8080 }));
  await cluster.send({
    method: "PATCH",
    path: `${SLICES}/${service}?fieldManager=controller`,
    headers: { "content-type": "application/apply-patch+yaml" },
    json: JSON.stringify({ metadata, ports, endpoints: [{ conditions: { ready } }], ...more }),
  });
}
