/**
 * What all events share: the node, the receiver, istiod, a sidecar, and the sites `fra` and `ams`.
 *
 * @module
 */
import { assert } from "@std/assert";
import { loadAll } from "js-yaml";
import { binary } from "../lib/binaries.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import { Istiod } from "../lib/istiod.ts";
import { ISTIO_CRDS } from "../lib/module_files.ts";
import type { Process } from "../lib/process.ts";
import { ISTIOD_ENV, MESH, SIDECAR } from "../lib/registry_mesh.ts";
import { until } from "../lib/wait.ts";
import { PORTS } from "../tunnel/backends.ts";
import type { Address } from "../tunnel/clients.ts";
import { openSiteNetwork, PRIVATE } from "../tunnel/network.ts";
import { hostOf } from "../tunnel/site.ts";
import { service } from "../tunnel/world.ts";
import type { SiteName } from "./events.ts";
import { Machine } from "./machine.ts";
import { type ApiServer, kubectl, startNode } from "./node.ts";
import { checkNewPods } from "./pod_checks.ts";
import { HOME, KUBECONFIG, LOGS, write } from "./programs.ts";
import { install, type Pod, pods } from "./receiver.ts";
import { Site } from "./site.ts";

export interface World extends Readonly<Record<SiteName, Site>> {
  readonly api: ApiServer;
  readonly istiod: Istiod;
  readonly envoy: Envoy;
  /** The backend that the service `failover` prefers. */
  primary: Process;
}

/** The ports of the HTTP backends at a site. */
export const BACKENDS = { own: 9000, primary: 9001, hung: 9002 } as const;

/** The sidecar's ports for the sites' echo servers. */
export const ECHO_PORTS: Readonly<Record<SiteName, number>> = { fra: 7100, ams: 7101 };

export const HTTP = `${PORTS.web}:${BACKENDS.own}/HTTP`;

const FRA = [
  service("fra", HTTP),
  service("shared", HTTP),
  service("fra-echo", `${ECHO_PORTS.fra}:${PORTS.echo}/TCP`),
  service("flood", `${PORTS.flood}/TCP`),
  service("hung", `${BACKENDS.hung}/TCP`),
  service("failover", `${PORTS.web}/HTTP`, {
    failover: ["eu/a", "eu/b"],
    endpoints: [
      { address: `${PRIVATE}:${BACKENDS.primary}`, locality: "eu/a" },
      { address: `${PRIVATE}:${BACKENDS.own}`, locality: "eu/b" },
    ],
  }),
];

const AMS = [
  service("ams", HTTP),
  service("shared", HTTP),
  service("ams-echo", `${ECHO_PORTS.ams}:${PORTS.echo}/TCP`),
];

const KINDS = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];

export async function startWorld(): Promise<World> {
  const api = await startNode();
  await prepareCluster();
  const fra = await openSite("fra", FRA, 1);
  const ams = await openSite("ams", AMS, 2);
  const primary = fra.startBackend("primary", BACKENDS.primary);
  for (const site of [fra, ams]) {
    site.startBackend(site.name, BACKENDS.own);
    site.startTcpBackends();
  }
  await install();
  await checkNewPods();
  await Promise.all([fra.join(), ams.join()]);
  const [mesh] = await Promise.all([startMesh(), ams.checkService()]);
  return { api, ...mesh, fra, ams, primary };
}

async function openSite(name: SiteName, services: Site["services"], number: number): Promise<Site> {
  // The network ends with the namespaces of isolate.sh.
  const network = await openSiteNetwork(new AsyncDisposableStack(), number);
  return new Site(name, services, network, await Machine.boot(name, network.machine));
}

/** Returns the addresses that the sidecar has for a service, the preferred ones first. */
export async function endpointsOf({ envoy }: World, name: string): Promise<Address[]> {
  const clusters = [...await envoy.hosts()].filter(([cluster]) => cluster.includes(`||${name}.`));
  const hosts = clusters.flatMap(([, hosts]) => hosts).sort((a, b) => a.priority - b.priority);
  return hosts.map(({ address }) => {
    const { hostname, port } = new URL(`tcp://${address}`);
    return { hostname, port: Number(port) };
  });
}

/** Waits until the sidecar has an address for a service, and returns the preferred one. */
export function endpointOf(world: World, name: string): Promise<Address> {
  return until(`${name} has an endpoint`, async () => (await endpointsOf(world, name))[0]);
}

/** Returns the pod that carries a site's traffic. */
export async function holderOf(world: World, site: SiteName): Promise<Pod> {
  const { hostname } = await endpointOf(world, site);
  const holder = (await pods()).find(({ status }) => status.podIP === hostname);
  assert(holder !== undefined, `${hostOf(site)} has the address ${hostname}, but no pod does`);
  return holder;
}

async function prepareCluster(): Promise<void> {
  const text = await Deno.readTextFile(binary(ISTIO_CRDS.binary));
  const crds = loadAll(text) as { spec: { names: { kind: string } } }[];
  const items = crds.filter(({ spec }) => KINDS.includes(spec.names.kind));
  const file = await write(`${HOME}/crds.json`, { apiVersion: "v1", kind: "List", items });
  await kubectl("create", "--validate=false", "--filename", file);
  await kubectl("create", "namespace", "istio-system");
}

async function startMesh(): Promise<Pick<World, "istiod" | "envoy">> {
  // The access log has Envoy's reason for each failure.
  const mesh = { ...MESH, accessLogFile: `${LOGS}/envoy-access.log` };
  // HBONE needs Istio's own build of Envoy.
  const env = { ...ISTIOD_ENV, PILOT_ENABLE_SENDING_HBONE: "false" };
  const istiod = await Istiod.inCluster(KUBECONFIG, mesh, env);
  // istiod ignores failover priorities for a client without labels.
  const metadata = { ...SIDECAR.metadata, CLUSTER_ID: "Kubernetes", LABELS: { app: "web" } };
  const node = { ...SIDECAR, metadata, locality: "here" };
  const envoy = await Envoy.run(bootstrapFor({ ...node, ads: istiod.xds, delta: true }));
  addEventListener("unload", () => {
    for (const { name, text } of [istiod.process, envoy.process]) {
      Deno.writeTextFileSync(`${LOGS}/${name}.log`, text.join("\n"));
    }
  });
  return { istiod, envoy };
}
