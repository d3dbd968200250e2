/**
 * A mesh with a replica and two invited sites: `fra` is reached directly, and `lis` through the
 * tunnel.
 *
 * @module
 */
import { dump } from "js-yaml";
import type { Authority } from "../../core/net/tls/certificates.ts";
import type { Kube } from "../lib/kube.ts";
import type { KubeObject } from "../lib/kube_resources.ts";
import { freePort } from "../lib/ports.ts";
import { until } from "../lib/wait.ts";
import { HOSTS, type Machine, tokenIn } from "../recipes/machine.ts";
import type { Protocol } from "./backends.ts";

/** The calling pod. */
export interface Client {
  /** The protocols whose new connections fail at the old address once a Service has the host. */
  readonly cutByNewService: readonly Protocol[];
  /** Those that fail at the address of a Service once it is deleted. */
  readonly cutByDeletedService: readonly Protocol[];
  /** Returns an `address:port` on loopback whose connections count as the pod's to `host:port`. */
  entrance(host: string, port: number): Promise<string>;
  /** Returns the present answer of DNS. */
  addressOf(host: string): string | undefined;
  /** Makes new connections use that answer. */
  resolve(host: string): Promise<void>;
}

export interface World {
  readonly machine: Machine;
  readonly kube: Kube;
  /** The CA that the caller's proxy trusts. */
  readonly authority: Authority;
  readonly client: Client;
}

/** Adds or replaces one of a site's included files. */
export async function save({ machine }: World, site: string, name: string, text: string) {
  const written = await machine.folder.write(name, text);
  await Deno.rename(written, machine.folder.at(`${site}/services/${name}.yaml`));
}

export async function awaitEdits({ machine }: World, site: string): Promise<void> {
  await machine.run(`pinnace status --config ${site}/pinnace.yaml --wait --timeout 4m`);
}

/** Returns the sorted names of the Istio objects in the cluster that start with `prefix`. */
export async function objectsOf({ kube }: World, prefix: string): Promise<string[]> {
  const names: string[] = [];
  for (const kind of ["serviceentries", "virtualservices", "destinationrules"]) {
    const path = `/apis/networking.istio.io/v1/namespaces/shop/${kind}`;
    const { items } = await kube.request<{ items: KubeObject[] }>("GET", path);
    const own = items.filter(({ metadata }) => metadata.name.startsWith(prefix));
    names.push(...own.map(({ metadata }) => metadata.name));
  }
  return [...new Set(names)].sort();
}

/** `receiver` is the program of the replica, and `sites` has the flags of each invitation. */
export async function startSites(
  machine: Machine,
  receiver = "pinnace",
  sites: Readonly<Record<string, string>> = { fra: "", lis: "--tunnel" },
): Promise<void> {
  await machine.run("pinnace certs ca ca");
  await machine.run("pinnace certs issue tls receiver.example.org --server --ca ca");
  const tunnel = { address: HOSTS["receiver.example.org"], ports: "21000-21999" };
  const kubernetes = {
    kubeconfig: machine.env.KUBECONFIG,
    leaseNamespace: "pinnace",
    liveness: "replica",
  };
  const config = {
    services: [],
    listen: [],
    admin: "127.0.0.1:16014",
    receive: { address: "0.0.0.0:9901", tls: "tls", enrol: {}, warmup: "0s", tunnel },
    // On a busy machine, istiod can fall further behind than the default pause.
    push: { stagePause: "4s" },
    sinks: [{ name: "cluster", kubernetes }],
  };
  await machine.folder.write("replica.yaml", dump(config));
  await machine.serve(`${receiver} --config replica.yaml`);
  const startSite = async (site: string, flags: string): Promise<void> => {
    const invite =
      `${receiver} invite ${site} --namespace shop --address receiver.example.org:9901`;
    const invited = await until("the replica takes invitations", () => {
      return machine.run(`${invite} ${flags} --kubeconfig $KUBECONFIG`);
    }, { every: 1000 });
    const admin = `--admin 127.0.0.1:${freePort()}`;
    await machine.run(`pinnace join ${tokenIn(invited)} --dir ${site} ${admin}`);
    await machine.run(`mkdir ${site}/services`);
    await machine.edit(`${site}/pinnace.yaml`, /^services:/m, "include: [services/]\nservices:");
    await machine.serve(`pinnace --config ${site}/pinnace.yaml`);
  };
  await Promise.all(Object.entries(sites).map(([site, flags]) => startSite(site, flags)));
}
