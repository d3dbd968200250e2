/**
 * Moves one service into the cluster and out again by the steps of docs/moving.md, under traffic.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { until } from "../lib/wait.ts";
import { hostOf } from "../providers/mesh.ts";
import { KubeService, MACHINES, PORTS, type Protocol, PROTOCOLS } from "./backends.ts";
import { Callers, SLOW_STEP } from "./callers.ts";
import { awaitEdits, objectsOf, save, type World } from "./world.ts";

export interface MoveOptions {
  readonly site: string;
  readonly name: string;
  /** The names of the Kubernetes Service's ports. */
  readonly portNames: Readonly<Record<Protocol, string>>;
  /** Further keys of the service. */
  readonly keys?: object;
}

const SERVICE = {
  ports: PROTOCOLS.map((one) => `${PORTS[one].port}:${PORTS[one].targetPort}/${one.toUpperCase()}`),
  endpoints: MACHINES,
};

export class Move {
  readonly #world: World;
  readonly #options: MoveOptions;
  readonly #host: string;
  readonly service: KubeService;

  constructor(world: World, options: MoveOptions) {
    this.#world = world;
    this.#options = options;
    this.#host = hostOf(options.name);
    this.service = new KubeService(world.kube, options.name, options.portNames);
  }

  async run(): Promise<void> {
    await this.save({});
    await using callers = new Callers(this.#world.client, this.#host);
    await callers.start(PROTOCOLS);
    await this.#moveIn(callers);
    await this.#moveOut(callers);
  }

  /** Without `keys`, the service leaves the file. */
  save(keys: object | undefined): Promise<void> {
    const { site, name } = this.#options;
    const services = keys ? [{ name, ...SERVICE, ...this.#options.keys, ...keys }] : [];
    return save(this.#world, site, name, dump({ services }));
  }

  async #moveIn(callers: Callers): Promise<void> {
    const { client } = this.#world;
    await this.save({ toCluster: 0 });
    const rule = "trafficPolicy" in (this.#options.keys ?? {}) ? ["-host-1"] : [];
    await this.#awaitObjects(["", ...rule, "-pinnace-machines"]);
    await awaitEdits(this.#world, this.#options.site);
    await callers.reach("the key is added", "machine");
    await this.#changeAddress(callers, client.cutByNewService, () => this.service.create());
    await callers.reach("the Service has no pod", "machine");
    await this.service.addPod();
    await this.save({ toCluster: 50 });
    await callers.reach("50%, at the old address", "machine", "pod");
    await client.resolve(this.#host);
    await callers.reach("50%, at the cluster IP", "machine", "pod");
    await this.save({ toCluster: 100 });
    await callers.reach("100%", "pod");
    await this.#crash(callers);
    await this.save(undefined);
    await this.#awaitObjects([]);
    await callers.reach("the service is removed", "pod");
  }

  /** Calls may fail just after the pod has left, but none at its return. */
  async #crash(callers: Callers): Promise<void> {
    await callers.stop(PROTOCOLS);
    await this.service.setReady(false);
    await callers.start(PROTOCOLS, "machine");
    await callers.reach("no pod is ready", "machine");
    await this.service.setReady(true);
    await callers.reach("the pod is back", "pod");
  }

  async #moveOut(callers: Callers): Promise<void> {
    const { client } = this.#world;
    await this.save({ toCluster: 100 });
    await this.#awaitObjects(["", "-pinnace-machines"]);
    await callers.reach("the service is added", "pod");
    await this.save({ toCluster: 0 });
    await callers.reach("0%", "machine");
    await this.#changeAddress(callers, client.cutByDeletedService, () => this.service.delete());
    await callers.reach("the Service is deleted", "machine");
    await this.save({});
    await this.#awaitObjects([""]);
    await callers.reach("the key is removed", "machine");
  }

  /** The applications in `cut` pause until they have the new address, as the manual warns. */
  async #changeAddress(
    callers: Callers,
    cut: readonly Protocol[],
    change: () => Promise<void>,
  ): Promise<void> {
    const { client } = this.#world;
    const old = client.addressOf(this.#host);
    await callers.stop(cut);
    await change();
    await until("DNS has another address", () => (client.addressOf(this.#host) ?? old) !== old);
    if (cut.length === 0) return;
    await callers.reach("at the old address", "machine");
    await client.resolve(this.#host);
    await callers.start(cut);
  }

  /** Waits until the service has objects with exactly these suffixes. */
  async #awaitObjects(suffixes: readonly string[]): Promise<void> {
    const { name } = this.#options;
    await until(`the cluster has the objects of ${name}`, async () => {
      assertEquals(await objectsOf(this.#world, name), suffixes.map((suffix) => name + suffix));
      return true;
    }, { deadline: SLOW_STEP });
  }
}
