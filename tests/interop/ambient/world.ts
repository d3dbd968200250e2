/**
 * The chart's receiver before and after it enters an ambient mesh, with istiod and invited sites.
 *
 * @module
 */
import { SlowLink } from "../../core/net/http2/slow_link.ts";
import { Authority, TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, start, succeeds } from "../enrolment/bench.ts";
import { helm, type Values } from "../lib/chart.ts";
import { Istiod } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { Process } from "../lib/process.ts";
import { ISTIOD_ENV } from "../lib/registry_mesh.ts";
import { Host, openClusterNetwork, PUBLIC } from "../tunnel/network.ts";

/** The name of the release, its namespace and its objects. */
export const RELEASE = "pinnace";

/** The path of a ztunnel binary. No package registry has one. */
export const ZTUNNEL = Deno.env.get("ZTUNNEL") || undefined;

/** istiod's port for xDS over TLS and for its CA. */
export const SECURE_PORT = 15012;

/** The receiver's pod outside and inside the mesh, and a client's pod in each of two namespaces. */
const HOSTS = ["before", "after", "shop", "bank"] as const;

export interface World {
  readonly stack: AsyncDisposableStack;
  readonly kube: Kube;
  readonly istiod: Istiod;
  readonly bench: Bench;
  readonly hosts: Readonly<Record<typeof HOSTS[number], Host>>;
  readonly ztunnels: Process[];
  /** The link from the receiver's pods to the API server. Milliseconds. */
  readonly apiLink: { roundTrip: number };
  /** Signs the certificates of the receiver and the backends. */
  readonly authority: Authority;
}

export async function startWorld(stack: AsyncDisposableStack): Promise<World> {
  await openClusterNetwork();
  const networking = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];
  const crds = [...networking, "AuthorizationPolicy", "PeerAuthentication"];
  const namespaces = [RELEASE, "shop", "bank", "istio-system"];
  const kube = stack.use(await Kube.start({ crds, namespaces }));
  const root = stack.use(await TempFolder.create());
  const hosts = {} as Record<typeof HOSTS[number], Host>;
  for (const [index, name] of HOSTS.entries()) {
    const link = { address: `10.244.${index}.2`, gateway: `10.244.${index}.1` };
    hosts[name] = await Host.open(stack, name, link);
  }
  const apiLink = { roundTrip: 0 };
  const relay = stack.use(await SlowLink.start(kube.port, apiLink));
  const args = ["-db", "-f", await root.write("haproxy.cfg", balancerConfig(kube, relay, hosts))];
  stack.use(Process.start({ name: "haproxy", command: "haproxy", args }));
  const ca = ZTUNNEL ? { ENABLE_CA_SERVER: "true", PILOT_CERT_PROVIDER: "istiod" } : undefined;
  const flags = { secureGRPCAddr: ZTUNNEL ? `${PUBLIC}:${SECURE_PORT}` : "" };
  const istiod = stack.use(
    await Istiod.inCluster(kube.kubeconfig, {}, { ...ISTIOD_ENV, ...ca }, flags),
  );
  const bench = new Bench(root, ["--kubeconfig", kube.kubeconfig]);
  const authority = await Authority.create("ambient");
  await helm(["install", RELEASE, "--namespace", RELEASE, ...bench.receiver], {
    image: { repository: "pinnace" },
    tls: { ...await authority.issue({ names: `IP:${PUBLIC}` }), ca: authority.cert },
    enrol: { enabled: true },
    liveness: "replica",
    namespaces: ["shop"],
    receive: { merge: "endpoints" },
    tunnel: { enabled: true },
  });
  return { stack, kube, istiod, bench, hosts, authority, apiLink, ztunnels: [] };
}

export function upgrade({ bench }: World, values: Values): Promise<string> {
  return helm(["upgrade", RELEASE, "-n", RELEASE, "--reuse-values", ...bench.receiver], values);
}

export function hostOf(service: string): string {
  return `${service}.shop.svc.cluster.local`;
}

/** `config` replaces the services in the file that `join` writes. */
export async function startSite(
  { stack, bench }: World,
  name: string,
  config: string,
  ...flags: readonly string[]
): Promise<Process> {
  const token = await bench.invite(name, "--address", PUBLIC, "--host", hostOf("mixed"), ...flags);
  await succeeds(...bench.joinArguments(token, name));
  await bench.edit(`${name}/pinnace.yaml`, /^admin:.*\n/m, "");
  await bench.edit(`${name}/pinnace.yaml`, /^services:.*/ms, `admin: 127.0.0.1:0\n${config}\n`);
  return stack.use(start(bench.config(name)));
}

/** Records a pod as the kubelet and istio-cni would. */
export async function markCaptured(
  { kube }: World,
  namespace: string,
  name: string,
  { address }: Host,
): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
  const annotations = { "ambient.istio.io/redirection": "enabled" };
  await kube.request("PATCH", path, { metadata: { annotations } });
  const conditions = [{ type: "Ready", status: "True" }];
  const status = { phase: "Running", podIP: address, conditions };
  await kube.request("PATCH", `${path}/status`, { status });
}

/** HAProxy stands in for the Service, and brings the API server's loopback port into each pod. */
function balancerConfig(kube: Kube, relay: SlowLink, { before, after }: World["hosts"]): string {
  const api = `127.0.0.1:${kube.port}`;
  return `
    global
      maxconn 500
    defaults
      mode tcp
      timeout connect 2s
      timeout client 1h
      timeout server 1h
    listen receive
      bind ${PUBLIC}:9901
      option httpchk GET /readyz
      option redispatch 1
      default-server check port 15014 inter 2s downinter 200ms fall 2 rise 1
      server after ${after.address}:9901
      server before ${before.address}:9901 backup no-check
    listen api
      bind ${api} namespace ${before.namespace}
      bind ${api} namespace ${after.namespace}
      server api 127.0.0.1:${relay.port}\n`;
}
