/**
 * Stands in for the kubelet: runs Pinnace as a pod of a Deployment describes it. Requires Linux and
 * root.
 *
 * The process gets the pod's arguments, user, host name, volumes and service account, in a root
 * directory that it cannot write to. This checkout replaces the image. It shares the host's
 * network, unless it is given one.
 *
 * @module
 */
import http from "node:http";
import https from "node:https";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import type { Kube } from "./kube.ts";
import { Process } from "./process.ts";
import { processWords, refuseExecutable, sharedBundle } from "../../program.ts";

const SOURCE = fileURLToPath(new URL("../../../", import.meta.url));

/** What Deno needs of the host. */
const SYSTEM = ["/usr", "/lib", "/lib64", "/dev", "/proc"];

/** https://kubernetes.io/docs/tasks/network/customize-hosts-file-for-pods/ */
const KUBELET_HOSTS = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";

type ProbeName = "startupProbe" | "readinessProbe" | "livenessProbe";

interface HttpGet {
  readonly path: string;
  readonly port: string;
  readonly scheme?: "HTTP" | "HTTPS";
}

type Container =
  & Readonly<Record<ProbeName, { readonly httpGet: HttpGet }>>
  & {
    readonly args: readonly string[];
    readonly env?: readonly Variable[];
    readonly ports: readonly { name: string; containerPort: number }[];
    readonly volumeMounts: readonly { name: string; mountPath: string }[];
  };

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
}

/** A network in which the API server's port is open on 127.0.0.1. */
export interface PodNetwork {
  readonly address: string;
  /** The command prefix that enters it. */
  readonly prefix: readonly string[];
}

const HOST_NETWORK: PodNetwork = { address: "127.0.0.1", prefix: [] };

interface Volume {
  readonly name: string;
  readonly configMap?: { readonly name: string };
  readonly secret?: { readonly secretName: string };
  readonly emptyDir?: object;
  /** The service account's volume, which the API server adds. */
  readonly projected?: object;
}

interface PodObject {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly serviceAccountName: string;
    readonly securityContext: { runAsUser: number; runAsGroup: number; fsGroup: number };
    readonly containers: readonly [Container];
    readonly volumes: readonly Volume[];
  };
}

/** A running pod. Disposing it stops the process and deletes the volumes. */
export class Pod implements AsyncDisposable {
  readonly name: string;
  readonly process: Process;
  readonly #container: Container;
  readonly #root: TempFolder;
  /** The command that enters the container, up to Pinnace's arguments. */
  readonly #enter: readonly string[];
  readonly #env: Readonly<Record<string, string>>;

  private constructor(
    { metadata, spec }: PodObject,
    parts: { root: TempFolder; enter: readonly string[]; env: Readonly<Record<string, string>> },
  ) {
    this.name = metadata.name;
    this.#container = spec.containers[0];
    this.#root = parts.root;
    this.#enter = parts.enter;
    this.#env = parts.env;
    this.process = this.#run(this.#container.args);
  }

  /** Creates a Pod from the Deployment's template, runs it, and waits until its probes pass. */
  static async start(
    kube: Kube,
    namespace: string,
    deployment: string,
    network = HOST_NETWORK,
  ): Promise<Pod> {
    const object = await createPod(kube, namespace, deployment);
    const root = await TempFolder.create();
    let pod: Pod | undefined;
    try {
      await Deno.chmod(root.path, 0o755);
      await writeVolumes(kube, object, root.path);
      await Deno.mkdir(root.at("etc"), { recursive: true });
      await Deno.writeTextFile(root.at("etc/hosts"), KUBELET_HOSTS);
      const cache = await denoCache();
      const variables = object.spec.containers[0].env ?? [];
      const env = {
        KUBERNETES_SERVICE_HOST: "127.0.0.1",
        KUBERNETES_SERVICE_PORT: String(kube.port),
        DENO_DIR: cache,
        DENO_NO_UPDATE_CHECK: "1",
        ...Object.fromEntries(variables.map((one) => [one.name, valueOf(one, network)])),
      };
      const enter = [...network.prefix, ...await enterCommand(object, root.path, cache)];
      pod = new Pod(object, { root, env, enter });
      for (const probe of ["startupProbe", "readinessProbe", "livenessProbe"] as const) {
        await pod.process.expect(`the ${probe} passes`, () => pod!.probe(probe, network.address));
      }
      return pod;
    } catch (error) {
      await (pod ?? root)[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns the number of a named container port. */
  port(name: string): number {
    const port = this.#container.ports.find((one) => one.name === name);
    if (port === undefined) throw new Error(`the container has no port named ${name}`);
    return port.containerPort;
  }

  /** Runs a probe once, and returns whether it passed. Like the kubelet, it trusts any certificate. */
  async probe(name: ProbeName, podHost = "127.0.0.1"): Promise<boolean> {
    const { path, port, scheme } = this.#container[name].httpGet;
    const [client, protocol] = scheme === "HTTPS" ? [https, "https"] : [http, "http"];
    const url = `${protocol}://${podHost}:${this.port(port)}${path}`;
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      client.get(url, { agent: false, rejectUnauthorized: false }, resolve).on("error", reject);
    });
    response.resume();
    return response.statusCode === 200;
  }

  /** Runs `pinnace COMMAND` with the container's own arguments, and returns its output. */
  async exec(...command: readonly string[]): Promise<string> {
    await using process = this.#run([...command, ...this.#container.args]);
    if (!(await process.end()).success) throw new Error(process.describe());
    return process.text.join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
    await this.#root[Symbol.asyncDispose]();
  }

  #run(args: readonly string[]): Process {
    const [command, ...prefix] = this.#enter;
    const all = [...prefix, ...args];
    return Process.start({ name: this.name, command: command!, args: all, env: this.#env });
  }
}

function valueOf({ name, value, valueFrom }: Variable, { address }: PodNetwork): string {
  if (valueFrom === undefined) return value ?? "";
  if (valueFrom.fieldRef?.fieldPath === "status.podIP") return address;
  throw new Error(`variable ${name} has an unsupported source`);
}

/** Creates a Pod as a ReplicaSet would, so that admission checks and completes it. */
async function createPod(
  kube: Kube,
  namespace: string,
  deployment: string,
): Promise<PodObject> {
  const { spec: { template } } = await kube.request<{ spec: { template: PodObject } }>(
    "GET",
    `/apis/apps/v1/namespaces/${namespace}/deployments/${deployment}`,
  );
  const pod = { ...template, metadata: { ...template.metadata, generateName: `${deployment}-` } };
  return await kube.request("POST", `/api/v1/namespaces/${namespace}/pods`, pod);
}

async function writeVolumes(kube: Kube, pod: PodObject, root: string): Promise<void> {
  const { containers, volumes, securityContext } = pod.spec;
  for (const { name, mountPath } of containers[0].volumeMounts) {
    const volume = volumes.find((one) => one.name === name)!;
    const folder = join(root, mountPath);
    await Deno.mkdir(folder, { recursive: true });
    if (volume.emptyDir !== undefined) {
      await Deno.chown(folder, 0, securityContext.fsGroup);
      await Deno.chmod(folder, 0o2777);
      continue;
    }
    // The kubelet links each file through `..data`, so that it can replace all at once.
    await Deno.mkdir(`${folder}/..first`);
    await Deno.symlink("..first", `${folder}/..data`);
    for (const [file, text] of Object.entries(await filesOf(kube, pod, volume))) {
      await Deno.writeTextFile(`${folder}/..first/${file}`, text);
      await Deno.symlink(`..data/${file}`, `${folder}/${file}`);
    }
  }
}

async function filesOf(
  kube: Kube,
  { metadata: { namespace, name: pod }, spec }: PodObject,
  { name, configMap, secret, projected }: Volume,
): Promise<Readonly<Record<string, string>>> {
  const read = async (path: string) => {
    const url = `/api/v1/namespaces/${namespace}/${path}`;
    return (await kube.request<{ data: Record<string, string> }>("GET", url)).data;
  };
  if (configMap !== undefined) return await read(`configmaps/${configMap.name}`);
  if (secret !== undefined) {
    const data = await read(`secrets/${secret.secretName}`);
    return Object.fromEntries(Object.entries(data).map(([file, text]) => [file, atob(text)]));
  }
  if (projected === undefined) throw new Error(`volume ${name} has an unsupported type`);
  const token = await kube.serviceAccountToken(namespace, spec.serviceAccountName, pod);
  return { token, namespace, "ca.crt": kube.credentials.ca };
}

/** Creates the mount points. The mounts exist only in the command's own mount namespace. */
async function enterCommand(pod: PodObject, root: string, cache: string): Promise<string[]> {
  refuseExecutable("mounts Deno and the source in a pod");
  // Mount the source tree's entries, because the tree itself may be private to root.
  const source = [...Deno.readDirSync(SOURCE)].map(({ name }) => SOURCE + name);
  const bundle = [sharedBundle() ?? []].flat();
  const script = ["set -e", `hostname ${pod.metadata.name}`];
  for (const path of [...SYSTEM, Deno.execPath(), cache, ...source, ...bundle]) {
    const info = await Deno.stat(path).catch(() => undefined);
    if (info === undefined) continue; // not every system has /lib64
    const target = join(root, path);
    await Deno.mkdir(info.isDirectory ? target : dirname(target), { recursive: true });
    if (!info.isDirectory) await Deno.writeTextFile(target, "");
    script.push(`mount --rbind '${path}' '${target}'`);
  }
  const { runAsUser, runAsGroup, fsGroup } = pod.spec.securityContext;
  return [
    ...["unshare", "--mount", "--uts", "sh", "-c", [...script, 'exec "$@"'].join("\n"), "sh"],
    ...["chroot", `--userspec=+${runAsUser}:+${runAsGroup}`, `--groups=+${fsGroup}`, root],
    ...processWords(),
  ];
}

async function denoCache(): Promise<string> {
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["info", "--json"] }).output();
  return JSON.parse(new TextDecoder().decode(stdout)).denoDir;
}
