/**
 * Installs the peers that come from conda-forge, with micromamba.
 *
 * @module
 */
import { step } from "./installs.ts";
import type { Peer } from "./peers.ts";

/** A self-contained program in a conda-forge package. */
export interface CondaPeer extends Peer {
  /** The package's name and version. */
  readonly spec: string;
}

export const CONDA_PEERS: readonly CondaPeer[] = [
  { binary: "etcd", spec: "etcd=3.4.16", what: "the store of the Kubernetes API" },
  { binary: "kube-apiserver", spec: "kubernetes-server=1.34.3", what: "Kubernetes API server" },
  { binary: "kubectl", spec: "kubernetes-client=1.34.3", what: "Kubernetes client" },
  { binary: "helm", spec: "kubernetes-helm=4.2.0", what: "Helm, to render the chart" },
];

export const CONSUL_PEER: CondaPeer = {
  binary: "consul",
  spec: "consul=1.7.3",
  what: "Consul, a service registry",
};

/** The programs that check the workflows and the scripts, or that their steps need. */
export const RELEASE_TOOLS: readonly CondaPeer[] = [
  { binary: "gh", spec: "gh=2.102.0", what: "GitHub's command line" },
  {
    binary: "kube-controller-manager",
    spec: "kubernetes-server=1.34.3",
    what: "Kubernetes controllers",
  },
  { binary: "actionlint", spec: "actionlint=1.7.12", what: "the linter for GitHub workflows" },
  { binary: "shellcheck", spec: "shellcheck=0.11.0", what: "the linter for shell scripts" },
];

/** Installs a package in a temporary environment, and keeps only the peer's binary. */
export async function fetchConda(peer: CondaPeer, path: string): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "pinnace-conda-" });
  try {
    await step(folder, "micromamba", [
      ...["create", "--yes", "--quiet", "--prefix", `${folder}/env`],
      ...["--override-channels", "--channel", "conda-forge", peer.spec],
    ]);
    await Deno.copyFile(`${folder}/env/bin/${peer.binary}`, path);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
