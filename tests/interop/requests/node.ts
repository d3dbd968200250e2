/**
 * A one-node Kubernetes cluster with a kubelet, containerd, kube-proxy and CoreDNS.
 *
 * @module
 */
import { assert } from "@std/assert";
import { dump } from "js-yaml";
import { SlowLink } from "../../core/net/http2/slow_link.ts";
import { unpacked } from "../lib/debian.ts";
import { CONTAINERD, NODE_VERSION } from "../lib/node_peers.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { openClusterNetwork, PUBLIC } from "../tunnel/network.ts";
import { buildImages, PAUSE_IMAGE } from "./image.ts";
import { execute, HOME, KUBECONFIG, launchWith, write } from "./programs.ts";

/** The host name that `isolate.sh` sets. */
const NAME = "pinnace-node";

const PODS = "10.244.0.0/24";
const SERVICES = "10.96.0.0/16";

/** kube-proxy serves these addresses once a Service's status has them. */
export const BALANCERS: readonly string[] = Array.from(
  { length: 8 },
  (_, at) => `10.78.0.${at + 1}`,
);

/** For conditions that take a command to check, and minutes on a busy machine. */
export const PATIENTLY = { deadline: 180_000, every: 1000 } as const;

const ETCD_PORT = 2379;

const DNS_RECORDS = `${HOME}/records`;

const LINKS = `link add cni0 address 02:00:00:00:00:01 type bridge
address add 10.244.0.1/24 dev cni0
link set cni0 up
route add ${SERVICES} dev cni0
route add 10.78.0.0/24 dev cni0`;

const KUBEADM = [{
  apiVersion: "kubeadm.k8s.io/v1beta4",
  kind: "InitConfiguration",
  localAPIEndpoint: { advertiseAddress: PUBLIC },
  nodeRegistration: { name: NAME, criSocket: "unix:///run/containerd/containerd.sock" },
}, {
  apiVersion: "kubeadm.k8s.io/v1beta4",
  kind: "ClusterConfiguration",
  kubernetesVersion: `v${NODE_VERSION}`,
  certificatesDir: `${HOME}/pki`,
  encryptionAlgorithm: "ECDSA-P256",
  networking: { serviceSubnet: SERVICES },
}];

const API_FLAGS = {
  "advertise-address": PUBLIC,
  "service-cluster-ip-range": SERVICES,
  "authorization-mode": "RBAC",
  "client-ca-file": "pki/ca.crt",
  "tls-cert-file": "pki/apiserver.crt",
  "tls-private-key-file": "pki/apiserver.key",
  "kubelet-client-certificate": "pki/apiserver-kubelet-client.crt",
  "kubelet-client-key": "pki/apiserver-kubelet-client.key",
  "feature-gates": "SizeBasedListCostEstimate=false", // it needs a newer etcd
  "service-account-issuer": "https://kubernetes.default.svc",
  "service-account-key-file": "pki/sa.pub",
  "service-account-signing-key-file": "pki/sa.key",
};

const POD_NETWORK = {
  cniVersion: "1.0.0",
  name: "pods",
  plugins: [{
    type: "bridge",
    bridge: "cni0",
    isDefaultGateway: true,
    ipam: { type: "host-local", subnet: PODS },
  }],
};

const KUBELET = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  featureGates: { KubeletInUserNamespace: true },
  // For `kubectl exec`. The API server has authorized the user.
  authentication: { x509: { clientCAFile: `${HOME}/pki/ca.crt` } },
  authorization: { mode: "AlwaysAllow" },
  clusterDNS: [PUBLIC],
  clusterDomain: "cluster.local",
  cgroupDriver: "cgroupfs",
  oomScoreAdj: 0,
  failSwapOn: false,
  evictionHard: { "memory.available": "0%", "nodefs.available": "0%", "imagefs.available": "0%" },
  imageGCHighThresholdPercent: 100,
  volumePluginDir: `${HOME}/volume-plugins`,
};

const COREFILE = `. {
  bind ${PUBLIC}
  kubernetes cluster.local {
    kubeconfig ${KUBECONFIG} kubernetes-super-admin@kubernetes
  }
  hosts ${DNS_RECORDS} {
    ttl 1
    reload 1s
  }
}`;

export class ApiServer {
  process!: Process;
  /** Its link to etcd. The round trip is in milliseconds. */
  readonly storage = { roundTrip: 0 };
  readonly #link = SlowLink.start(ETCD_PORT, this.storage);

  async start(): Promise<void> {
    const etcd = `http://127.0.0.1:${(await this.#link).port}`;
    this.process = launchWith("kube-apiserver", { ...API_FLAGS, "etcd-servers": etcd });
    await this.ready();
  }

  async ready(): Promise<void> {
    await this.process.expect("it is ready", () => kubectl("get", "--raw=/readyz"), PATIENTLY);
  }

  async kill(): Promise<void> {
    this.process.signal("SIGKILL");
    await this.process.end();
  }
}

export function kubectl(...args: readonly string[]): Promise<string> {
  return execute("kubectl", ...args);
}

export function ctr(...args: readonly string[]): Promise<string> {
  return execute("ctr", "--namespace=k8s.io", ...args);
}

/** Sets the one name outside the cluster that CoreDNS resolves. */
export async function setDnsRecord(name: string, address: string): Promise<void> {
  await write(DNS_RECORDS, `${address} ${name}`);
}

/** Starts the node, with Pinnace's image loaded. */
export async function startNode(): Promise<ApiServer> {
  assert(Deno.ppid === 1 && Deno.hostname() === NAME, "the node runs only inside isolate.sh");
  await openNetwork();
  const [api] = await Promise.all([startControlPlane(), startRuntime()]);
  await startAgents();
  return api;
}

async function openNetwork(): Promise<void> {
  await openClusterNetwork();
  await execute("ip", "-batch", await write(`${HOME}/links`, LINKS));
  await write("/etc/hosts", `127.0.0.1 localhost\n${PUBLIC} ${NAME}`);
  await write("/etc/resolv.conf", `nameserver ${PUBLIC}`);
}

async function startControlPlane(): Promise<ApiServer> {
  const config = await write(`${HOME}/kubeadm.yaml`, KUBEADM.map((one) => dump(one)).join("---\n"));
  const phase = ["kubeadm", "init", "phase"];
  await execute(...phase, "certs", "all", "--config", config);
  await execute(
    ...phase,
    "kubeconfig",
    "super-admin",
    "--config",
    config,
    "--kubeconfig-dir",
    HOME,
  );
  launchWith("etcd", { "data-dir": "etcd", "unsafe-no-fsync": true });
  const api = new ApiServer();
  await api.start();
  const common = { kubeconfig: KUBECONFIG, "leader-elect": false, "secure-port": 0 };
  launchWith("kube-scheduler", common);
  launchWith("kube-controller-manager", {
    ...common,
    "root-ca-file": "pki/ca.crt",
    "service-account-private-key-file": "pki/sa.key",
    "flex-volume-plugin-dir": KUBELET.volumePluginDir,
  });
  return api;
}

async function startRuntime(): Promise<void> {
  await write(`${HOME}/cni/pods.conflist`, POD_NETWORK);
  const settings = `version = 2
    disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
    [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "${PAUSE_IMAGE}"
    restrict_oom_score_adj = true
    disable_apparmor = true
    cni = { bin_dir = "${unpacked(CONTAINERD, "/usr/lib/cni")}", conf_dir = "${HOME}/cni" }`;
  const runtime = launchWith("containerd", {
    config: await write(`${HOME}/containerd.toml`, settings),
  });
  const archives = await buildImages();
  await runtime.expect("it answers", () => ctr("version"), PATIENTLY);
  for (const archive of archives) await ctr("images", "import", archive);
}

async function startAgents(): Promise<void> {
  const config = await write(`${HOME}/kubelet.json`, KUBELET);
  launchWith("kubelet", { kubeconfig: KUBECONFIG, config, "node-ip": PUBLIC });
  await until("the node is registered", () => kubectl("get", "node", NAME), PATIENTLY);
  launchWith("kube-proxy", {
    kubeconfig: KUBECONFIG,
    "cluster-cidr": PODS,
    // The zeros leave the machine's settings as they are.
    "oom-score-adj": 0,
    "conntrack-max-per-core": 0,
    "conntrack-tcp-timeout-established": 0,
    "conntrack-tcp-timeout-close-wait": 0,
  });
  launchWith("coredns", { conf: await write(`${HOME}/Corefile`, COREFILE) });
}
