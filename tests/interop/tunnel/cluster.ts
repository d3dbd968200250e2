/**
 * A cluster with three of the chart's replicas behind HAProxy, istiod, a sidecar and a ztunnel client.
 *
 * @module
 */
import { Bench, succeeds } from "../enrolment/bench.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { helm } from "../lib/chart.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import { Istiod } from "../lib/istiod.ts";
import { Kube } from "../lib/kube.ts";
import { Pod } from "../lib/kube_pod.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";
import { Process } from "../lib/process.ts";
import { ISTIOD_ENV, MESH, SIDECAR } from "../lib/registry_mesh.ts";
import { finishAll } from "../lib/replica_fleet.ts";
import { encode, writeAll } from "./backends.ts";
import { Host, openClusterNetwork, PUBLIC } from "./network.ts";
import { assertEquals } from "@std/assert";

/** The name of the release, its namespace and its objects. */
export const RELEASE = "pinnace";

const PODS = `/api/v1/namespaces/${RELEASE}/pods`;

export const RECEIVE_PORT = 9901;
export const ADMIN_PORT = 15014;

export class Cluster {
  /** The newest pod at each address. */
  readonly pods = new Map<string, Pod>();
  readonly bench: Bench;
  ztunnel!: MeshProxy;
  /** The output of `helm install`. */
  notes = "";
  readonly #hosts: Host[] = [];

  private constructor(
    readonly stack: AsyncDisposableStack,
    readonly kube: Kube,
    readonly root: TempFolder,
  ) {
    this.bench = new Bench(root, ["--kubeconfig", kube.kubeconfig]);
  }

  static async start(stack: AsyncDisposableStack): Promise<Cluster> {
    await openClusterNetwork();
    const crds = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];
    const kube = stack.use(
      await Kube.start({ crds, namespaces: [RELEASE, "shop", "istio-system"] }),
    );
    const cluster = new Cluster(stack, kube, stack.use(await TempFolder.create()));
    await finishAll([cluster.#startMesh(), cluster.#startReplicas()]);
    return cluster;
  }

  /** Starts a pod at an address that has none, or whose pod has ended. */
  async startPod(address: string): Promise<void> {
    const host = this.#hostAt(address);
    await host.run("nft", "flush ruleset");
    const previous = this.pods.get(address);
    if (previous !== undefined) await this.kube.request("DELETE", `${PODS}/${previous.name}`);
    const pod = this.stack.use(await Pod.start(this.kube, RELEASE, RELEASE, host));
    this.pods.set(address, pod);
    // istiod then knows a pod with the same address as the tunnelled endpoints.
    const status = {
      phase: "Running",
      podIP: address,
      conditions: [{ type: "Ready", status: "True" }],
    };
    await this.kube.request("PATCH", `${PODS}/${pod.name}/status`, { status });
  }

  /** Drops all packets of a pod, as when its node fails, until the next pod starts there. */
  async cutOff(address: string): Promise<void> {
    const chains = ["input", "output"].map((hook) =>
      `add chain ip node ${hook} { type filter hook ${hook} priority 0; policy drop; }`
    );
    await this.#hostAt(address).run("nft", ["add table ip node", ...chains].join("; "));
  }

  /** Sends new connections only to these pods. Open connections stay. */
  async balanceOver(addresses: readonly string[]): Promise<void> {
    const commands = this.#hosts.map(({ address }) =>
      `set weight receive/${address} ${addresses.includes(address) ? 1 : 0}`
    );
    const socket = await Deno.connect({ transport: "unix", path: this.root.at("haproxy.sock") });
    await writeAll(socket, encode(`${commands.join(";")}\n`));
    assertEquals((await new Response(socket.readable).text()).trim(), "");
  }

  #hostAt(address: string): Host {
    return this.#hosts.find((one) => one.address === address)!;
  }

  async #startMesh(): Promise<void> {
    const { stack, kube } = this;
    // HBONE needs Istio's own build of Envoy.
    const env = { ...ISTIOD_ENV, PILOT_ENABLE_SENDING_HBONE: "false" };
    const istiod = stack.use(await Istiod.inCluster(kube.kubeconfig, MESH, env));
    const metadata = { ...SIDECAR.metadata, CLUSTER_ID: "Kubernetes" };
    stack.use(
      await Envoy.run(bootstrapFor({ ...SIDECAR, metadata, ads: istiod.xds, delta: true })),
    );
    this.ztunnel = stack.use(MeshProxy.ztunnel(istiod.xds));
  }

  async #startReplicas(): Promise<void> {
    for (const number of [1, 2, 3]) {
      const link = { address: `10.244.${number}.2`, gateway: `10.244.${number}.1` };
      this.#hosts.push(await Host.open(this.stack, `pod${number}`, link));
    }
    const args = ["-db", "-f", await this.root.write("haproxy.cfg", this.#balancerConfig())];
    this.stack.use(Process.start({ name: "haproxy", command: "haproxy", args }));
    await this.#install();
    await finishAll(this.#hosts.map(({ address }) => this.startPod(address)));
  }

  async #install(): Promise<void> {
    const { root, bench } = this;
    await succeeds("certs", "ca", root.at("ca"));
    await succeeds("certs", "issue", root.at("tls"), PUBLIC, "--server", "--ca", root.at("ca"));
    this.notes = await helm(["install", RELEASE, "--namespace", RELEASE, ...bench.receiver], {
      image: { repository: "pinnace" },
      tls: {
        cert: await bench.read("tls/tls.crt"),
        key: await bench.read("tls/tls.key"),
        ca: await bench.read("tls/ca.crt"),
      },
      enrol: { enabled: true },
      liveness: "replica",
      namespaces: ["shop"],
      receive: { merge: "endpoints" },
      tunnel: { enabled: true },
    });
  }

  /** HAProxy also brings the API server's loopback port into each pod. */
  #balancerConfig(): string {
    const api = `127.0.0.1:${this.kube.port}`;
    const forEachPod = (line: (host: Host) => string): string => this.#hosts.map(line).join("\n");
    return `
      global
        maxconn 500
        stats socket ${this.root.at("haproxy.sock")} level admin
      defaults
        mode tcp
        timeout connect 2s
        timeout client 1h
        timeout server 1h
      listen receive
        bind ${PUBLIC}:${RECEIVE_PORT}
        balance roundrobin
        option redispatch 1
        default-server check port ${ADMIN_PORT} inter 2s downinter 100ms fall 2 rise 1
        ${forEachPod(({ address }) => `server ${address} ${address}:${RECEIVE_PORT}`)}
      listen api
        ${forEachPod(({ namespace }) => `bind ${api} namespace ${namespace}`)}
        server api ${api}\n`;
  }
}
