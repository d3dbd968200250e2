/**
 * The programs of a Kubernetes node, and what they need from the machine.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { CondaPeer } from "./conda.ts";
import type { DebianPeer } from "./debian.ts";
import { run } from "./run_command.ts";

export const NODE_VERSION = "1.34.3";

const SERVER = `kubernetes-server=${NODE_VERSION}`;
const NODE = `kubernetes-node=${NODE_VERSION}`;

export const CONTAINERD: DebianPeer = {
  binary: "containerd",
  what: "container runtime, with runc and the network plugins",
  packages: ["containerd", "runc", "containernetworking-plugins"],
};

export const BUILDAH: DebianPeer = {
  binary: "buildah",
  what: "image builder, with BusyBox for the base image",
  packages: [
    "buildah",
    "libgpgme11",
    "libassuan0",
    "libsubid4",
    "libdevmapper1.02.1",
    "busybox-static",
  ],
};

const CONDA: readonly CondaPeer[] = [
  { binary: "kube-scheduler", spec: SERVER, what: "Kubernetes scheduler" },
  { binary: "kubeadm", spec: NODE, what: "kubeadm, to issue a cluster's certificates" },
  { binary: "kubelet", spec: NODE, what: "Kubernetes node agent" },
  { binary: "kube-proxy", spec: NODE, what: "Kubernetes service proxy" },
  { binary: "coredns", spec: "coredns=1.8.4", what: "DNS server" },
];

export const NODE_PEERS = { conda: CONDA, debian: [CONTAINERD, BUILDAH] } as const;

const COMMANDS = [
  ...["unshare", "nsenter", "setpriv", "pgrep", "systemctl", "node"],
  ...["ip", "ss", "nft", "iptables", "conntrack"],
];

const NAMESPACES = ["--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup"];

/** Returns what this machine lacks to run a node, or undefined if it can run one. */
export async function missingForNode(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "Linux";
  if (Deno.uid() !== 0) return "root";
  if (!await works("grep", "-q", "^12\\.", "/etc/debian_version")) return "Debian 12";
  if (!existsSync("/sys/fs/cgroup/memory")) return "cgroup v1";
  if (!await works("test", "-w", "/sys/fs/cgroup/memory")) return "writable cgroups";
  for (const command of COMMANDS) {
    if (!await works("sh", "-c", `command -v ${command}`)) return `the command ${command}`;
  }
  const canIsolate = await works("unshare", ...NAMESPACES, "--fork", "--mount-proc", "true");
  return canIsolate ? undefined : "permission to create namespaces";
}

function works(...command: readonly string[]): Promise<boolean> {
  return run(...command).then(() => true, () => false);
}
