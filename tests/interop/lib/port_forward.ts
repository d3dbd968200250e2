/**
 * Stands in for the kubelet, for tests that have an API server but no node. It gives each proxy a
 * ready Pod, and has a `kubectl` that answers `port-forward POD :15000` from that proxy's admin port.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { binary } from "./binaries.ts";
import type { Envoy } from "./envoy.ts";
import type { Kube } from "./kube.ts";

const RELAY = fileURLToPath(new URL("port_forward_relay.ts", import.meta.url));

/** The marks that Istio's injector and its CNI plugin leave on a pod. */
export const POD_MARKS = {
  sidecar: {
    labels: { "security.istio.io/tlsMode": "istio" },
    annotations: { "sidecar.istio.io/status": '{"containers":["istio-proxy"]}' },
  },
  ambient: { annotations: { "ambient.istio.io/redirection": "enabled" } },
} as const;

export class PortForwards implements AsyncDisposable {
  readonly #kube: Kube;
  readonly #folder: TempFolder;

  private constructor(kube: Kube, folder: TempFolder) {
    this.#kube = kube;
    this.#folder = folder;
  }

  static async create(kube: Kube): Promise<PortForwards> {
    const folder = await TempFolder.create();
    const script = `#!/bin/sh
case " $* " in
  *" port-forward "*) exec '${Deno.execPath()}' run -A --no-config '${RELAY}' '${folder.path}' "$@" ;;
  *) exec '${binary("kubectl")}' "$@" ;;
esac
`;
    await Deno.writeTextFile(folder.at("kubectl"), script, { mode: 0o755 });
    return new PortForwards(kube, folder);
  }

  /** Returns the variables with which a command finds this `kubectl` and the cluster. */
  envFor(path: string = Deno.env.get("PATH")!): { PATH: string; KUBECONFIG: string } {
    return { PATH: `${this.#folder.path}:${path}`, KUBECONFIG: this.#kube.kubeconfig };
  }

  /** Lets the pod of this name, which must be unique in the cluster, lead to a proxy. */
  async connect(pod: string, { admin }: Envoy): Promise<void> {
    await this.#folder.write(`${pod}.admin`, admin);
  }

  /** Creates a ready pod. With a proxy, it has a sidecar; otherwise it is in ambient mode. */
  async addPod(namespace: string, name: string, sidecar?: Envoy): Promise<void> {
    const pods = `/api/v1/namespaces/${namespace}/pods`;
    const containers = ["app", ...sidecar ? ["istio-proxy"] : []]
      .map((name) => ({ name, image: "none" }));
    // No controller creates the default account.
    const account = { metadata: { name } };
    await this.#kube.request("POST", `/api/v1/namespaces/${namespace}/serviceaccounts`, account);
    await this.#kube.request("POST", pods, {
      metadata: { name, ...POD_MARKS[sidecar ? "sidecar" : "ambient"] },
      spec: { nodeName: "node-1", serviceAccountName: name, containers },
    });
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    await this.#kube.request("PATCH", `${pods}/${name}/status`, { status });
    if (sidecar !== undefined) await this.connect(name, sidecar);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#folder[Symbol.asyncDispose]();
  }
}
