/**
 * Deploys the application that takes over a site's `orders` in the cluster, as its own team would.
 *
 * @module
 */
import { type Cluster, PLURALS } from "../comparison/cluster_writer.ts";
import type { Json } from "../comparison/memory_api.ts";
import { setPod } from "../comparison/pods.ts";
import { gatewayHostOf, POD_LABELS, POD_PORTS } from "./calls.ts";
import type { Gateway, Pods, SiteName } from "./events.ts";
import { hostOf, nameOf, NAMESPACE } from "./files.ts";

const CORE = `/api/v1/namespaces/${NAMESPACE}`;
const ISTIO = `/apis/networking.istio.io/v1/namespaces/${NAMESPACE}`;

export class Application {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Changes nothing that is already so. */
  async deploy(site: SiteName, pods: Pods, gateway: Gateway | undefined): Promise<void> {
    const name = nameOf(site, "orders");
    const host = hostOf(name);
    const ports = Object.entries(POD_PORTS).map(([port, name]) => ({ name, port: Number(port) }));
    await setPod({ cluster: this.#cluster } as Json, name, pods === "ready", { ports });
    const service = { type: "ClusterIP", clusterIP: "10.96.0.9", ports };
    await this.#set(`${CORE}/services`, name, pods !== "absent" && service);

    const subset = gateway === "subset" ? "pods" : undefined;
    const rule = { host, subsets: [{ name: subset, labels: POD_LABELS }] };
    await this.#set(`${ISTIO}/${PLURALS.DestinationRule}`, `app-${site}`, subset && rule);
    const http = ports.map(({ port }) => (
      { match: [{ port }], route: [{ destination: { host, subset, port: { number: port } } }] }
    ));
    const route = { hosts: [gatewayHostOf(site)], gateways: ["public"], http };
    await this.#set(`${ISTIO}/${PLURALS.VirtualService}`, `app-${site}`, gateway && route);
  }

  /** Without a spec, it deletes the object if that exists. */
  async #set(collection: string, name: string, spec: object | false | undefined): Promise<void> {
    const path = `${collection}/${name}?fieldManager=kubectl`;
    const headers = { "content-type": "application/apply-patch+yaml" };
    const json = JSON.stringify({ metadata: { name }, spec });
    const request = spec ? { method: "PATCH", path, headers, json } : { method: "DELETE", path };
    await this.#cluster.send(request as Json, undefined as Json);
  }
}
