/**
 * An istiod and a Pinnace that read the same file, and an Envoy for each.
 *
 * @module
 */
import { dump } from "js-yaml";
import type { Status } from "../../../lib/app/admin/status_schema.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor } from "../lib/envoy_bootstrap.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Pinnace } from "../lib/pinnace.ts";
import { sidecarBootstrap } from "./agent.ts";
import { type Case, CLIENT_LABELS, isIstio } from "./manifest.ts";
import { LISTENERS, type Side } from "./network.ts";

const ISTIOD_ENV = { ...PLAIN_ENVOY.env, PILOT_DEBOUNCE_AFTER: "10ms" };

/** The annotation that shows which load an object belongs to. */
const LOAD = "test/load";

export class Planes implements AsyncDisposable {
  readonly #istiod: Istiod;
  readonly #pinnace: Pinnace;
  readonly #folder: string;
  #loads = 0;

  private constructor(istiod: Istiod, pinnace: Pinnace, folder: string) {
    this.#istiod = istiod;
    this.#pinnace = pinnace;
    this.#folder = folder;
  }

  static async start(folder: string): Promise<Planes> {
    await Deno.mkdir(`${folder}/manifests`);
    const [istiod, pinnace] = await Promise.all([
      Istiod.fromFiles(`${folder}/manifests`, PLAIN_ENVOY.mesh, ISTIOD_ENV),
      Pinnace.start({
        services: [{ name: "idle", ports: ["9/UDP"], endpoints: ["192.0.2.9"], exportTo: ["~"] }],
        include: [`${folder}/manifests/*.yaml`],
        envoy: LISTENERS,
        push: { quiet: "10ms", guard: 1 },
        watch: { poll: "1s" },
        log: { level: "info", format: "json" },
      }),
    ]);
    return new Planes(istiod, pinnace, folder);
  }

  /** Replaces the manifests, and waits until both have read them. Throws if either refuses one. */
  async load({ manifests }: Case): Promise<void> {
    const load = String(++this.#loads);
    const texts = manifests.map(({ metadata, ...rest }) => {
      const annotations = { ...metadata.annotations, [LOAD]: load };
      return dump({ ...rest, metadata: { namespace: "default", ...metadata, annotations } });
    });
    const before = await this.#status();
    await Deno.writeTextFile(`${this.#folder}/next`, texts.join("---\n"));
    await Deno.rename(`${this.#folder}/next`, `${this.#folder}/manifests/case.yaml`);
    const { findings } = await this.#pinnace.process.expect("the case is read", async () => {
      const status = await this.#status();
      const refused = status.reload?.at !== before.reload?.at && !status.reload?.ok;
      return (refused || status.snapshot?.id !== before.snapshot?.id) && status;
    }, { every: 20 });
    const errors = findings.filter(({ severity }) => severity === "error");
    if (errors.length > 0) {
      throw new Error(`refused: ${errors.map((one) => `${one.rule}: ${one.message}`).join("; ")}`);
    }
    const count = manifests.filter(({ apiVersion }) => isIstio(apiVersion)).length;
    await this.#istiod.process.expect(`it has the ${count} objects of the case`, async () => {
      const objects = await this.#istiod.allObjects();
      return objects.length === count &&
        objects.every(({ metadata }) => metadata.annotations?.[LOAD] === load);
    }, { every: 20 });
  }

  /** The number of changes that istiod has processed. It lags behind the objects that it lists. */
  async istiodChanges(): Promise<number> {
    const { updates, pushes } = await this.#istiod.disturbance();
    return updates + pushes;
  }

  /** Starts a new Envoy, so that no draining listener or ejected host is left from another case. */
  async envoy(side: Side, namespace: string): Promise<Envoy> {
    const bootstrap = bootstrapFor({
      ads: side === "istiod" ? this.#istiod.xds : this.#pinnace.address,
      delta: this.#loads % 2 === 0,
      id: `sidecar~10.9.9.9~web-1.${namespace}~${namespace}.svc.cluster.local`,
      metadata: { NAMESPACE: namespace, LABELS: CLIENT_LABELS, ISTIO_VERSION: "1.31.0" },
    });
    const envoy = await Envoy.run(side === "istiod" ? sidecarBootstrap(bootstrap) : bootstrap);
    try {
      const rejections = () => envoy.process.text.filter((line) => line.includes(" rejected: "));
      await envoy.process.expect(`${side} has configured it`, async () => {
        return rejections().length > 0 || await envoy.stat("listener_manager.workers_started") > 0;
      }, { every: 20, deadline: 30_000 });
      if (rejections().length > 0) throw new Error(`from ${side}: ${rejections().join("\n")}`);
      return envoy;
    } catch (error) {
      await envoy[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #status(): Promise<Status> {
    return await this.#pinnace.status() as Status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#istiod[Symbol.asyncDispose](), this.#pinnace[Symbol.asyncDispose]()]);
  }
}

/** Returns the ports on which a sidecar proxies TCP to a cluster that it does not have. */
export async function danglingPorts(sidecar: Envoy): Promise<number[]> {
  const [dump, clusters] = await Promise.all([sidecar.configDump(), sidecar.hosts()]);
  const listeners = dump.get("ListenersConfigDump")!.dynamic_listeners as { name: string }[];
  return listeners.filter((listener) =>
    JSON.stringify(listener).matchAll(/"(?:cluster|name)":"(outbound\|.*?)"/g)
      .some(([, name]) => !clusters.has(name!))
  ).map(({ name }) => Number(name.split("_").at(-1)));
}
