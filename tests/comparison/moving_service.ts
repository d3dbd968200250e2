/** A replica with one site, which moves the service `shop/a` into the cluster. */
import { renderResource } from "../../lib/core/convert/render.ts";
import { loadKeys } from "../core/config/services/load_service.ts";
import { setPod } from "./pods.ts";
import { create } from "./tls_service.ts";
import { World } from "./world.ts";

export const HOST = "a.shop.svc.cluster.local";
export const ENTRY = "ServiceEntry shop/a";
const SITE = { source: "*", confined: true, namespaces: ["shop"], endpointRanges: ["10.0.0.0/24"] };
export const WEB = { ports: [{ name: "web", port: 80 }] };

/** Every edit has passed its stages within this many milliseconds. */
export const EDIT_TIME = 60_000;

/** Too short for any pause or periodic check. */
export const AT_ONCE = 500;

export function file(share?: number, keys = "ports: ['80:8080/HTTP']\nendpoints: [10.0.0.1]") {
  const key = share === undefined ? "" : `\ntoCluster: ${share}`;
  return loadKeys(`namespace: shop\n${keys}${key}`).loaded.resources.map(({ kind, resource }) => {
    const { metadata: { labels, annotations }, spec } = renderResource(resource);
    return { kind, name: resource.name, labels, annotations, spec };
  });
}

export function route(name: string, spec: object) {
  const http = [{ route: [{ destination: { host: "a" } }] }];
  return { kind: "VirtualService", name: `shop/${name}`, spec: { http, ...spec } };
}

export const GATEWAY_ROUTE = route("front", { hosts: ["example.org"], gateways: ["public"] });

export class Move extends World {
  site;

  constructor(mode = "separate", grants: object = {}, cluster?) {
    super("replica", mode, { from: [{ ...SITE, hosts: [HOST], ...grants }] }, cluster);
  }

  async save(objects): Promise<void> {
    if (this.site === undefined) {
      await this.receiver.start();
      this.site = await this.connect("a", objects);
    } else await this.publish(this.site, objects);
    await this.time.sleep(EDIT_TIME);
  }

  async addService(spec: object = WEB) {
    const remove = await create(this, { kind: "Service", name: "shop/a", spec });
    await this.time.sleep(AT_ONCE);
    return remove;
  }

  async setPod(ready: boolean, service = "a", slice: object = {}): Promise<void> {
    await setPod(this, service, ready, slice);
    await this.time.sleep(AT_ONCE);
  }

  /** Returns the name of the entry's port, and the weight of the Service's host in the route. */
  async served(): Promise<[string, number | undefined]> {
    const objects = await this.receiver.objects();
    const entry = objects.find(({ kind, name }) => `${kind} ${name}` === ENTRY);
    const routes = objects.find(({ name, kind }) =>
      kind === "VirtualService" && name === "shop/a-pinnace-machines"
    );
    const pods = routes?.spec.http[0].route.find(({ destination }) => destination.host === HOST);
    return [entry.spec.ports[0].name, routes && (pods?.weight ?? 0)];
  }

  async routeNames(): Promise<string[]> {
    const objects = await this.receiver.objects();
    return objects.filter(({ kind }) => kind === "VirtualService").map(({ name }) => name).sort();
  }

  get notices(): string {
    return this.site.blocks.altered.map(({ reason }) => reason).join("\n");
  }

  get block(): string {
    const block = this.site.blocks.get(ENTRY);
    return block ? `${block.reason}; ${block.remedy}` : "";
  }
}
