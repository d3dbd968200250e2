/**
 * A mesh in ambient mode, with the chart's receiver, two invited sites, and an edge that writes to
 * the cluster itself. It starts without a waypoint.
 *
 * @module
 */
import { dump } from "js-yaml";
import { helmCommands } from "../../helm_manual.ts";
import { AmbientMesh } from "../lib/ambient/mesh.ts";
import { inCheckout } from "../lib/chart.ts";
import { Pod } from "../lib/kube_pod.ts";
import { freePort } from "../lib/ports.ts";
import { Machine, tokenIn } from "../recipes/machine.ts";

export const HOSTS = {
  "receiver.example.org": "192.0.2.1",
  "api.vendor.example": "192.0.2.70",
  "reports.paas.example": "192.0.2.71",
  "forged.paas.example": "192.0.2.72",
};

/** The address of the replica's pod, to which tunnelled endpoints lead. */
export const REPLICA_ADDRESS = "10.244.0.10";

/** The name of the release, its namespace and its Deployment. */
const RELEASE = "pinnace";

/** The file that each edge includes. Its main file is left to the guide. */
const INCLUDED = "more.yaml";

export interface Service {
  readonly name: string;
  readonly [key: string]: unknown;
}

/** An edge. Its services have its name as a prefix, because sites share a namespace. */
export class Publisher {
  readonly #machine: Machine;
  readonly #services = new Map<string, Service>();

  constructor(
    machine: Machine,
    readonly name: string,
    readonly namespace: string,
    readonly isTunnelled = false,
  ) {
    this.#machine = machine;
  }

  get config(): string {
    return `${this.name}/pinnace.yaml`;
  }

  hostOf(service: string): string {
    return `${this.name}-${service}.${this.namespace}.svc.cluster.local`;
  }

  /** Adds or replaces services, in one edit. */
  async publish(services: readonly Service[]): Promise<void> {
    for (const one of services) {
      this.#services.set(one.name, { ...one, name: `${this.name}-${one.name}` });
    }
    const text = dump({ services: [...this.#services.values()] }, { noRefs: true });
    await this.#machine.folder.write(`${this.name}/${INCLUDED}`, text);
  }

  /** Runs `status --wait` with its default timeout, and returns its output. */
  wait(): Promise<string> {
    return this.#machine.run(`pinnace status --config ${this.config} --wait`);
  }

  async start(): Promise<this> {
    await this.#machine.edit(this.config, /^services:/m, `include: [${INCLUDED}]\nservices:`);
    await this.publish([]);
    await this.#machine.serve(`pinnace --config ${this.config}`);
    return this;
  }
}

export interface World {
  readonly stack: AsyncDisposableStack;
  readonly mesh: AmbientMesh;
  /** The workstation, and the machine of every edge. */
  readonly machine: Machine;
  readonly receiver: Receiver;
  /** Writes to the namespace `depot`. */
  readonly edge: Publisher;
  /** The site of the guide, in the namespace `shop`. */
  readonly fra: Publisher;
  /** A site with the tunnel, in the namespace `shop`. */
  readonly lis: Publisher;
}

export class Receiver implements AsyncDisposable {
  #pod: Pod | undefined;

  constructor(readonly mesh: AmbientMesh, readonly machine: Machine) {}

  /** Runs the manual's `helm` command, and replaces the pod as the Deployment's controller would. */
  async apply(): Promise<void> {
    const { kube } = this.mesh;
    const [upgrade] = helmCommands("upgrade");
    const env = { KUBECONFIG: kube.kubeconfig };
    await inCheckout(this.machine.folder, `${upgrade} --wait=hookOnly`, env);
    await this.#stop();
    this.#pod = await Pod.start(kube, RELEASE, RELEASE, { address: REPLICA_ADDRESS, prefix: [] });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pod?.[Symbol.asyncDispose]();
  }

  async #stop(): Promise<void> {
    if (this.#pod === undefined) return;
    await this.#pod[Symbol.asyncDispose]();
    await this.mesh.kube.request("DELETE", `/api/v1/namespaces/${RELEASE}/pods/${this.#pod.name}`);
  }
}

/** `values` are further lines of the chart's values. */
export async function startWorld(stack: AsyncDisposableStack, values = ""): Promise<World> {
  const mesh = stack.use(await AmbientMesh.start(["shop", "depot"]));
  const machine = stack.use(await Machine.create());
  Object.assign(machine.env, mesh.envFor(machine.env.PATH));

  // `ping` verifies a provider's certificate against the CAs of its own machine.
  await machine.folder.write("roots.crt", mesh.authority.cert);
  await machine.run("mount --bind roots.crt /etc/ssl/certs/ca-certificates.crt");

  const names = "--host receiver.example.org --namespace shop --image registry.example/pinnace";
  await machine.run(`pinnace init cluster ${names}`);
  await machine.edit("receiver.yaml", /$/, `tunnel: { enabled: true }\n${values}`);
  const receiver = stack.use(new Receiver(mesh, machine));
  await receiver.apply();

  const [edge, fra, lis] = await Promise.all([
    startEdge(mesh, machine),
    startSite(new Publisher(machine, "fra", "shop"), machine),
    startSite(new Publisher(machine, "lis", "shop", true), machine),
  ]);
  return { stack, mesh, machine, receiver, edge, fra, lis };
}

async function startEdge({ kube }: AmbientMesh, machine: Machine): Promise<Publisher> {
  const edge = new Publisher(machine, "edge", "depot");
  const settings = {
    listen: [],
    admin: `127.0.0.1:${freePort()}`,
    defaults: { namespace: edge.namespace },
    sinks: [{ name: "cluster", kubernetes: { kubeconfig: kube.kubeconfig } }],
    services: [],
  };
  await Deno.mkdir(machine.folder.at(edge.name));
  await Deno.writeTextFile(machine.folder.at(edge.config), dump(settings));
  return await edge.start();
}

async function startSite(site: Publisher, machine: Machine): Promise<Publisher> {
  const flags = `--namespace ${site.namespace}${site.isTunnelled ? " --tunnel" : ""}`;
  const token = tokenIn(await machine.run(`pinnace invite ${site.name} ${flags}`));
  await machine.run(`pinnace join ${token} --dir ${site.name} --admin 127.0.0.1:${freePort()}`);
  return await site.start();
}
